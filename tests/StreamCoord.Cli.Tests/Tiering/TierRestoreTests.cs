using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Server;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Tiering;

public sealed class TierRestoreTests
{
    [Fact]
    public async Task ALostCluster_StartsFromTheTier_AtTheInstantOfItsBackup()
    {
        using var files = new TemporaryDirectory();
        (string tier, string large) = (files.Combine("tier"), new('a', 900_000));
        await using (Site site = await TieredSite.StartAsync(tier, files.Combine("lost"), []))
        {
            await site.RunAsync($"topics create orders {TieredSite.NothingLocal} -c file.delete.delay.ms=500");
            await site.WriteAsync("orders", large, producerId: 7);
            await TieredSite.AwaitLocalStartAsync(site, "orders", 1);
            await Poll.UntilAsync(() => Directory.GetFiles(files.Combine("lost/logs"), "*.deleted", SearchOption.AllDirectories) is []);
            await site.RunAsync("topics alter orders -c local.retention.bytes=-2");
            await site.WriteAsync("orders", "local");
            await site.CommitAsync("billing", "orders", 1);
            await site.RunAsync($"cluster backup {files.Combine("complete.tar")}");
        }
        string original = Directory.GetDirectories(tier).Single();
        await using (Site site = await TieredSite.StartAsync(tier, files.Combine("lost"), new() { ["Backup:Schedule"] = "@yearly" }))
        {
            await Poll.UntilAsync(() => Directory.GetFiles(tier, "*.tar").Length == 1);
            Assert.Contains("kept for 1 backup", (await site.TryAsync("tier status")).Out);
            await site.RunAsync("topics delete orders --yes");
            await Poll.UntilAsync(() => Directory.Exists(Path.Combine(original, "trash")));
        }
        Assert.InRange(new FileInfo(Directory.GetFiles(tier, "*.tar")[0]).Length, 1, large.Length / 2);

        Assert.Contains("--tier", (await Tool.RunAsync(["backups", "restore", tier, "--data", files.Combine("new")])).Done().Out);
        Assert.Contains(
            "--tier",
            (
                await Assert.ThrowsAsync<StreamCoordStartException>(() => Site.StartAsync(new() { DataDirectory = files.Combine("new") }))
            ).Message
        );
        // Even with the lost cluster's id, it gets its own folder.
        string clusterId = Path.GetFileName(original)[..^13];
        await using (Site restored = await TieredSite.StartAsync(tier, files.Combine("new"), new() { ["Cluster:ClusterId"] = clusterId }))
        {
            // The copying needs no client, and is reported from the first moment.
            await Poll.ForAsync(() => restored.TryAsync("tier status"), status => !status.Out.Contains("being copied"));
            await restored.WriteAsync("orders", "a-duplicate", producerId: 7);
            Assert.Single(Directory.GetFiles(original, "*.batches", SearchOption.AllDirectories));
            Directory.Delete(original, recursive: true);
            Assert.Equal(
                ($"0:{large} 1:local", "1:local"),
                (await restored.ReadAsync("orders"), await restored.ReadAsync("orders", group: "billing"))
            );
        }

        (await Tool.RunAsync(["backups", "restore", files.Combine("complete.tar"), "--data", files.Combine("laptop")])).Done();
        await using Site laptop = await TieredSite.StartAsync(files.Combine("other-tier"), files.Combine("laptop"), []);
        await laptop.RunAsync($"topics alter orders {TieredSite.NothingLocal}");
        await TieredSite.AwaitLocalStartAsync(laptop, "orders", 2);
        Assert.Equal($"0:{large} 1:local", await laptop.ReadAsync("orders"));
    }
}
