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
            var plan = ReplicaAssignment.Raise(rows, live, factor);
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
}
