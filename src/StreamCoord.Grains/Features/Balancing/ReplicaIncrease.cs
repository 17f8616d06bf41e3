using System.Data.Common;
using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>Adds replicas by reassignment. Stateless and thread-safe.</summary>
internal sealed class ReplicaIncrease(
    ILeadershipTable table,
    ReplicaMoves moves,
    TopicPlaces places,
    InternalTopics internalTopics,
    ClusterIdentity identity,
    IEventLog? events = null
) : IReplicaIncrease
{
    public async Task<ReplicaIncreaseReply> RaiseToAsync(short factor)
    {
        PlacedNode[] live = places.LivePlaces;
        if (TopicRules.CheckNodes(factor, live.Length) is { } invalid)
        {
            return new ReplicaIncreaseReply(invalid.Error, invalid.Message, 0);
        }
        try
        {
            // A joining silo adds itself to the internal topics.
            LeadershipRow[] rows = [.. (await table.ReadAllAsync()).Where(row => internalTopics.Find(row.TopicId) is null)];
            var plan = Plan(rows, live, factor);
            if (await moves.MoveAllAsync(plan) is { } refusal)
            {
                return new ReplicaIncreaseReply(refusal.Error, refusal.Message, 0);
            }
            if (plan.Count > 0)
            {
                events?.Changed(
                    "Added replicas to",
                    SubjectKinds.Cluster,
                    identity.ClusterId,
                    after: $"factor={factor}, reassigned partitions={plan.Count}"
                );
            }
            return new ReplicaIncreaseReply(ErrorCode.None, null, plan.Count + rows.Count(row => row.Assignment.IsMoving));
        }
        catch (DbException failure)
        {
            return new ReplicaIncreaseReply(
                ErrorCode.KafkaStorageError,
                $"The leadership table could not be read or written: {failure.Message}",
                0
            );
        }
    }

    // Keeps the existing replicas, and spreads the preferred leaders.
    private static List<(LeadershipRow Row, IReadOnlyList<NodeId> Target)> Plan(LeadershipRow[] rows, PlacedNode[] live, int factor)
    {
        Dictionary<NodeId, int> load = live.ToDictionary(
            place => place.Node,
            place => rows.Count(row => row.Replicas.Contains(place.Node))
        );
        LeadershipRow[] lacking = [.. rows.Where(row => !row.Assignment.IsMoving && row.Replicas.Count < factor)];
        List<(LeadershipRow, IReadOnlyList<NodeId>)> plan = [];
        Dictionary<NodeId, int> led = [];
        foreach (LeadershipRow row in lacking)
        {
            List<NodeId> target = [.. row.Replicas];
            while (target.Count < factor)
            {
                ILookup<bool, PlacedNode> hosts = live.ToLookup(place => target.Contains(place.Node));
                NodeId next = hosts[false]
                    .OrderBy(place => (hosts[true].Any(host => host.Rack == place.Rack), load[place.Node]))
                    .First()
                    .Node;
                load[next]++;
                target.Add(next);
            }
            NodeId[] ordered = [.. target.OrderBy(led.GetValueOrDefault)];
            led[ordered[0]] = led.GetValueOrDefault(ordered[0]) + 1;
            plan.Add((row, ordered));
        }
        return plan;
    }
}
