using StreamCoord.Brokers;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;

namespace StreamCoord.Grains.Balancing;

/// <summary>What is left to do for a move.</summary>
internal enum MoveState
{
    /// <summary>The new replicas are catching up.</summary>
    Copying,

    /// <summary>They have caught up, and the reassignment ends once the other replicas are in sync too.</summary>
    Copied,

    /// <summary>The new preferred leader must be elected.</summary>
    Electing,

    /// <summary>It is complete, has never started, or a user has replaced it.</summary>
    Over,
}

/// <summary>A move of the balancer, as opposed to a user's reassignment. Stored as JSON. Pure and immutable.</summary>
/// <param name="TopicId">The topic's id.</param>
/// <param name="Move">The move as operators see it.</param>
/// <param name="LostBroker">The broker whose replica it rebuilds, or null.</param>
internal sealed record OwnedMove(Guid TopicId, BalanceMove Move, int? LostBroker)
{
    /// <summary>The elections that were tried for it.</summary>
    public int Elections { get; init; }

    internal (TopicId TopicId, int Partition) Key => (new TopicId(TopicId), Move.Partition);

    internal NodeId[] From => Array.ConvertAll(Move.From, id => new NodeId(id));

    internal NodeId[] To => Array.ConvertAll(Move.To, id => new NodeId(id));

    internal NodeId[] Added => [.. To.Except(From)];

    public static OwnedMove Of(PlannedMove planned, LeadershipRow row, string topic)
    {
        IReadOnlyList<NodeId> from = row.Assignment.Target;
        // The nodes that may no longer lead the tree still follow it.
        IEnumerable<NodeId> to = planned.Partition.Kind == PartitionKind.Tree ? planned.Target.Union(from) : planned.Target;
        string reason = planned.Goal switch
        {
            BalanceGoal.Replication => $"broker {planned.Cause} is lost",
            BalanceGoal.Drain => $"broker {planned.Cause} is drained",
            BalanceGoal.Factor => "the partition has too few replicas",
            BalanceGoal.Racks => "replicas share a rack",
            BalanceGoal.LeaderRacks => "the leader is outside its preferred racks",
            BalanceGoal.Disk => $"the disk of broker {planned.Cause} is too full",
            BalanceGoal.Replicas => "brokers have uneven numbers of replicas",
            BalanceGoal.Leaders => "brokers lead uneven numbers of partitions",
            _ => "brokers have uneven traffic",
        };
        var move = new BalanceMove(
            topic,
            row.Partition,
            [.. from.Select(id => id.Value)],
            [.. to.Select(id => id.Value)],
            reason,
            planned.SizeBytes
        );
        return new OwnedMove(row.TopicId.Value, move, planned.Goal == BalanceGoal.Replication ? planned.Cause.Value : null);
    }

    public MoveState StateIn(LeadershipRow? row) =>
        row is null || !row.Assignment.Target.SequenceEqual(To) ? MoveState.Over
        : row.Assignment.IsMoving ? (Added.All(node => IsInSync(row, node)) ? MoveState.Copied : MoveState.Copying)
        : To[0] != From[0] && row.LeaderNode != To[0] ? MoveState.Electing
        : MoveState.Over;

    /// <summary>Returns the reason to undo an unfinished reassignment, or null.</summary>
    public string? FindObjection(LeadershipRow row, Roster roster, BalancePolicy policy)
    {
        // A new replica that is in sync may stand in for an old one that no longer is.
        if (!row.Assignment.IsMoving || (Added.Any(node => IsInSync(row, node)) && !From.All(node => IsInSync(row, node))))
        {
            return null;
        }
        NodeId[] unfit = [.. Added.Except(roster.In(NodeState.Active))];
        return policy.CancelsMoves ? "an operator cancelled it"
            : LostBroker is { } lost && roster.Alive.Contains(new NodeId(lost)) ? $"broker {lost} has returned"
            : unfit.Length > 0 ? $"broker {unfit[0]} is unavailable"
            : null;
    }

    private static bool IsInSync(LeadershipRow row, NodeId node) => row.InSync.Members.Any(member => member.Node == node);
}
