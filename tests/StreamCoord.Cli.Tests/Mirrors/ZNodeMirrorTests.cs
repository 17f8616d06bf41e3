using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Partitions;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>A promotion raises the tree's epoch, which interrupts other clients' writes, so these tests have their own servers.</summary>
public sealed partial class ZNodeMirrorTests
{
    private const string Flags = "--exclude .* --znodes /apps/shop";
    private const string Patient = MirrorTest.Patient;

    [Fact]
    public async Task AfterAFailover_TheOldClusterSavesItsTail_AndTakesOverAgain()
    {
        await using Site old = await StartAsync();
        await using Site spare = await StartAsync();
        await using var relay = new KafkaRelay(old.Kafka);
        await WriteAsync(old, Create("/apps"), Create("/apps/shop"), Create("/apps/shop/job-", CreateMode.PersistentSequential));
        await spare.RunAsync($"mirror create dr --kafka {relay.Address} {Flags}");
        await spare.RunAsync($"mirror sync dr {Patient}");
        await old.RunAsync("znodes set /apps/shop copied");
        await AssertFollowsAsync(old, spare, "dr");
        Assert.Contains("the mirror 'dr'", await spare.RefusalOfAsync("znodes set /apps/shop mine"));
        Assert.Contains("read-only znodes", await spare.RefusalOfAsync("mirror delete dr"));

        relay.IsCut = true;
        Zxid unseen = await WriteAsync(old, Create("/apps/shop/tail"));
        Assert.Contains("later changes stay there", await spare.RunAsync($"mirror failover dr {Patient} --yes"));
        Assert.True(await WriteAsync(spare, Create("/apps/shop/job-", CreateMode.PersistentSequential)) > unseen);

        await old.RunAsync($"mirror create back --kafka {spare.Kafka} {Flags}");
        Assert.Contains("mirror resync", await old.RefusalOfAsync($"mirror promote back {Patient}"));
        string saved = SavedPath().Match(await old.RunAsync($"mirror resync back {Patient} --yes")).Value;
        await AssertFollowsAsync(spare, old, "back");
        Assert.Equal("data\n", await old.RunAsync($"znodes get {saved}/apps/shop/tail"));
        Zxid last = await WriteAsync(spare, new DeleteOperation("/apps/shop/job-0000000001"));
        await old.RunAsync($"mirror promote back {Patient}");
        await old.RunAsync("mirror delete back");
        Assert.True(await WriteAsync(old, Create("/apps/shop/job-0000000001")) > last);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AResync_FromASourceThatHidesItsZNodes_TruncatesNoTopic()
    {
        await using Site source = await Site.StartAsync();
        await using Site target = await Site.StartAsync();
        await source.RunAsync("produce orders", "theirs\n");
        await target.RunAsync("produce orders", "ours\n");
        await target.RunAsync($"mirror create back --kafka {source.Kafka} --topic orders --znodes /apps/shop");

        Assert.Contains("does not show its znodes", await target.RefusalOfAsync($"mirror resync back {Patient} --yes"));

        await target.RunAsync("produce orders", "writable\n");
        Assert.Equal("0:ours 1:writable", await target.ReadAsync("orders"));
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AMirrorThatWasDownWhileTheSourceCompacted_CatchesUp()
    {
        using var directory = new TemporaryDirectory();
        await using Site source = await StartAsync(
            new()
            {
                Settings =
                {
                    ["ZNodes:HistoryMs"] = "0",
                    ["ZNodes:CheckpointBytes"] = "65536",
                    ["Log:MaintenanceIntervalMs"] = "100",
                },
            }
        );
        await WriteAsync(source, Create("/apps"), Create("/apps/shop"), Create("/apps/shop/gone"), Create("/apps/shop/kept"));
        await using (Site before = await Site.StartAsync(new() { DataDirectory = directory.Path }))
        {
            Assert.Contains("ZNodes:TopicReadable", (await source.TryAsync($"mirror check --kafka {before.Kafka} {Flags}")).Out);
            Assert.Contains("service itself", await before.RefusalOfAsync($"mirror create dr --kafka {source.Kafka} --znodes /brokers"));
            await before.RunAsync($"mirror create dr --kafka {source.Kafka} {Flags}");
            await AssertFollowsAsync(source, before, "dr");
        }
        await WriteAsync(source, new DeleteOperation("/apps/shop/gone"));
        await Poll.UntilAsync(async () =>
        {
            await WriteAsync(source, new SetDataOperation("/apps/shop", new byte[70_000]));
            using RecordData log = (await source.Partition(IZNodeTreeGrain.TreeName).Fetch(new(Offset.Zero, 1 << 20, 0))).Data;
            return log.Bytes.Span.IndexOf("/gone"u8) < 0;
        });

        await using Site after = await Site.StartAsync(new() { DataDirectory = directory.Path });

        await AssertFollowsAsync(source, after, "dr");
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task MirrorsInBothDirections_OutliveTheLeaderOfAClustersTree()
    {
        await using Site single = await StartAsync();
        await using var cluster = new LocalCluster { Settings = { ["ZNodes:TopicReadable"] = "true" } };
        await cluster.StartAsync(1, 2, 3);
        await cluster.AwaitHealthyAsync(1);
        int leader = cluster.Log.Last(line => line.Contains("Sequencer epoch"))[0] - '0';
        var survivor = new Site(cluster.Server((leader % 3) + 1));
        await WriteAsync(single, Create("/apps"), Create("/apps/shop"));
        await WriteAsync(survivor, Create("/other"));
        await survivor.RunAsync($"mirror create in --kafka {single.Kafka} {Flags}");
        await single.RunAsync($"mirror create out --kafka {survivor.Kafka} --exclude .* --znodes /other");
        await AssertFollowsAsync(single, survivor, "in");

        Task stopping = cluster.StopAsync(leader);
        await Poll.UntilAsync(async () =>
        {
            await WriteAsync(single, Create("/apps/shop/", CreateMode.PersistentSequential));
            await survivor.TryAsync("znodes create /other/n --sequential");
            return stopping.IsCompleted;
        });
        await stopping;

        await AssertFollowsAsync(single, survivor, "in");
        await AssertFollowsAsync(survivor, single, "out", "/other");
        await survivor.RunAsync($"mirror promote in {Patient}");
        await survivor.RunAsync("znodes set /apps/shop mine");
    }

    private static Task<Site> StartAsync(StreamCoordServerOptions? options = null)
    {
        options ??= new();
        options.Settings["ZNodes:TopicReadable"] = "true";
        return Site.StartAsync(options);
    }

    private static CreateOperation Create(string path, CreateMode mode = CreateMode.Persistent) =>
        new(path, "data"u8.ToArray(), AclEntry.Open, mode);

    private static async Task<Zxid> WriteAsync(Site site, params WriteOperation[] operations)
    {
        ZNodeReply reply = await site
            .Server.Services.GetRequiredService<ICoordination>()
            .RequestAsync(ZNodeCaller.Anonymous, new MultiOperation(operations));
        Assert.True(reply.IsOk, reply.Message);
        return reply.Zxid;
    }

    private static async Task AssertFollowsAsync(Site source, Site copy, string mirror, string path = "/apps/shop")
    {
        await copy.RunAsync($"mirror sync {mirror} {Patient}");
        string servers = $"{source.Server.ZooKeeperConnectionString} {copy.Server.ZooKeeperConnectionString}";
        Assert.EndsWith("0 differences. Skipped 0 ephemeral.\n", await copy.RunAsync($"znodes compare {servers} --path {path}"));
    }

    [GeneratedRegex(@"/saved-[\w-]+")]
    private static partial Regex SavedPath();
}
