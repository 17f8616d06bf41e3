using System.Threading.Channels;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using StreamCoord.Streaming.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;
using StreamCoord.ZNodes;

namespace StreamCoord.Streaming.Tests;

/// <summary>Tests znode change streams: routing, start positions and silo failures.</summary>
[RunsIn(TestTier.Soak)]
public sealed class ZNodeStreamTests(TopicsFixture topics)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task ASubscriber_GetsEveryChangeBelowThePath_InOrder_AlsoAcrossADeactivation()
    {
        (string path, string subscriber) = ($"/{topics.NewName()}", topics.NewName());
        await using AppCluster app = await topics.StartWatchingAsync(1, path);
        await using ZNodeSession session = await topics.Client.OpenSessionAsync(cancellationToken: Stop);
        await app.Watcher(subscriber).SubscribeAsync(path);

        string[] first = await ChangeAsync(session, path, 30);
        await session.EnsurePathAsync($"{path}-neighbour", Stop);
        Assert.Equal(first, await Received.By(subscriber).TakeAsync(first.Length));

        await app.Watcher(subscriber).DeactivateAsync();
        string[] second = await ChangeAsync(session, $"{path}/below", 30);
        Assert.Equal([.. first, .. second], await Received.By(subscriber).TakeAsync(first.Length + second.Length));
    }

    [Fact]
    public async Task WhatChangesBeforeASiloBeginsToRead_ComesToo()
    {
        (string path, string subscriber) = ($"/{topics.NewName()}", topics.NewName());
        // Polling starts at a random point in the period, usually after the changes below.
        await using AppCluster app = await AppCluster.StartAsync(
            topics.Silo.Gateway,
            topics.ClusterId,
            options => options.Topics[TopicsFixture.Topic] = 3,
            1,
            streams =>
                streams.ConfigurePullingAgent(agent =>
                    agent.Configure(pulling => pulling.GetQueueMsgsTimerPeriod = TimeSpan.FromSeconds(5))
                ),
            [path]
        );
        await using ZNodeSession session = await topics.Client.OpenSessionAsync(cancellationToken: Stop);

        await app.Watcher(subscriber).SubscribeAsync(path);
        string[] changes = await ChangeAsync(session, path, 3);

        Assert.Equal(changes, await Received.By(subscriber).TakeAsync(changes.Length));
    }

    [Fact]
    public async Task AnOrleansClient_SubscribesToo()
    {
        string path = $"/{topics.NewName()}";
        await using AppCluster app = await topics.StartWatchingAsync(1, path);
        await using ZNodeSession session = await topics.Client.OpenSessionAsync(cancellationToken: Stop);
        var heard = Channel.CreateUnbounded<WatchEvent>();
        await app
            .Cluster.Client.GetStreamProvider(AppCluster.ZNodeProvider)
            .GetStream<WatchEvent>(StreamId.Create(ZNodeStreamOptions.Namespace, path))
            .SubscribeAsync((change, _) => heard.Writer.WriteAsync(change, Stop).AsTask());

        (_, ZNodeStat created) = await session.CreateAsync(path, cancellationToken: Stop);

        Assert.Equal(
            new WatchEvent(WatchEventType.Created, path, created.Czxid),
            await heard.Reader.ReadAsync(Stop).AsTask().WaitAsync(ConsumerReads.Limit, Stop)
        );
    }

    [Fact]
    public async Task ASubscriber_BeginsWithTheChangeOfItsToken_AlsoWithinATransaction()
    {
        string path = $"/{topics.NewName()}";
        await using AppCluster app = await topics.StartWatchingAsync(1, path);
        await using ZNodeSession session = await topics.Client.OpenSessionAsync(cancellationToken: Stop);
        (string all, string some) = (topics.NewName(), topics.NewName());
        await app.Watcher(all).SubscribeAsync(path);
        string[] changes = await ChangeAsync(session, path, 1_500);
        await Received.By(all).TakeAsync(changes.Length);

        // The last transaction has three changes.
        foreach (int from in new[] { 1, changes.Length - 2 })
        {
            await app.Watcher($"{some}-{from}").SubscribeAsync(path, Received.By(all).Tokens[from]);
            Assert.Equal(changes[from..], await Received.By($"{some}-{from}").TakeAsync(changes.Length - from));
        }
    }

    [Fact]
    public async Task SubscriberWithATokenOfAnotherTree_GetsAGapError_AndContinuesFromNow()
    {
        (string path, string subscriber) = ($"/{topics.NewName()}", topics.NewName());
        await using AppCluster app = await topics.StartWatchingAsync(1, path);
        await using ZNodeSession session = await topics.Client.OpenSessionAsync(cancellationToken: Stop);

        await app.Watcher(subscriber).SubscribeAsync(path, new EventSequenceTokenV2(long.MaxValue / 2));
        await Poll.UntilAsync(() => Received.By(subscriber).Errors.Count > 0);
        string[] changes = await ChangeAsync(session, path, 3);

        Assert.Equal(changes, await Received.By(subscriber).TakeAsync(changes.Length));
        Assert.Contains("recreated or restored", Assert.IsType<EventGapException>(Assert.Single(Received.By(subscriber).Errors)).Message);
    }

    [Fact]
    public async Task WhenSilosOfTheAppGoAway_NothingIsMissed()
    {
        string path = $"/{topics.NewName()}";
        await using AppCluster app = await topics.StartWatchingAsync(3, path);
        await using ZNodeSession session = await topics.Client.OpenSessionAsync(cancellationToken: Stop);
        string[] subscribers = [.. Enumerable.Range(0, 6).Select(_ => topics.NewName())];
        await Task.WhenAll(subscribers.Select(subscriber => app.Watcher(subscriber).SubscribeAsync(path)));
        List<string> changes = [.. await ChangeAsync(session, path, 5)];
        await AllHaveAsync();

        // One of the silos reads the tree.
        await app.Cluster.StopSiloAsync(app.Cluster.Silos[2], Stop);
        changes.AddRange(await ChangeAsync(session, $"{path}/a", 5));
        await AllHaveAsync();
        await app.Cluster.KillSiloAsync(app.Cluster.Silos[1], Stop);
        changes.AddRange(await ChangeAsync(session, $"{path}/b", 5));
        await AllHaveAsync();

        // Duplicates are allowed, but first deliveries must be in order.
        async Task AllHaveAsync()
        {
            await Poll.UntilAsync(() =>
                subscribers.All(subscriber => Received.By(subscriber).Items.Distinct().Count() >= changes.Distinct().Count())
            );
            Assert.All(subscribers, subscriber => Assert.Equal(changes.Distinct(), Received.By(subscriber).Items.Distinct()));
        }
    }

    [Fact]
    public async Task AnAppThatWasAway_GetsWhatHasChangedMeanwhile()
    {
        (string path, string subscriber) = ($"/{topics.NewName()}", topics.NewName());
        await using AppCluster app = await topics.StartWatchingAsync(1, path);
        await using ZNodeSession session = await topics.Client.OpenSessionAsync(cancellationToken: Stop);
        using var deliveries = new Deliveries(ZNodeStreamOptions.Namespace, path);
        await app.Watcher(subscriber).SubscribeAsync(path);
        string[] before = await ChangeAsync(session, path, 3);
        await deliveries.WaitForAsync(before.Length);

        await app.Cluster.StopSiloAsync(app.Cluster.Silos[0], Stop);
        string[] meanwhile = await ChangeAsync(session, $"{path}/below", 3);
        await app.Cluster.StartAdditionalSiloAsync();

        Assert.Equal([.. before, .. meanwhile], await Received.By(subscriber).TakeAsync(before.Length + meanwhile.Length));
    }

    [Fact]
    public async Task AnAppThatStopsDuringADelivery_GetsThatTransactionAgain()
    {
        (string path, string subscriber) = ($"/{topics.NewName()}", topics.NewName());
        await using AppCluster app = await topics.StartWatchingAsync(1, path);
        await using ZNodeSession session = await topics.Client.OpenSessionAsync(cancellationToken: Stop);
        using var deliveries = new Deliveries(ZNodeStreamOptions.Namespace, path);
        var isDelivering = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Received.By(subscriber).Before = change =>
            change == $"Deleted {path}/0" && isDelivering.TrySetResult() ? deliveries.AgentStopped : Task.CompletedTask;
        await app.Watcher(subscriber).SubscribeAsync(path);
        string[] changes = await ChangeAsync(session, path, 3);
        await isDelivering.Task.WaitAsync(ConsumerReads.Limit, Stop);

        await app.Cluster.StopSiloAsync(app.Cluster.Silos[0], Stop);
        await app.Cluster.StartAdditionalSiloAsync();

        // The last transaction has three changes, and the silo stopped during the second.
        Assert.Equal([.. changes[..^1], .. changes[^3..]], await Received.By(subscriber).TakeAsync(changes.Length + 2));
    }

    [Fact]
    public async Task BrokersAndLeaders_AreSeenComingAndGoing()
    {
        using var directory = new TemporaryDirectory();
        SiloProcess silo = await SiloProcess.StartAsync(directory.Path, QuorumAddresses.Pin("Orleans:GatewayEndpoint"));
        string gateway = silo.Gateway;
        (string members, string leaders) = (topics.NewName(), topics.NewName());
        await using AppCluster app = await AppCluster.StartAsync(
            gateway,
            await ClientHost.ClusterIdAsync(silo),
            options => options.Topics["elected"] = 1,
            paths: ["/brokers/ids", "/brokers/topics"]
        );
        await app.Watcher(members).SubscribeAsync("/brokers/ids");
        await app.Watcher(leaders).SubscribeAsync("/brokers/topics");

        await app.Subscriber("sender").SendAsync("elected", "key", "0");

        await silo.KillAsync();
        await silo.DisposeAsync();
        silo = await SiloProcess.StartAsync(directory.Path, $"--StreamCoord:Orleans:GatewayEndpoint={gateway}");

        await Poll.UntilAsync(() => Received.By(members).Items is ["Deleted /brokers/ids/1", "Created /brokers/ids/1"]);
        // The partition has a leader again, under a new epoch.
        long gone = Received.By(members).Tokens[0].SequenceNumber;
        await Poll.UntilAsync(() => Received.By(leaders).Tokens is [.., var newest] && newest.SequenceNumber > gone);
        Assert.Equal("DataChanged /brokers/topics/elected/partitions/0/state", Received.By(leaders).Items[^1]);
        await app.DisposeAsync();
        await silo.DisposeAsync();
    }

    [Fact]
    public async Task WhatIsNotServed_IsRefused()
    {
        await using AppCluster app = await topics.StartWatchingAsync(1, "/served");

        ArgumentException path = await Assert.ThrowsAsync<ArgumentException>(() => app.Watcher(topics.NewName()).SubscribeAsync("/other"));
        Assert.Contains("does not serve znodes//other, only the namespace 'znodes' with the keys /served", path.Message);
    }

    [Theory]
    [InlineData("Paths is empty")]
    [InlineData("Paths has 'brokers', which is not a valid path", "brokers")]
    [InlineData("Paths has '/brokers/', which is not a valid path", "/brokers/")]
    [InlineData("Paths has '/brokers//ids', which is not a valid path", "/", "/brokers//ids")]
    public void Options_ThatCannotWork_AreRefused(string expected, params string[] paths)
    {
        var options = new ZNodeStreamOptions();
        options.Paths.UnionWith(paths);

        Assert.Contains(expected, options.Check());
    }

    /// <summary>Creates a znode and its children concurrently, then changes some in one transaction. Returns the expected events.</summary>
    private static async Task<string[]> ChangeAsync(ZNodeSession session, string path, int children)
    {
        await session.CreateAsync(path, cancellationToken: Stop);
        await session.MultiAsync(
            [.. Enumerable.Range(0, children).Select(i => new CreateOperation($"{path}/{i}", null, AclEntry.Open))],
            Stop
        );
        await session.MultiAsync(
            [
                new SetDataOperation(path, new byte[1]),
                new DeleteOperation($"{path}/0"),
                new CreateOperation($"{path}/0", null, AclEntry.Open),
            ],
            Stop
        );
        return
        [
            $"Created {path}",
            .. Enumerable.Range(0, children).Select(i => $"Created {path}/{i}"),
            $"DataChanged {path}",
            $"Deleted {path}/0",
            $"Created {path}/0",
        ];
    }
}
