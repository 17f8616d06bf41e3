using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>Ends a term voluntarily: after appends have stopped, waits for a fully caught-up successor. Single use.</summary>
internal sealed class Resignation(ReplicaState state, PartitionLog log, LeaderReplica term, ReplicaContext context)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);

    /// <summary>Returns the successor and the resigned epoch. Null on timeout, or if the term has already ended.</summary>
    public async Task<(NodeId Successor, LeaderEpoch Epoch)?> RunAsync(TimeSpan patience, NodeId? wanted)
    {
        long untilMs = context.Clock.NowMs + (long)patience.TotalMilliseconds;
        while (context.Clock.NowMs < untilMs)
        {
            (bool isOver, NodeId? successor) = Look(wanted);
            if (isOver)
            {
                return null;
            }
            if (successor is { } node)
            {
                return (node, term.Epoch);
            }
            state.ContinuePushes();
            await Task.Delay(Interval, context.Clock.Time);
        }
        // Fail the pending appends: their commit may never be reported, and they would block shutdown.
        log.Replication.RefuseUncommitted(
            ErrorCode.NotEnoughReplicasAfterAppend,
            $"Node {context.Self} is handing over partition {state.Row.Partition}, but no follower caught up in time. "
                + $"The records may still be committed."
        );
        return null;
    }

    private (bool IsOver, NodeId? Successor) Look(NodeId? wanted)
    {
        (bool isOver, NodeId? successor) = (true, null);
        state.UnderGate(leader =>
        {
            if (leader != term)
            {
                return;
            }
            isOver = false;
            context.MarkUnreachable(leader);
            // The replicas are ordered so that the others share a silo's partitions evenly.
            IEnumerable<NodeId> heirs = wanted is { } only ? [only] : state.Row.Replicas;
            if (heirs.Select(heir => leader.FindSuccessor(heir)).FirstOrDefault(heir => heir is not null) is { } found)
            {
                leader.Resign(found);
                successor = found.Node;
            }
        });
        return (isOver, successor);
    }
}
