using Orleans.TestingHost;
using StreamCoord.Client;
using StreamCoord.Processing.Tests.Clusters;
using StreamCoord.TestSupport;

namespace StreamCoord.Processing.Tests;

/// <summary>Tests queries for an application's windows, sessions and errors.</summary>
public sealed class AskingTests(StreamCoordFixture coord)
{
    private const int Partitions = 3;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task WindowsAndSessions_AreFound_InTheTaskOfTheirKey()
    {
        await coord.CreateTopicsAsync(Partitions, "asked-in");
        var builder = new TopologyBuilder();
        KGroupedStream<string, string> clicks = builder.Stream<string, string>("asked-in").GroupByKey();
        KTable<Windowed<string>, long> windows = clicks
            .WindowedBy(TimeWindows.Tumbling(TimeSpan.FromSeconds(10), grace: TimeSpan.FromMinutes(1)))
            .Count("windows");
        KTable<Windowed<string>, long> sessions = clicks.WindowedBy(SessionWindows.WithGap(TimeSpan.FromSeconds(5))).Count("sessions");
        Topology topology = builder.Build();
        await using InProcessTestCluster app = await AppCluster.StartAsync(coord.Gateway, coord.ClusterId, silos: 1, services =>
            services.AddStreamCoordProcessing("asked", topology)
        );
        await using Producer producer = coord.Client.CreateProducer();
        string[] keys = [.. Enumerable.Range(0, 10).Select(key => $"key {key}")];
        foreach (string key in keys)
        {
            foreach (long timestampMs in (long[])[9_000, 12_000, 14_000])
            {
                await producer.ProduceAsync("asked-in", OutgoingRecord.Of(key, "click") with { TimestampMs = timestampMs }, Stop);
            }
        }

        foreach (string key in keys)
        {
            await Poll.UntilAsync(async () =>
                await app.Processing().GetAsync("asked", sessions, new Windowed<string>(key, 9_000, 14_000), Stop)
                == new StoredValue<long>(3, 14_000)
            );
            Assert.Equal(
                new StoredValue<long>(1, 9_000),
                await app.Processing().GetAsync("asked", windows, new Windowed<string>(key, 0, 10_000), Stop)
            );
            Assert.Equal(
                new StoredValue<long>(2, 14_000),
                await app.Processing().GetAsync("asked", windows, new Windowed<string>(key, 10_000, 20_000), Stop)
            );
            Assert.Null(await app.Processing().GetAsync("asked", sessions, new Windowed<string>(key, 9_000, 9_000), Stop));
        }
    }

    [Fact]
    public async Task ATaskThatCannotContinue_SaysWhy_AndTheOthersContinue()
    {
        await coord.CreateTopicsAsync(2, "failing-in", "failing-out");
        var builder = new TopologyBuilder();
        builder.Stream<string, long>("failing-in").To("failing-out");
        Topology topology = builder.Build();
        await using InProcessTestCluster app = await AppCluster.StartAsync(coord.Gateway, coord.ClusterId, silos: 1, services =>
            services.AddStreamCoordProcessing("failing", topology)
        );
        await using Producer producer = coord.Client.CreateProducer();
        await producer.ProduceAsync("failing-in", OutgoingRecord.Of("key", "no number") with { Partition = 1 }, Stop);

        await Poll.UntilAsync(async () =>
            await app.Processing().DescribeTasksAsync("failing", Stop)
                is [{ State: TaskState.Running, Problem: null }, { State: TaskState.Failed, Problem: { } problem }]
            && problem.StartsWith("The record at offset 0 of failing-in/1 cannot be read", StringComparison.Ordinal)
        );
    }
}
