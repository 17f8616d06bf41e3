using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Runs the <see cref="Succession"/> for a replica that has claimed a partition which commits on a majority (ADR 0046). Thread-safe.
/// </summary>
internal sealed partial class SuccessionCheck(PartitionReplica replica, IReplicaLog log, ReplicaContext context)
{
    /// <summary>How long slower replicas may take to respond, if their logs could spare this one passing the leadership on.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    // Set once a comparison has shown a sign of an older copy. It counts until this replica has caught up with a leader.
    private volatile bool _suspectsOlderCopy;

    /// <summary>Returns the nodes of which one must return before the replica may lead. Empty if it need not wait.</summary>
    public IReadOnlyList<NodeId> FindAwaited(LeadershipRow row)
    {
        IReadOnlySet<ReplicaId> alive = context.Nodes.Alive;
        IEnumerable<ReplicaId> awaited =
            replica.Leadership.IsAppointed && replica.IsVerified ? []
            : _suspectsOlderCopy && !replica.IsVerified && FindOffline(row, alive) is [_, ..] offline ? offline
            : Succession.FindAwaited(row.InSync, alive);
        return [.. awaited.Select(other => other.Node)];
    }

    /// <summary>
    /// Asks the other candidates for their logs, and waits until the previous leader's lease has expired. Returns the one that must lead
    /// instead of this replica, or null.
    /// </summary>
    /// <param name="won">The row with the epoch that this replica has claimed.</param>
    /// <exception cref="LeadershipRefusedException">Too few have responded.</exception>
    public async Task<LogEnd?> FindBetterAsync(LeadershipRow won)
    {
        IReadOnlySet<ReplicaId> alive = context.Nodes.Alive;
        LogEnd own = (await replica.Leadership.FindEndAsync()).Of(context.Self);
        ReplicaId[] asked = [.. won.InSync.Candidates.Where(other => other != context.Self && alive.Contains(other))];
        (List<LogEnd> ends, long leasedUntilMs, LogEnd? chosen) = ([], long.MinValue, null);
        await new EndQuery(context, won, Patience).RunAsync(asked, (other, end) =>
        {
            ends.Add(end.Of(other));
            leasedUntilMs = Math.Max(leasedUntilMs, context.Clock.NowMs + end.LeaseLeftMs);
            chosen = Succession.Choose(own, log, won.InSync, ends, isRestAway: false);
            return chosen is null ? EndQuery.Need.More
                : chosen == own && leasedUntilMs <= context.Clock.NowMs ? EndQuery.Need.None
                : EndQuery.Need.Helpful;
        });
        chosen ??= ChooseWithoutRest(won, own, ends);
        if (chosen is null)
        {
            await Task.Delay(RetryDelay, context.Clock.Time);
            throw new LeadershipRefusedException(
                $"Node {context.Self} must compare its log of partition {won.Partition} with those of other in-sync replicas before it "
                    + $"leads. Too few have responded yet. Refresh metadata and retry."
            );
        }
        // If all have responded, the previous leader is one of them, and has stepped down.
        if (ends.Count + 1 < won.InSync.Candidates.Count() && leasedUntilMs - context.Clock.NowMs is > 0 and var leftMs)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(leftMs), context.Clock.Time);
        }
        return chosen == own ? null : chosen;
    }

    /// <summary>Claims the next epoch for a replica with a longer log, which then takes over from itself.</summary>
    public async Task PassAsync(LeadershipRow won, LogEnd better)
    {
        if (await context.Table.TryClaimForAsync(better.Replica, won, UncleanEpochs.Avoid(won.LeaderEpoch.Next())) is { } row)
        {
            context.Rows.See(row);
            replica.See(row);
            LogPassed(context.Logger, won.Partition, context.Topics.Of(won.TopicId), log.EndOffset, better.Replica.Node, better.EndOffset);
            context.Events?.Record(
                row,
                $"Broker {better.Replica.Node} became the leader, because it has more records than broker {context.Self.Node}."
            );
            _ = context.Peers.AnnounceAsync([row]);
        }
    }

    // Those that may still return with their logs. Empty if enough are running to make up for an older copy.
    private static ReplicaId[] FindOffline(LeadershipRow row, IReadOnlySet<ReplicaId> alive) =>
        row.InSync.Candidates.Count(alive.Contains) > row.InSync.LaggingMax + 1
            ? []
            : [.. row.InSync.Candidates.Where(other => alive.All(each => each.Node != other.Node))];

    private LogEnd? ChooseWithoutRest(LeadershipRow won, LogEnd own, List<LogEnd> ends)
    {
        IReadOnlySet<ReplicaId> alive = context.Nodes.Alive;
        bool isRestAway =
            context.Nodes.IsSettled
            && won.InSync.Candidates.All(other =>
                other == context.Self || !alive.Contains(other) || ends.Exists(end => end.Replica == other)
            );
        LogEnd? chosen = Succession.Choose(own, log, won.InSync, ends, isRestAway);
        if (chosen is not null && Succession.SuspectsOlderCopy([own, .. ends]) && FindOffline(won, alive).Length > 0)
        {
            _suspectsOlderCopy = true;
            return null;
        }
        return chosen;
    }

    [LoggerMessage(
        2891,
        LogLevel.Debug,
        "The replica of partition {Partition} of topic {Topic} ends at offset {EndOffset}, so node {Other} will lead, whose log ends at "
            + "{OtherEnd}."
    )]
    private static partial void LogPassed(ILogger logger, int partition, string topic, Offset endOffset, NodeId other, Offset otherEnd);
}
