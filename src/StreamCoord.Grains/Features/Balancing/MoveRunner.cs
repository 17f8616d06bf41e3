using StreamCoord.Events;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>Starts, follows and undoes the balancer's moves. The partitions' leaders do the copying. Stateless and thread-safe.</summary>
internal sealed class MoveRunner(ILeadershipTable table, ReplicaMoves moves, BalanceSurvey survey, IEventLog events)
{
    /// <summary>After so many attempts, the election is left to <see cref="PreferredLeaderElection"/>.</summary>
    private const int ElectionsMax = 10;

    /// <summary>Starts a move, unless the partition has changed since the plan.</summary>
    public async Task StartAsync(OwnedMove move)
    {
        if (await moves.TryMoveAsync(move.Key.TopicId, move.Key.Partition, move.To, row => row.Assignment.Target.SequenceEqual(move.From)))
        {
            Audit("Reassigned a partition of", move, move.From, move.To, move.Move.Reason);
        }
    }

    /// <summary>Does what a move needs next, and returns it with its progress.</summary>
    public async Task<(OwnedMove Move, MoveState State)> AdvanceAsync(OwnedMove move, Roster roster, BalancePolicy policy)
    {
        (TopicId topicId, int partition) = move.Key;
        // Not from the cache, which may lack a move that the previous controller has just started.
        LeadershipRow? row = await table.FindAsync(topicId, partition);
        MoveState state = move.StateIn(row);
        if (state == MoveState.Electing)
        {
            bool isOver = await moves.ElectPreferredAsync(topicId, partition) is null || move.Elections >= ElectionsMax;
            return (move with { Elections = move.Elections + 1, Move = move.Move with { BytesLeft = 0 } }, isOver ? MoveState.Over : state);
        }
        if (state == MoveState.Over)
        {
            return (move, state);
        }
        if (
            move.FindObjection(row!, roster, policy) is { } objection
            && await moves.TryMoveAsync(topicId, partition, move.From, now => now.InSync.Version == row!.InSync.Version)
        )
        {
            Audit("Cancelled a reassignment of", move, move.To, move.From, objection);
            return (move, MoveState.Over);
        }
        return (
            move with
            {
                Move = move.Move with { BytesLeft = state == MoveState.Copied ? 0 : await survey.MeasureAsync(move, row!) },
            },
            state
        );
    }

    private void Audit(string action, OwnedMove move, NodeId[] before, NodeId[] after, string reason) =>
        events.Changed(
            action,
            SubjectKinds.Topic,
            move.Move.Topic,
            $"partition {move.Move.Partition} replicas={string.Join(',', before)}",
            $"partition {move.Move.Partition} replicas={string.Join(',', after)}\nreason={reason}"
        );
}
