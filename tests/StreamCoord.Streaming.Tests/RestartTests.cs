using StreamCoord.Streaming.Tests.Clusters;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Streaming.Tests;

/// <summary>Streams continue while silos stop, crash and restart.</summary>
[RunsIn(TestTier.Soak)]
public sealed class RestartTests(TopicsFixture topics)
{
    private const int Keys = 12;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AnAppThatWasStopped_ContinuesAfterWhatItHadDelivered()
    {
        (string topic, string group, string key) = (topics.NewName("implied"), topics.NewName("group"), topics.NewName());
        await using Producer producer = topics.Client.CreateProducer();
        using var deliveries = new Deliveries(topic, key);
        await using (AppCluster before = await topics.StartAppAsync(Configure))
        {
            await producer.ProduceAsync(topic, OutgoingRecord.Of(key, "before"), Stop);
            await deliveries.WaitForAsync(1);
        }
        await producer.ProduceAsync(topic, OutgoingRecord.Of(key, "meanwhile"), Stop);

        await using AppCluster after = await topics.StartAppAsync(Configure);

        Assert.Equal(["before", "meanwhile"], await Received.By(key).TakeAsync(2));

        void Configure(StreamCoordStreamOptions options) => (options.Topics[topic], options.GroupId) = (1, group);
    }

    [Fact]
    public async Task WhenSilosOfTheAppGoAway_OthersContinueWithTheirStreams()
    {
        string topic = topics.NewName();
        await using AppCluster app = await topics.StartAppAsync(options => options.Topics[topic] = 6, silos: 3);
        string[] subscribers = [.. Enumerable.Range(0, Keys).Select(_ => topics.NewName())];
        await Task.WhenAll(subscribers.Select(subscriber => app.Subscriber(subscriber).SubscribeAsync(topic, subscriber)));
        await using Feed feed = new(topics.Client, topic, subscribers);

        await Poll.UntilAsync(() => HaveAll(feed.Sent));
        await app.Cluster.StopSiloAsync(app.Cluster.Silos[2], Stop);
        await Poll.UntilAsync(() => HaveAll(feed.Sent));
        await app.Cluster.KillSiloAsync(app.Cluster.Silos[1], Stop);
        int enough = feed.Sent + 20;
        await Poll.UntilAsync(() => HaveAll(enough));

        Assert.All(subscribers, subscriber => AssertNoneIsMissing(Received.By(subscriber).Items, enough));

        bool HaveAll(int count) => subscribers.All(subscriber => Received.By(subscriber).Items.Distinct().Count() >= count);
    }

    [Fact, RunsIn(TestTier.Gate)]
    public async Task AnAppThatWasKilled_GetsAgainWhatMayNotBeDone_AndMissesNothing()
    {
        (string topic, string group) = (topics.NewName("implied"), topics.NewName("group"));
        string[] keys = [.. Enumerable.Range(0, Keys).Select(_ => topics.NewName())];
        await topics.Client.Topics.CreateAsync(topic, 3, cancellationToken: Stop);
        await using Feed feed = new(topics.Client, topic, keys);

        foreach (int enough in new[] { 100, 300, 500 })
        {
            await using AppProcess app = AppProcess.Start(topics, topic, 3, group);
            await Poll.UntilAsync(() => keys.All(key => Received.By(key).Items.Distinct().Count() >= enough));
            await app.KillAsync();
        }

        Assert.All(keys, key => AssertNoneIsMissing(Received.By(key).Items, 500));
    }

    [Fact]
    public async Task WhenTheSiloOfTheTopicsIsKilled_StreamsContinueWhenItIsBack()
    {
        using var directory = new TemporaryDirectory();
        SiloProcess silo = await SiloProcess.StartAsync(directory.Path, QuorumAddresses.Pin("Orleans:GatewayEndpoint"));
        string gateway = silo.Gateway;
        await using AppCluster app = await AppCluster.StartAsync(gateway, await ClientHost.ClusterIdAsync(silo), options =>
            options.Topics["killed"] = 2
        );
        string[] subscribers = [.. Enumerable.Range(0, Keys).Select(_ => topics.NewName())];
        await Task.WhenAll(subscribers.Select(subscriber => app.Subscriber(subscriber).SubscribeAsync("killed", subscriber)));
        await SendAsync(0);

        await silo.KillAsync();
        await silo.DisposeAsync();
        Task sending = SendAsync(1);
        silo = await SiloProcess.StartAsync(directory.Path, $"--StreamCoord:Orleans:GatewayEndpoint={gateway}");
        await sending;
        await SendAsync(2);

        foreach (string subscriber in subscribers)
        {
            Assert.Equal(["0", "1", "2"], await Received.By(subscriber).TakeAsync(3));
        }
        await app.DisposeAsync();
        await silo.DisposeAsync();

        Task SendAsync(int number) =>
            Task.WhenAll(subscribers.Select(subscriber => app.Subscriber("sender").SendAsync("killed", subscriber, $"{number}")));
    }

    // Duplicates are allowed, but first deliveries must be complete and in order.
    private static void AssertNoneIsMissing(IEnumerable<string> items, int count) =>
        Assert.Equal(Enumerable.Range(0, count).Select(number => $"{number}"), items.Distinct().Take(count));

    /// <summary>Writes numbers to streams until it is disposed.</summary>
    private sealed class Feed : IAsyncDisposable
    {
        private readonly CancellationTokenSource _enough = new();
        private readonly Producer _producer;
        private readonly Task _running;
        private int _sent;

        public Feed(StreamCoordClient client, string topic, string[] keys)
        {
            _producer = client.CreateProducer();
            _running = RunAsync(topic, keys);
        }

        /// <summary>The number of events sent to each stream.</summary>
        public int Sent => Volatile.Read(ref _sent);

        public async ValueTask DisposeAsync()
        {
            await _enough.CancelAsync();
            await _running;
            await _producer.DisposeAsync();
            _enough.Dispose();
        }

        private async Task RunAsync(string topic, string[] keys)
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
            while (!_enough.IsCancellationRequested)
            {
                await Task.WhenAll(keys.Select(key => _producer.ProduceAsync(topic, OutgoingRecord.Of(key, $"{_sent}")).AsTask()));
                Interlocked.Increment(ref _sent);
                await pace.WaitForNextTickAsync(CancellationToken.None);
            }
        }
    }
}
