using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Runs the <see cref="LogComparison"/> for a replica that is about to lead, but has not followed a leader since it restarted (ADR 0031).
/// Thread-safe.
/// </summary>
internal sealed partial class LogCheck(PartitionReplica replica, IReplicaLog log, ReplicaContext context)
{
    /// <summary>How long slower replicas may take to respond after the first witness has.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    // Set once the log turns out to contain none of the FinalLogs.
    private volatile bool _lacksFinalLogs;

    /// <summary>Returns the offline nodes that the replica must wait for before it may lead. Empty if it need not wait.</summary>
    public IReadOnlyList<NodeId> FindAwaited(LeadershipRow row)
    {
        if (row.HasOneCopy || replica.IsVerified)
        {
            return [];
        }
        IReadOnlySet<ReplicaId> alive = context.Nodes.Alive;
        ReplicaId[] witnesses = [.. LogComparison.FindWitnesses(context.Self, row.InSync, alive)];
        if (witnesses.Length > 0)
        {
            return witnesses.Any(alive.Contains) || FindFinalLogs(row).Any() ? [] : [.. witnesses.Select(witness => witness.Node)];
        }
        // Replicas that are out of sync can still prove that this log is too short. Waiting for them is free until clients can be served.
        return context.IsStarting(row) ? [.. row.Replicas.Where(context.IsOffline)] : [];
    }

    /// <summary>Asks the other replicas for their logs. Returns null if this one may lead.</summary>
    /// <param name="won">The row with the epoch that this replica has claimed.</param>
    /// <exception cref="LeadershipRefusedException">No witness responded.</exception>
    public async Task<Withdrawal?> CompareAsync(LeadershipRow won)
    {
        if (won.HasOneCopy || replica.IsVerified)
        {
            return null;
        }
        IReadOnlySet<ReplicaId> alive = context.Nodes.Alive;
        List<LogEnd> ends = [];
        await new EndQuery(context, won, Patience).RunAsync(
            alive.Where(other => other != context.Self && (context.Rows.Roles.IsToLead(won, other.Node) || won.InSync.MayLead(other))),
            (other, end) =>
            {
                ends.Add(end.Of(other));
                return FindNeed();
            },
            FindNeed()
        );
        if (LacksWitness() && !FindFinalLogs(won).Any(final => LogComparison.Contains(log, final)))
        {
            _lacksFinalLogs = true;
            await Task.Delay(RetryDelay, context.Clock.Time);
            throw new LeadershipRefusedException(
                $"Node {context.Self} has restarted, and must compare its log of partition {won.Partition} with another in-sync replica "
                    + $"before it leads. None has responded yet. Refresh metadata and retry."
            );
        }
        return LogComparison.Decide(context.Self, log, won.LeaderEpoch, won.InSync, ends);

        EndQuery.Need FindNeed() => LacksWitness() ? EndQuery.Need.More : EndQuery.Need.Helpful;

        bool LacksWitness() =>
            LogComparison.LacksWitness(context.Self, won.InSync, alive, other => ends.Exists(end => end.Replica == other));
    }

    /// <summary>Gives up a claimed epoch and leaves the in-sync set, so that a better replica takes over.</summary>
    public async Task WithdrawAsync(LeadershipRow won, Withdrawal withdrawal)
    {
        (LogEnd better, InSyncChange change) = withdrawal;
        if (await context.Changes.ChangeAsync(won, change) is not { } row)
        {
            return;
        }
        context.Rows.See(row);
        replica.See(row);
        if (!row.InSync.Contains(context.Self))
        {
            ReportShorter(better);
            await context.Peers.AnnounceAsync([row]);
        }
    }

    /// <summary>Logs that the replica lacks records which it should have had before its restart.</summary>
    public void ReportShorter(LogEnd better)
    {
        string topic = context.Topics.Of(replica.TopicId);
        LogLevel level = better.CommittedOffset > log.EndOffset ? LogLevel.Warning : LogLevel.Information;
        LogWithdrawn(context.Logger, level, replica.Partition, topic, log.EndOffset, better.Replica.Node, better.EndOffset);
    }

    private IEnumerable<LogEnd> FindFinalLogs(LeadershipRow row) =>
        _lacksFinalLogs ? [] : context.FinalLogs.Of(row.TopicId, row.Partition).Where(final => row.InSync.MayLead(final.Replica));

    [LoggerMessage(
        EventId = 2881,
        Message = "The replica of partition {Partition} of topic {Topic} ends at offset {EndOffset}, and that of node {Other} at "
            + "{OtherEnd}. Another replica will lead and refill this one. A crash can cause a small difference; otherwise this disk was "
            + "restored from an older copy or has lost writes."
    )]
    private static partial void LogWithdrawn(
        ILogger logger,
        LogLevel level,
        int partition,
        string topic,
        Offset endOffset,
        NodeId other,
        Offset otherEnd
    );
}
