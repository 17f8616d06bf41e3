using Microsoft.Extensions.Time.Testing;
using StreamCoord.Brokers;
using StreamCoord.Grains.Balancing;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Replicas;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Balancing;

/// <summary>Tests when the balancer may move replicas, how many, and how fast.</summary>
public sealed class BalanceRulesTests
{
    private readonly NodePresence _presence = new(new BalanceOptions());
    private BalancePolicy _policy = new();

    [Fact]
    public void ANewCluster_IsBalancedAfterSeconds()
    {
        HashSet<NodeId> all = [new(1), new(2), new(3)];

        Assert.NotNull(_presence.See(all, all, _policy, 0, isNewCluster: true).Delay);
        Assert.NotNull(_presence.See(all, all, _policy, 5_000).Delay);
        Assert.Null(_presence.See(all, all, _policy, 5_000, isNewCluster: true).Delay);
    }

    [Fact]
    public void ANode_IsLost_After15MinutesInARow()
    {
        Assert.NotNull(See(minute: 0).Delay);
        Assert.Null(See(minute: 1).Delay);
        See(minute: 2, down: 5);
        See(minute: 10);
        See(minute: 11, down: 5);

        Assert.Equal([new NodeId(5)], See(minute: 25, down: 5).In(NodeState.Away));
        Assert.Contains("return or count as lost: 5", See(minute: 25, down: 5).Delay, StringComparison.Ordinal);
        Assert.Equal([new NodeId(5)], See(minute: 26, down: 5).In(NodeState.Lost));
    }

    [Fact]
    public void ANodeInMaintenance_IsNeverLost()
    {
        _policy = new BalancePolicy { Maintenance = [5] };
        See(minute: 0, down: 5);

        Assert.Equal([new NodeId(5)], See(minute: 10_000, down: 5).In(NodeState.Maintenance));
    }

    [Fact]
    public void TooManyNodesAway_HaltEverything_UnlessTheyWereDrained()
    {
        Assert.Null(See(0, 4, 5).Halt);
        Assert.Contains("3, 4, 5", See(60, 3, 4, 5).Halt, StringComparison.Ordinal);
        _policy = new BalancePolicy { Drained = [4, 5] };
        Assert.Null(See(60, 3, 4, 5).Halt);
    }

    [Fact]
    public void TheQueue_LimitsCopies_AndEstimatesTheTimeLeft()
    {
        OwnedMove[] moves =
        [
            .. Enumerable.Range(0, 10).Select(i => new OwnedMove(Guid.Empty, new BalanceMove("t", i, [1], [2], "", 100), null)),
        ];
        var queue = new MoveQueue(new Findings(moves, null, []), See(0), revision: 0, plannedMs: 0);

        Assert.Empty(queue.Take(0));
        Assert.Equal(moves[..3], queue.Take(3));
        BalanceProgress progress = queue.Report(new BalanceProgress(), running: [moves[2]], nowMs: 5_000);

        Assert.Equal((8, 800, 20), (progress.MovesLeft, progress.BytesLeft, progress.SecondsLeft));
        Assert.False(queue.IsStale(See(0), _policy, oldestMs: 60_000));
        Assert.True(queue.IsStale(See(0, down: 2), _policy, oldestMs: 0));
    }

    [Fact]
    public async Task ARaisedThrottle_AppliesToWaitingSenders()
    {
        var time = new FakeTimeProvider();
        (var pace, long rate) = (new BytePace(time), 1);
        Task paid = Task.WhenAll(pace.PayAsync(1_000_000, () => rate), pace.PayAsync(1_000_000, () => rate));
        long began = time.GetTimestamp();

        rate = 1_000_000;
        await Poll.AdvanceUntilAsync(() => time.Advance(TimeSpan.FromMilliseconds(50)), () => paid.IsCompleted);

        // At the first rate, it would take 23 days.
        Assert.InRange(time.GetElapsedTime(began), TimeSpan.FromSeconds(2), TimeSpan.FromHours(2));
    }

    private Roster See(int minute, params int[] down)
    {
        NodeId[] all = [.. Enumerable.Range(1, 5).Select(id => new NodeId(id))];
        return _presence.See(all, all.Where(node => !down.Contains(node.Value)).ToHashSet(), _policy, minute * 60_000L);
    }
}
