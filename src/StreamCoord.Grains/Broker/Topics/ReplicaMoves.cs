using System.Collections.Concurrent;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Replication;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Starts partition reassignments and leader elections, which the partition leader then completes. When a call completes, the target is
/// durable in the leadership table. Stateless and thread-safe.
/// </summary>
internal sealed class ReplicaMoves(ILeadershipTable table, LeadershipCache rows, IPeers peers, IClusterNodes nodes)
{
    private const int WritesMax = 8;

    /// <summary>See <see cref="TopicHandle.MoveReplicasAsync"/>. Returns null if the reassignment has started.</summary>
    public async Task<TopicReply?> MoveAsync(TopicId topicId, int partition, IReadOnlyList<NodeId>? target, bool keepsFactor)
    {
        (TopicReply? refusal, LeadershipRow? begun) = await WriteAsync(topicId, partition, target, keepsFactor);
        if (begun is not null)
        {
            await NotifyAsync([begun]);
        }
        return refusal;
    }

    /// <summary>Starts a reassignment if the partition's current row meets a condition. Returns whether it has started.</summary>
    public async Task<bool> TryMoveAsync(TopicId topicId, int partition, IReadOnlyList<NodeId> target, Func<LeadershipRow, bool> condition)
    {
        (_, LeadershipRow? begun) = await WriteAsync(topicId, partition, target, keepsFactor: false, condition);
        await (begun is null ? Task.CompletedTask : NotifyAsync([begun]));
        return begun is not null;
    }

    /// <summary>
    /// Starts several reassignments, skipping deleted partitions. Returns one of the errors, or null if all have started.
    /// </summary>
    public async Task<TopicReply?> MoveAllAsync(IReadOnlyList<(LeadershipRow Row, IReadOnlyList<NodeId> Target)> moves)
    {
        ConcurrentBag<TopicReply> refusals = [];
        ConcurrentBag<LeadershipRow> begun = [];
        await Parallel.ForEachAsync(moves, new ParallelOptions { MaxDegreeOfParallelism = WritesMax }, async (move, _) =>
        {
            (TopicReply? refusal, LeadershipRow? row) = await WriteAsync(
                move.Row.TopicId,
                move.Row.Partition,
                move.Target,
                keepsFactor: false
            );
            if (row is not null)
            {
                begun.Add(row);
            }
            if (refusal is { Error: not ErrorCode.UnknownTopicOrPartition })
            {
                refusals.Add(refusal);
            }
        });
        await NotifyAsync([.. begun]);
        return refusals.FirstOrDefault();
    }

    /// <summary>See <see cref="TopicHandle.ElectPreferredLeaderAsync"/>. Null when the preferred replica leads now.</summary>
    public async Task<TopicReply?> ElectPreferredAsync(TopicId topicId, int partition)
    {
        if (await table.FindAsync(topicId, partition) is not { } row)
        {
            return TopicReply.Refused(ErrorCode.UnknownTopicOrPartition, $"There is no partition {partition}.");
        }
        NodeId preferred = row.Replicas[0];
        if ((row.LeaderNode ?? row.InSync.Members[0].Node) == preferred && nodes.Find(preferred) is not null)
        {
            return TopicReply.Refused(ErrorCode.ElectionNotNeeded, "The preferred replica is already the leader.");
        }
        bool canLead = row.InSync.Members.Any(member => member.Node == preferred && nodes.Alive.Contains(member));
        return canLead && row.LeaderNode is { } leader && await peers.MoveLeadershipAsync(leader, topicId, partition, preferred)
            ? null
            : TopicReply.Refused(
                ErrorCode.PreferredLeaderNotAvailable,
                $"The preferred replica, broker {preferred}, {(canLead ? "could not take over in time" : "is offline or not in sync")}."
            );
    }

    private async Task<(TopicReply? Refusal, LeadershipRow? Begun)> WriteAsync(
        TopicId topicId,
        int partition,
        IReadOnlyList<NodeId>? target,
        bool keepsFactor,
        Func<LeadershipRow, bool>? condition = null
    )
    {
        while (await table.FindAsync(topicId, partition) is { } row)
        {
            if (condition?.Invoke(row) == false)
            {
                return default;
            }
            if (Check(row, target, keepsFactor) is { } refusal)
            {
                return (refusal, null);
            }
            Assignment wanted = target is null ? row.Assignment.CallOff() : row.Assignment.MoveTo(target);
            if (
                await table.AssignAsync(topicId, partition, row.InSync.Version, wanted) is { } found
                && found.InSync.Version == row.InSync.Version + 1
                && found.Assignment.IsSameAs(wanted)
            )
            {
                return (null, found);
            }
        }
        return (TopicReply.Refused(ErrorCode.UnknownTopicOrPartition, $"There is no partition {partition}."), null);
    }

    private Task NotifyAsync(IReadOnlyList<LeadershipRow> changed)
    {
        changed.ToList().ForEach(row => rows.See(row));
        return peers.AnnounceAsync(changed);
    }

    private TopicReply? Check(LeadershipRow row, IReadOnlyList<NodeId>? target, bool keepsFactor)
    {
        if (target is null)
        {
            return row.Assignment.IsMoving
                ? null
                : TopicReply.Refused(ErrorCode.NoReassignmentInProgress, "There is no reassignment in progress to cancel.");
        }
        // Existing replicas may be offline: a failed broker can be the reason for the reassignment.
        NodeId[] usable = [.. nodes.Alive.Select(replica => replica.Node).Union(row.Assignment.Origin)];
        return TopicRules.CheckAssignments([target], usable, target.Count)
            ?? (
                keepsFactor && target.Count != row.Assignment.Target.Count
                    ? TopicReply.Refused(
                        ErrorCode.InvalidReplicationFactor,
                        $"The request does not allow changing the replication factor from {row.Assignment.Target.Count} to {target.Count}."
                    )
                    : CheckTree(row, target)
            );
    }

    // Every silo reads the tree from its own replica.
    private TopicReply? CheckTree(LeadershipRow row, IReadOnlyList<NodeId> target)
    {
        NodeId[] bereft =
            row.TopicId == TreePartition.TopicId ? [.. row.Replicas.Except(target).Where(node => nodes.Find(node) is not null)] : [];
        return bereft.Length == 0
            ? null
            : TopicReply.Refused(
                ErrorCode.InvalidReplicaAssignment,
                $"Broker {string.Join(", ", bereft)} is running and needs its replica of the znode tree. Stop it first."
            );
    }
}
