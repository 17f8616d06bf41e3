using System.Text;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;
using StreamCoord.Replication;

namespace StreamCoord.Silo.Tests.Backups;

/// <summary>Places restored partitions on clusters of several sizes.</summary>
public sealed class RestorePlanTests
{
    private const int Partitions = 10;

    private static readonly TopicId Topic = TopicId.NewId();
    private static readonly BackupManifest Manifest = new(
        1,
        Guid.Empty,
        "source",
        0,
        default,
        [new("orders", Topic.Value, [.. Enumerable.Repeat(new BackupManifest.Partition(0, 0, 0), Partitions)], 3)]
    );

    [Theory]
    [InlineData(2, 2)]
    [InlineData(5, 3)]
    public void TheFactor_IsCappedByTheNodes_AndLeadersAreEven(int nodes, int factor)
    {
        var moves = new RestorePlan(Manifest)
            .FindTargets(Enumerable.Range(0, Partitions).Select(partition => Row(partition, 1)), [Nodes(1), Nodes(nodes)])
            .ToList();
        Assert.All(moves, move => Assert.Equal(factor, move.Target.Count));
        Assert.Equal(Enumerable.Repeat(Partitions / nodes, nodes), moves.CountBy(move => move.Target[0]).Select(led => led.Value));
    }

    [Fact]
    public void CoordinatorPartitions_KeepTheirReplicas_AndGetEvenLeaders_Once()
    {
        NodeId[] joined = [new(7), new(9), new(8)];
        LeadershipRow[] rows =
        [
            .. Enumerable.Range(0, 51).Select(partition => Row(partition, 7) with { Assignment = Assignment.Of(joined) }),
        ];

        var moves = RestorePlan.SpreadLeaders(rows).ToList();

        Assert.All(moves, move => Assert.Equivalent(joined, move.Target, strict: true));
        Assert.Equal([17, 17, 17], moves.CountBy(move => move.Target[0]).Select(led => led.Value));
        Assert.All(RestorePlan.SpreadLeaders(moves.Select(move => move.Row with { Assignment = Assignment.Of(move.Target) })), again =>
            Assert.Equal(again.Row.Replicas, again.Target)
        );
    }

    [Fact]
    public void PartitionsThatAnOperatorMovedOrAdded_AreLeftAlone() =>
        Assert.Empty(new RestorePlan(Manifest).FindTargets([Row(0, 2), Row(Partitions, 1)], [Nodes(1), Nodes(3)]));

    [Fact]
    public void AManifestWithoutFactors_IsRead_AndMovesNothing()
    {
        string json = Encoding.UTF8.GetString(Manifest.ToBytes()).Replace(",\"replication_factor\":3", "", StringComparison.Ordinal);
        Assert.Equal(0, new RestorePlan(BackupManifest.Read(Encoding.UTF8.GetBytes(json))).NodesNeeded);
    }

    private static PlacedNode[] Nodes(int count) => [.. Enumerable.Range(1, count).Select(node => new PlacedNode(new NodeId(node), null))];

    private static LeadershipRow Row(int partition, int node) =>
        new(Topic, partition, Assignment.Of([new NodeId(node)]), LeaderEpoch.Unknown, null, default!);
}
