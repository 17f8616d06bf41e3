using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Core.Internal;
using Orleans.Runtime.Placement;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;
using StreamCoord.Topics;

namespace StreamCoord.Cli.Tests;

/// <summary>Follows docs/operating/balancing.md with real silos and the tool.</summary>
[RunsIn(TestTier.Soak)]
public sealed class BalanceTests : IAsyncDisposable
{
    private const int Partitions = 8;

    // Each partition needs several pushes, so that a throttle can hold its move.
    private static readonly string[] Lines = [.. Enumerable.Range(0, 800).Select(i => $"{i} {new string('x', 1_500)}")];

    private readonly LocalCluster _cluster = new();
    private readonly PostgreSqlServer _database = new();

    // The silo that the test talks to.
    private int _via = 1;

    public BalanceTests()
    {
        _cluster.Settings["Balance:IntervalMs"] = "500";
        _cluster.Settings["Balance:HealAfterMs"] = "1000";
        _cluster.Settings["Balance:MovesMax"] = "3";
        // All silos share this machine's disk, however full it is.
        _cluster.Settings["Balance:DiskPercentMax"] = "100";
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        await _database.DisposeAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task ANewSilo_TakesItsShare_AndALostOnesReplicasAreRebuilt(bool usesDatabase)
    {
        if (usesDatabase)
        {
            await _cluster.UseDatabaseAsync(_database);
        }
        await StartAsync();
        NodeId[] chosen = [new(1), new(2), new(3)];
        var explicitly = new CreateTopicRequest(null, null, new Dictionary<string, string>(), false) { Assignments = [chosen] };
        Assert.Equal(ErrorCode.None, (await Topic("explicit").Create(explicitly)).Error);

        await _cluster.StartAsync(4);
        await AwaitAsync("orders", all => all.Count(each => Has(each, 4)) >= 6 && all.Count(each => each.Leader.Value == 4) >= 2);
        await AwaitIdleAsync();
        Assert.Equal(chosen, (await DescribeAsync("explicit"))[0].Replicas);

        _via = 4;
        await _cluster.StopAsync(1);
        foreach (string topic in (string[])["orders", "explicit", "__consumer_offsets", "__transaction_state", "__znodes"])
        {
            await AwaitAsync(topic, all => all.All(each => !Has(each, 1) && each.Replicas.Count == 3));
        }
        await _cluster.AwaitHealthyAsync(4);
        await AwaitAuditAsync("broker 1 is lost");
        await AwaitStatusAsync(status => status.Drained is []);
        await AssertIntactAsync();
        if (!usesDatabase)
        {
            QuorumDescription quorum = await Service<IQuorum>().DescribeAsync();
            Assert.Equal([(2, true), (3, true), (4, true)], quorum.Members.Select(member => (member.Node.Value, member.IsVoter)));
        }

        await _cluster.StartAsync(1);
        await AwaitAsync("orders", all => all.Count(each => Has(each, 1)) >= 6);
        await AssertIntactAsync();
    }

    /// <summary>The balancer does this to a silo that starts just as its time runs out.</summary>
    [Fact]
    public async Task ASiloThatIsRemovedFromTheTree_JoinsItAgain()
    {
        await StartAsync();
        await _cluster.StartAsync(4);
        await AwaitAsync("orders", all => all.Count(each => Has(each, 4)) >= 6);
        await AwaitIdleAsync();
        (ILeadershipTable table, TopicId tree) = (Service<ILeadershipTable>(), Service<ITopicNames>().FindId("__znodes")!.Value);
        NodeId[] others = [new(1), new(2), new(3)];

        await Poll.UntilAsync(async () =>
            await table.FindAsync(tree, 0) is { } row
            && await table.AssignAsync(tree, 0, row.InSync.Version, Assignment.Of(others)) is { Replicas.Count: 3 }
        );

        await Poll.ForAsync(() => table.FindAsync(tree, 0), row => row!.Replicas.Count == 4);
        _via = 4;
        await RunAsync("topics create through-the-fourth");
        await AssertIntactAsync();
    }

    [Fact]
    public async Task Scaling_Stops_WhenAnOperatorEndsItsDrain()
    {
        await StartAsync();
        await _cluster.StartAsync(4);
        await AwaitAsync("orders", all => all.Count(each => Has(each, 4)) >= 6);
        await AwaitIdleAsync();
        await RunAsync("cluster balance throttle 1");
        await AwaitIdleAsync();
        Task<ToolResult> scaling = _cluster.RunAsync(1, "cluster scale 4");
        await AwaitStatusAsync(status => status.Drained is [4]);

        await RunAsync("cluster balance maintenance 4 off");

        Assert.Contains("The drain of silo 4 was ended", (await scaling).Error, StringComparison.Ordinal);
        Assert.Equal(ExitCodes.Refused, (await scaling).Code);
        await AwaitStatusAsync(status => status.Drained is []);
    }

    [Fact]
    public async Task Moves_CanBePreviewedThrottledAndCancelled_AndOutliveTheController()
    {
        await StartAsync();
        await RunAsync("cluster balance throttle 1");
        Assert.Contains("Mode: continuous, paused. Throttle: 1 B/s", await RunAsync("cluster balance pause"), StringComparison.Ordinal);
        await AwaitIdleAsync();
        await _cluster.StartAsync(4);
        _via = 4;
        await Poll.ForAsync(
            () => RunAsync("cluster balance plan"),
            plan => plan.Contains("uneven numbers of replicas", StringComparison.Ordinal)
        );
        Assert.DoesNotContain(await DescribeAsync("orders"), each => Has(each, 4));

        await RunAsync("cluster balance resume");
        await AwaitHeldAsync();
        await RunAsync("cluster balance cancel");
        await AwaitAsync("orders", all => !all.Any(each => Has(each, 4)));
        await AwaitAuditAsync("an operator cancelled it");

        await RunAsync("cluster balance resume");
        await AwaitHeldAsync();
        int controller = Service<IBrokers>().Controller!.Value.Value;
        Assert.Contains(
            $"In maintenance: {controller}.",
            await RunAsync($"cluster balance maintenance {controller} on"),
            StringComparison.Ordinal
        );
        await _cluster.StopAsync(controller);
        await AwaitStatusAsync(status => status.Work.Waiting?.Contains("return or count as lost", StringComparison.Ordinal) == true);
        await _cluster.StartAsync(controller);
        await RunAsync($"cluster balance maintenance {controller} off");
        await RunAsync("cluster balance throttle 0");
        await AwaitAsync("orders", all => all.Count(each => Has(each, 4)) == 6);
        await AwaitIdleAsync();

        await RunAsync("cluster balance throttle 1");
        await AwaitIdleAsync();
        await _cluster.StopAsync(controller);
        await AwaitHeldAsync();
        await _cluster.StartAsync(controller);
        await AwaitAuditAsync($"broker {controller} has returned");
        await AwaitAsync("orders", all => all.Count(each => Has(each, controller)) == 6);
        await AssertIntactAsync();
    }

    [Fact]
    public async Task AClusterWithBalancingOff_MovesNothingUntilAsked_AndKafkasThrottlesAct()
    {
        _cluster.Settings.Remove("Cluster:Nodes");
        await _cluster.StartAsync(1);
        await FillAsync(factor: 1);
        Assert.Contains("standalone", await RunAsync("cluster balance status"), StringComparison.Ordinal);
        await RunAsync("cluster balance mode off");
        await _cluster.StopAsync(1);
        _cluster.Settings["Cluster:Nodes"] = _cluster.Nodes;
        await _cluster.StartAsync(1, 2, 3);
        Assert.Equal("off", (await AwaitIdleAsync()).Mode);
        Assert.Equal(ExitCodes.Refused, (await _cluster.RunAsync(1, "cluster balance maintenance 9 on")).Code);
        Assert.Equal(ExitCodes.Usage, (await _cluster.RunAsync(1, "cluster balance throttle -1")).Code);

        // With the topic's grain elsewhere, it is the move that makes the leader open its unused replica.
        await PlaceTopicGrainAsync("orders", node: 3);
        await MoveThrottledAsync("leader", partition: 0, throttledBroker: 1);
        await MoveThrottledAsync("follower", partition: 1, throttledBroker: 2);
        Assert.All((await DescribeAsync("orders")).Skip(2), each => Assert.Equal([new NodeId(1)], each.Replicas));

        await _cluster.StartAsync(4, TestContext.Current.CancellationToken, ("Rack", "east"));
        await RunAsync("topics alter orders --config streamcoord.leader.racks=east");
        await RunAsync("cluster balance mode on-join");
        await AwaitAsync("orders", all => all.Skip(2).All(each => each.Leader.Value == 4));
        await AwaitAsync("__znodes", all => all[0].Replicas.Take(3).Contains(new NodeId(4)));
        await Poll.ForAsync(Service<IQuorum>().DescribeAsync, quorum =>
            quorum.Members.Where(member => member.IsVoter).ToArray() is [_, _, { Node.Value: 4 }]
        );
        await AwaitIdleAsync();
        Assert.All((await DescribeAsync("orders")).Take(2), each => Assert.Equal([new NodeId(2)], each.Replicas));

        await RunAsync("cluster balance release orders");
        await AwaitIdleAsync();
        Assert.Equal([new NodeId(2)], (await DescribeAsync("orders"))[0].Replicas);
        await RunAsync("cluster balance mode continuous");
        await AwaitAsync("orders", all => all.All(each => each.Leader.Value == 4));

        await RunAsync("cluster drain 4");
        await AwaitAsync("orders", all => !all.Any(each => Has(each, 4)));
        Assert.Equal([4], (await AwaitIdleAsync()).Drained);
        Assert.DoesNotContain(await DescribeAsync("orders"), each => Has(each, 4));
        await AssertIntactAsync();
    }

    [Fact]
    public async Task FiveSilos_WithFiveInternalReplicas_ServeWithoutTwoOfTheFirstThree()
    {
        _cluster.Settings["Balance:HealAfterMs"] = "900000";
        await _cluster.StartAsync(1, 2, 3);
        await RunAsync("znodes create /before");
        (_cluster.Settings["Topics:InternalReplicationFactor"], _cluster.Settings["Cluster:Voters"], _via) = ("5", "5", 5);
        await _cluster.StartAsync(4, 5);
        await RunAsync("znodes create /mixed");
        for (int node = 1; node <= 3; node++)
        {
            await _cluster.AwaitHealthyAsync(5);
            await _cluster.StopAsync(node);
            await _cluster.StartAsync(node);
        }
        foreach (string topic in (string[])["__znodes", "__consumer_offsets", "__transaction_state"])
        {
            await Poll.ForAsync(() => DescribeAsync(topic), all => all.All(each => each.InSyncReplicas.Count == 5));
        }
        await FillAsync(factor: 5);

        await _cluster.StopAsync(1, 2);

        await Poll.ForAsync(() => _cluster.RunAsync(5, "znodes set /before after"), result => result.Code == ExitCodes.Done);
        await RunAsync("znodes get /mixed");
        ToolResult consumed = await _cluster.RunAsync(
            5,
            $"consume orders --group survivors --from-beginning -n {Lines.Length * Partitions}"
        );
        Assert.Equal(Lines.Length * Partitions, consumed.Done().Lines.Length);
    }

    private static bool Has(PartitionAssignment partition, int node) => partition.Replicas.Contains(new NodeId(node));

    // Sets the configs that kafka-reassign-partitions.sh --throttle sets. Only the last push of a move is not waited for.
    private async Task MoveThrottledAsync(string side, int partition, int throttledBroker)
    {
        ConfigChange rate = new($"{side}.replication.throttled.rate", "250000");
        Assert.Equal(ErrorCode.None, (await Service<IBrokerSettings>().AlterAsync(new NodeId(throttledBroker), [rate], false)).Error);
        await RunAsync($"topics alter orders --config {side}.replication.throttled.replicas={partition}:{throttledBroker}");
        long began = TimeProvider.System.GetTimestamp();

        await Poll.ForAsync(() => Topic("orders").MoveReplicas(partition, [new NodeId(2)]), reply => reply.Error == ErrorCode.None);
        await AwaitAsync("orders", all => Has(all[partition], 2));

        Assert.InRange(TimeProvider.System.GetElapsedTime(began), TimeSpan.FromSeconds(3), TimeSpan.MaxValue);
    }

    private async Task PlaceTopicGrainAsync(string topic, int node)
    {
        SiloAddress silo = _cluster.Server(node).Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        RequestContext.Set(IPlacementDirector.PlacementHintKey, silo);
        await Topic(topic).AsReference<IGrainManagementExtension>().MigrateOnIdle();
        await Topic(topic).Describe();
    }

    private async Task StartAsync()
    {
        await _cluster.StartAsync(1, 2, 3);
        await _cluster.AwaitHealthyAsync(1);
        await FillAsync(factor: 3);
    }

    private async Task FillAsync(int factor)
    {
        await RunAsync($"topics create orders --partitions {Partitions} --replication-factor {factor}");
        await using Client.Producer producer = _cluster.Server(_via).Client.CreateProducer();
        foreach (string[] batch in Lines.Chunk(100))
        {
            await Task.WhenAll(
                from partition in Enumerable.Range(0, Partitions)
                from line in batch
                select producer.ProduceAsync("orders", Client.OutgoingRecord.Of(null, line) with { Partition = partition }).AsTask()
            );
        }
    }

    private async Task AssertIntactAsync()
    {
        await AwaitIdleAsync();
        string[] read = (await _cluster.RunAsync(_via, "consume orders --from-beginning --exit")).Done().Lines;
        Assert.Equal(Lines.ToDictionary(line => line, _ => Partitions), read.CountBy(line => line).ToDictionary());
    }

    private T Service<T>()
        where T : notnull => _cluster.Server(_via).Services.GetRequiredService<T>();

    private ITopicGrain Topic(string name) => Service<IGrainFactory>().GetGrain<ITopicGrain>(name);

    private async Task<IReadOnlyList<PartitionAssignment>> DescribeAsync(string topic) =>
        (await Poll.ForAsync(() => Task.FromResult(Service<ITopicNames>().Describe(topic)), found => found is not null))!.Partitions;

    /// <summary>Waits until no partition of a topic is moving, all are in sync, and they meet a condition.</summary>
    private async Task AwaitAsync(string topic, Func<IReadOnlyList<PartitionAssignment>, bool> holds) =>
        await Poll.ForAsync(
            () => DescribeAsync(topic),
            all =>
                all.All(each => each is { Adding: [], Removing: [] } && each.InSyncReplicas.Count == Math.Min(3, each.Replicas.Count))
                && holds(all),
            describe: all => string.Join("; ", all.Select(each => $"{string.Join(',', each.Replicas)} led by {each.Leader}"))
        );

    /// <summary>Waits until as many moves as are allowed have started, and the throttle holds them.</summary>
    private async Task AwaitHeldAsync()
    {
        // The audit log is written during the moves, so the throttle can also hold one of its partitions.
        BalanceSummary held = await AwaitStatusAsync(status =>
            status.Work.Moves.Count == 3
            && status.Work.Moves.Any(move => move.Topic == "orders")
            && status.Work.Moves.All(move => move.BytesLeft is > 0 and < 1_200_000)
        );
        IEnumerable<int> listed = held.Work.Moves.Where(move => move.Topic == "orders").Select(move => move.Partition);
        await Poll.ForAsync(() => DescribeAsync("orders"), all => listed.All(partition => all[partition].Adding.Count > 0));
        Assert.InRange((await DescribeAsync("orders")).Count(each => each.Adding.Count > 0), 1, 3);
    }

    private Task<BalanceSummary> AwaitIdleAsync() => AwaitStatusAsync(status => status.Work is { MovesLeft: 0, Waiting: null });

    private async Task<BalanceSummary> AwaitStatusAsync(Func<BalanceSummary, bool> holds)
    {
        return Parse(
            await Poll.ForAsync(
                () => _cluster.RunAsync(_via, "cluster balance status -o json"),
                result => result.Code == ExitCodes.Done && holds(Parse(result))
            )
        );

        static BalanceSummary Parse(ToolResult result) => JsonSerializer.Deserialize(result.Out, ApiJson.Default.BalanceSummary)!;
    }

    private async Task AwaitAuditAsync(string reason) =>
        await Poll.ForAsync(
            () => _cluster.RunAsync(_via, "changes -o json"),
            result => result.Out.Contains(reason, StringComparison.Ordinal)
        );

    private async Task<string> RunAsync(string command) => (await _cluster.RunAsync(_via, command)).Done().Out;
}
