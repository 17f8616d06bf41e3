using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Log.Storage;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Cli.Tests.Tiering;

/// <summary>What operators do with data directories: copy them, roll them back, and lose a mount.</summary>
public sealed class StoreOwnerTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    private string Tier => _files.Combine("tier");

    private string Backups => _files.Combine("backups");

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task ACopy_DeletesNothing_AndCanBranchOff()
    {
        await PrepareCopyAsync();
        await using Site original = await StartAsync("original");
        await UploadAsync(original, "newer", "n");
        string[] objects = ListObjects();

        await using Site copy = await StartAsync("copy");
        await copy.RunAsync("topics delete doomed --yes");
        await copy.WriteAsync("kept", "copy");
        await Poll.ForAsync(() => copy.TryAsync("tier status kept"), status => status.Out.Contains("storage branch-off"));
        Assert.Contains("another cluster", await copy.RefusalOfAsync("tier unexplained --delete --yes"));
        Assert.Equal("0:k 1:copy", await copy.ReadAsync("kept"));
        Assert.Equal("No other cluster has a claim. Nothing was changed.\n", await original.RunAsync("storage take-over --yes"));

        Assert.Contains("continues in the folder", await copy.RunAsync("storage branch-off"));
        await TieredSite.AwaitLocalStartAsync(copy, "kept", 2);
        await Poll.ForAsync(
            () => copy.TryAsync("tier status"),
            status => !status.Out.Contains("Node 1") && !status.Out.Contains("being copied")
        );
        Assert.Empty(objects.Except(ListObjects()));
        Assert.Equal(("0:d", "0:n"), (await original.ReadAsync("doomed"), await original.ReadAsync("newer")));

        await original.RunAsync("topics delete kept --yes");
        await Poll.UntilAsync(() => objects.Except(ListObjects()).Count() == 1);
        Assert.Contains("Intact: 2 objects", await copy.RunAsync("tier verify kept"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ACopyThatStartsFirst_IsNotTheOwner_ButARenamedDirectoryIs()
    {
        await PrepareCopyAsync();
        Assert.SkipWhen(new PhysicalDisk().FindBirthTime(Tier) is null, "Needs a file system that has birth times.");
        string[] objects = ListObjects();
        await using (Site copy = await StartAsync("copy"))
        {
            await copy.RunAsync("topics delete doomed --yes");
            await Poll.ForAsync(() => copy.TryAsync("problems"), problems => problems.Out.Contains("storage take-over"));
        }
        Directory.Move(_files.Combine("original"), _files.Combine("renamed"));

        await using Site original = await StartAsync("renamed");

        await UploadAsync(original, "newer", "n");
        Assert.Empty(objects.Except(ListObjects()));
        Assert.Equal("0:d", await original.ReadAsync("doomed"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ACopy_DoesNotClaimTheArchivesOfAnOlderVersion_ButTheOriginalDoes()
    {
        await using (Site site = await StartAsync("original", backsUp: true))
        {
            await AwaitVerifiedAsync(site);
        }
        Assert.SkipWhen(new PhysicalDisk().FindBirthTime(Tier) is null, "Needs a file system that has birth times.");
        await SystemTool.RunAsync("cp", "-r", _files.Combine("original"), _files.Combine("copy"));
        // An older version writes no claims.
        Directory.Delete(Directory.GetDirectories(Backups, "*.owner").Single(), recursive: true);

        await using (Site copy = await StartAsync("copy", backsUp: true))
        {
            await Poll.ForAsync(() => ProblemsOfAsync(copy), problems => problems.Contains("before this data directory was created"));
            Assert.Empty(Directory.GetDirectories(Backups));
        }

        await using Site original = await StartAsync("original", backsUp: true);
        await Poll.UntilAsync(() => Directory.GetDirectories(Backups) is [_]);
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task AStandaloneSiloThatBecomesACluster_StaysTheOwner_UnlessItIsACopy(bool isCopy)
    {
        await using var cluster = new LocalCluster();
        (cluster.Settings["Backup:Schedule"], cluster.Settings["Backup:Target"]) = ("@yearly", Backups);
        cluster.Settings.Remove("Cluster:Nodes");
        await cluster.StartAsync(1);
        await AwaitBackupsAsync(1);
        await cluster.StopAsync(1);
        Assert.SkipWhen(new PhysicalDisk().FindBirthTime(Backups) is null, "Needs a file system that has birth times.");
        Directory.Move(cluster.PathOf(1), cluster.PathOf("original"));
        await (
            isCopy
                ? SystemTool.RunAsync("cp", "-a", cluster.PathOf("original"), cluster.PathOf(1))
                : SystemTool.RunAsync("mv", cluster.PathOf("original"), cluster.PathOf(1))
        );
        string[] claims = ListClaims();

        cluster.Settings["Cluster:Nodes"] = cluster.Nodes;
        await cluster.StartAsync(1, 2, 3);

        await (
            isCopy
                ? Poll.UntilAsync(async () => (await cluster.RunAsync(2, "problems")).Out.Contains("storage take-over"))
                : Poll.UntilAsync(() => ListClaims().Except(claims).Any())
        );

        string[] ListClaims() => Directory.GetFiles(Directory.GetDirectories(Backups, "*.owner").Single());
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(1)]
    [InlineData(3)]
    public async Task AClusterOnCopiedDirectories_StaysTheOwner_OnlyIfOneIsAnOriginal(int copies)
    {
        await using var cluster = new LocalCluster();
        (cluster.Settings["Backup:Schedule"], cluster.Settings["Backup:Target"]) = ("@yearly", Backups);
        await cluster.StartAsync(1, 2, 3);
        await Poll.ForAsync(
            () => cluster.RunAsync(1, "znodes get /streamcoord/backup_schedule"),
            read => read.Out.Contains("\"verified\":\"")
        );
        Assert.SkipWhen(new PhysicalDisk().FindBirthTime(Backups) is null, "Needs a file system that has birth times.");
        await Poll.ForAsync(() => cluster.RunAsync(1, "znodes get /streamcoord/directories"), read => read.Out.Split("birth").Length == 4);
        await cluster.StopAsync(1, 2, 3);
        for (int node = 1; node <= copies; node++)
        {
            Directory.Move(cluster.PathOf(node), cluster.PathOf($"original-{node}"));
            await SystemTool.RunAsync("cp", "-a", cluster.PathOf($"original-{node}"), cluster.PathOf(node));
        }
        string[] claims = ListClaims();

        await cluster.StartAsync(1, 2, 3);

        if (copies == 3)
        {
            await Poll.ForAsync(() => cluster.RunAsync(2, "problems"), found => found.Out.Contains("was last used by another cluster"));
            Assert.Equal(claims, ListClaims());
            Assert.Contains("now owns its backups", (await cluster.RunAsync(2, "storage take-over --yes")).Out);
        }
        await Poll.UntilAsync(() => ListClaims().Except(claims).Any());
        await Poll.ForAsync(() => cluster.RunAsync(1, "problems"), found => !found.Out.Contains("storage take-over"));

        string[] ListClaims() => Directory.GetFiles(Directory.GetDirectories(Backups, "*.owner").Single());
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AClusterThatHasTakenOver_UsesTheTierAtOnce()
    {
        const string Create = "topics create after -c remote.storage.enable=true";
        await using var cluster = new LocalCluster();
        cluster.Settings["Tier:Location"] = Tier;
        await cluster.StartAsync(1, 2, 3);
        (await cluster.RunAsync(1, "topics create before -c remote.storage.enable=true")).Done();
        await cluster.StopAsync(1, 2, 3);
        DirectoryInfo claims = Directory.CreateDirectory(Path.Combine(Directory.GetDirectories(Tier).Single(), "owner"));
        await File.WriteAllTextAsync(Path.Combine(claims.FullName, "0000009999-abc"), "another", TestContext.Current.CancellationToken);
        await cluster.StartAsync(1, 2, 3);
        await Poll.ForAsync(
            () => cluster.RunAsync(1, "tier status"),
            shown => (shown.Out + shown.Error).Split("by another cluster").Length >= 4
        );
        Assert.Contains("by another cluster", (await cluster.RunAsync(1, Create)).Error);

        (await cluster.RunAsync(1, "storage take-over --yes")).Done();

        Assert.DoesNotContain("by another cluster", (await cluster.RunAsync(1, "tier status")).Out);
        (await cluster.RunAsync(1, Create)).Done();
    }

    [Fact]
    public async Task AnIdleTier_ThatCannotBeRead_IsNotHealthy()
    {
        await using Site site = await StartAsync("original");
        await UploadAsync(site, "kept", "k");
        await Poll.ForAsync(() => site.TryAsync("tier status"), status => status.Code == ExitCodes.Done);

        Directory.Move(Tier, _files.Combine("unmounted"));

        ToolResult status = await site.TryAsync("tier status");
        Assert.Equal((ExitCodes.Refused, true), (status.Code, status.Out.Contains($"Node 1: The tier '{Tier}' lacks")));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ASiloThatHasMovedAlone_UsesTheTierAtOnce()
    {
        await using var cluster = new LocalCluster();
        cluster.Settings["Tier:Location"] = Tier;
        await cluster.StartAsync(1, 2, 3);
        (await cluster.RunAsync(1, "topics create before -c remote.storage.enable=true")).Done();
        Assert.SkipWhen(new PhysicalDisk().FindBirthTime(Tier) is null, "Needs a file system that has birth times.");
        await Poll.ForAsync(() => cluster.RunAsync(1, "znodes get /streamcoord/directories"), read => read.Out.Split("birth").Length == 4);
        await cluster.StopAsync(1);
        Directory.Move(cluster.PathOf(1), cluster.PathOf("original"));
        await SystemTool.RunAsync("cp", "-a", cluster.PathOf("original"), cluster.PathOf(1));

        await cluster.StartAsync(1);

        (await cluster.RunAsync(1, "topics create after -c remote.storage.enable=true")).Done();
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AFolderThatARestoredClusterStillCopies_IsListed_AndLosesNothing()
    {
        await using (Site site = await StartAsync("original"))
        {
            await UploadAsync(site, "orders", "o");
        }
        await using Site original = await StartAsync("original", backsUp: true);
        await AwaitVerifiedAsync(original);
        await original.RunAsync($"backups restore {Backups} --data {_files.Combine("restored")}");
        (string folder, string needed) = (Directory.GetDirectories(Tier).Single(), ListObjects().Single());
        // The copying waits for as long as the object is damaged.
        byte[] intact = await File.ReadAllBytesAsync(needed, TestContext.Current.CancellationToken);
        await File.WriteAllBytesAsync(needed, new byte[intact.Length], TestContext.Current.CancellationToken);

        await using Site restored = await StartAsync("restored", backsUp: true);
        await Poll.ForAsync(
            () => ProblemsOfAsync(restored),
            problems => problems.Contains($"folder '{Path.GetFileName(folder)}'") && problems.Contains("The newest backup refers")
        );
        await Poll.UntilAsync(() => Directory.GetFiles(Path.Combine(folder, "owner"), "hold.*") is [_]);
        await original.RunAsync("tier release-backups --yes");
        await original.RunAsync("topics delete orders --yes");
        await Poll.ForAsync(() => original.TryAsync("znodes ls /streamcoord/tier/deletions"), listed => listed.Out.Trim().Length > 2);
        // By the end of an upload, which takes a second, the sweep has had several rounds.
        await UploadAsync(original, "later", "l");
        await UploadAsync(original, "even-later", "l");
        Assert.True(File.Exists(needed));

        await File.WriteAllBytesAsync(needed, intact, TestContext.Current.CancellationToken);
        await Poll.ForAsync(() => ProblemsOfAsync(restored), problems => !problems.Contains("restored or branched off"));
        await Poll.UntilAsync(() => !File.Exists(needed));
        Assert.Equal("0:o", await restored.ReadAsync("orders"));
        string newest = Directory.GetFiles(Backups, "*.tar").MaxBy(File.GetLastWriteTimeUtc)!;
        Assert.Contains("is intact", (await VerifyAsync(newest)).Done().Out);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ARolledBackDirectory_TakesOver_AndKeepsWhatNewerBackupsNeed()
    {
        await PrepareCopyAsync();
        await using (Site original = await StartAsync("original"))
        {
            await UploadAsync(original, "newer", "n");
        }
        await using (Site original = await StartAsync("original", backsUp: true))
        {
            await AwaitBackupsAsync(1);
        }
        string newer = Directory.GetFiles(Backups, "*.tar").Single();

        await using Site rolledBack = await StartAsync("copy", backsUp: true);
        await Poll.ForAsync(() => ProblemsOfAsync(rolledBack), problems => problems.Split("storage take-over").Length == 3);
        Assert.Contains("now owns the folder", await rolledBack.RunAsync("storage take-over --yes"));
        await AwaitBackupsAsync(2);
        await Poll.ForAsync(() => ProblemsOfAsync(rolledBack), problems => problems.Contains("1 object(s)"));
        Assert.Contains("Unexplained: 1 object", await rolledBack.RunAsync("tier unexplained"));
        Assert.Contains("or add --yes.", await rolledBack.RefusalOfAsync("tier unexplained --delete"));
        await rolledBack.RunAsync("tier unexplained --delete --yes");
        await rolledBack.RunAsync("topics delete doomed --yes");
        await Poll.UntilAsync(() => ListObjects("*").Any(file => file.Contains("trash")));
        // Every site has authorization without logins.
        await Poll.ForAsync(
            () => ProblemsOfAsync(rolledBack),
            problems => problems.Split('\n') is [var only] && only.Contains("has open ports")
        );

        Assert.Contains("is intact", (await VerifyAsync(newer)).Done().Out);
        await rolledBack.RunAsync("tier release-backups --yes");
        await Poll.UntilAsync(() => ListObjects().Length == 1);
        ToolResult verified = await VerifyAsync(newer);
        Assert.Equal((ExitCodes.Damaged, true), (verified.Code, verified.Out.Contains("It needs 2 object(s)")));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AnOlderCopyOfTheTier_GetsNoRecords_UntilItIsTakenOver()
    {
        await PrepareCopyAsync();
        await SystemTool.RunAsync("cp", "-a", Tier, _files.Combine("moved"));
        await using (Site moved = await TieredSite.StartAsync(_files.Combine("moved"), _files.Combine("original"), []))
        {
            await UploadAsync(moved, "newer", "n");
        }
        string[] objects = ListObjects();

        await using Site site = await StartAsync("original");
        await site.WriteAsync("kept", "later");

        await Poll.ForAsync(() => site.TryAsync("tier status kept"), status => status.Out.Contains("it is an older copy"));
        Assert.Equal(objects, ListObjects());
        Assert.Contains("now owns the folder", await site.RunAsync("storage take-over --yes"));
        Assert.DoesNotContain("older copy", (await site.TryAsync("tier status")).Out);
        await TieredSite.AwaitLocalStartAsync(site, "kept", 2);
        Directory.Move(Tier, _files.Combine("unmounted"));
        Assert.DoesNotContain("discard-damaged", await site.RefusalOfAsync("tier verify kept"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AMissingMount_ReleasesNothing()
    {
        await using (Site site = await StartAsync("original"))
        {
            await UploadAsync(site, "doomed", "d");
            await UploadAsync(site, "kept", "k");
        }
        await using (Site site = await StartAsync("original", backsUp: true))
        {
            await AwaitVerifiedAsync(site);
            await site.RunAsync("topics delete doomed --yes");
        }
        Directory.Move(Backups, _files.Combine("unmounted"));
        await using (Site site = await StartAsync("original", backsUp: true))
        {
            await Poll.ForAsync(() => site.TryAsync("tier status"), status => status.Out.Contains("release-backups --missing"));
            Assert.Matches("(?s)(?=.*release-backups --missing).*no longer has the earlier backups", await ProblemsOfAsync(site));
            await Poll.UntilAsync(() => ListObjects("*").Any(file => file.Contains("trash")));
            Assert.Contains("is intact", (await VerifyAsync(_files.Combine("unmounted"))).Done().Out);
            Assert.Contains("Name the tier", (await Tool.RunAsync(["backups", "verify", _files.Combine("unmounted")])).Error);
            await site.RunAsync("tier release-backups --missing --yes");
            await Poll.UntilAsync(() => ListObjects().Length == 1);
        }
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task ALostObject_DoesNotStopTheBackup_WhichReportsItsGap()
    {
        await using (Site site = await StartAsync("original"))
        {
            await UploadAsync(site, "lost", "l");
        }
        File.Delete(ListObjects().Single());

        await using Site damaged = await StartAsync("original", backsUp: true);

        await Poll.ForAsync(() => ProblemsOfAsync(damaged), problems => problems.Contains("is stored, but has a gap. The tier lacks 1"));
        Assert.Contains("lost-0: Offsets 0 to 0", (await VerifyAsync(Backups)).Out);
    }

    private static async Task UploadAsync(Site site, string topic, string value)
    {
        await site.RunAsync($"topics create {topic} {TieredSite.NothingLocal}");
        await site.WriteAsync(topic, value);
        await TieredSite.AwaitLocalStartAsync(site, topic, 1);
    }

    private static Task<ToolResult> AwaitVerifiedAsync(Site site) =>
        Poll.ForAsync(() => site.TryAsync("znodes get /streamcoord/backup_schedule"), read => read.Out.Contains("\"verified\":\""));

    private static async Task<string> ProblemsOfAsync(Site site)
    {
        using var http = new HttpClient();
        return await http.GetStringAsync(new Uri(site.Server.HttpAddress, "/health/problems?scope=silo"));
    }

    private Task<Site> StartAsync(string data, bool backsUp = false) =>
        TieredSite.StartAsync(
            Tier,
            _files.Combine(data),
            backsUp ? new() { ["Backup:Schedule"] = "@yearly", ["Backup:Target"] = Backups } : []
        );

    private async Task PrepareCopyAsync()
    {
        await using (Site site = await StartAsync("original"))
        {
            await UploadAsync(site, "doomed", "d");
            await UploadAsync(site, "kept", "k");
        }
        await SystemTool.RunAsync("cp", "-a", _files.Combine("original"), _files.Combine("copy"));
    }

    private Task AwaitBackupsAsync(int count) =>
        Poll.UntilAsync(() => Directory.Exists(Backups) && Directory.GetFiles(Backups, "*.tar").Length == count);

    private Task<ToolResult> VerifyAsync(string source) => Tool.RunAsync(["backups", "verify", source, "--tier", Tier]);

    private string[] ListObjects(string pattern = "*.batches") => Directory.GetFiles(Tier, pattern, SearchOption.AllDirectories);
}
