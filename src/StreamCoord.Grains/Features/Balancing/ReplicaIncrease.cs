using System.Data.Common;
using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>Adds replicas by reassignment, and then lets the preferred ones lead. Stateless and thread-safe.</summary>
internal sealed class ReplicaIncrease(
    ILeadershipTable table,
    ReplicaMoves moves,
    TopicPlaces places,
    InternalTopics internalTopics,
    ClusterIdentity identity,
    BalancePolicyStore? policies = null,
    IEventLog? events = null
) : IReplicaIncrease
{
    // Keeps one call short. The caller repeats it.
    private const int ElectionsMax = 32;

    public async Task<ReplicaIncreaseReply> RaiseToAsync(short factor)
    {
        IReadOnlyList<int> drained = policies is null ? [] : (await policies.ReadAsync()).Drained;
        ILookup<bool, PlacedNode> isDrained = places.LivePlaces.ToLookup(place => drained.Contains(place.Node.Value));
        PlacedNode[] live = [.. isDrained[false]];
        if (TopicRules.CheckNodes(factor, live.Length) is { } invalid)
        {
            IEnumerable<string> advice = isDrained[true]
                .Select(place =>
                    $" Broker {place.Node} is drained. To use it, run 'streamcoord cluster balance maintenance {place.Node} off'."
                );
            return new ReplicaIncreaseReply(invalid.Error, invalid.Message + string.Concat(advice), 0);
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
            int left = plan.Count + rows.Count(row => row.Assignment.IsMoving);
            return new ReplicaIncreaseReply(ErrorCode.None, null, left > 0 ? left : await SpreadLeadersAsync(rows));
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

    // A reassignment keeps its leader. Returns how many partitions were not tried. If none moves, the periodic election takes over.
    private async Task<int> SpreadLeadersAsync(LeadershipRow[] rows)
    {
        LeadershipRow[] due = Array.FindAll(rows, row => row.LeaderNode is { } leader && leader != row.Replicas[0]);
        TopicReply?[] refusals = await Task.WhenAll(
            due.Take(ElectionsMax).Select(row => moves.ElectPreferredAsync(row.TopicId, row.Partition))
        );
        return refusals.Contains(null) ? due.Length - refusals.Length : 0;
    }
}
