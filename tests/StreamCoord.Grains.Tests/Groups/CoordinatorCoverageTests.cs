using StreamCoord.Grains.Coordinators;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Tests.Groups;

/// <summary>Decides whether the nodes' lists are complete. Node 1 leads partition 0, node 2 partition 1, and no node partition 2.</summary>
[RunsIn(TestTier.Fast)]
public sealed class CoordinatorCoverageTests
{
    private static readonly LeadershipRow[] Rows = [Row(0, 1), Row(1, 2), Row(2, null)];

    [Fact]
    public void APartition_MustBeListedByAnyNode_UnlessItNeverHadALeader()
    {
        Assert.Null(FindGap(0, 1));
        Assert.Contains("1 of the partitions of offsets", FindGap(0), StringComparison.Ordinal);
        Assert.NotNull(FindGap());
    }

    [Theory]
    [InlineData(1, new[] { 1, 2, 3 }, false)]
    [InlineData(1, new[] { 1, 3 }, true)]
    [InlineData(3, new[] { 1, 3 }, false)]
    [InlineData(3, new[] { 3 }, true)]
    public void APartitionWhoseLeaderIsDown_IsReportedByItsReplicas_OrElseByAll(int node, int[] alive, bool reports) =>
        Assert.Equal(
            reports,
            CoordinatorCoverage.FindOrphans("offsets", Rows, alive.Select(id => new NodeId(id)).ToHashSet(), new NodeId(node)) is not null
        );

    private static string? FindGap(params int[] listed) => CoordinatorCoverage.FindGap("offsets", Rows, listed);

    private static LeadershipRow Row(int partition, int? leader) =>
        new(
            default,
            partition,
            Assignment.Of([new NodeId(1), new NodeId(2)]),
            LeaderEpoch.Unknown,
            leader is { } id ? new NodeId(id) : null,
            default!
        );
}
