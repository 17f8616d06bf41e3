using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>Claims leader epochs for one replica in the leadership table. For one caller at a time.</summary>
/// <param name="replica">The replica.</param>
/// <param name="unused">The epochs that this process has claimed but not used.</param>
/// <param name="log">The replica's log.</param>
/// <param name="context">The silo's shared replication services.</param>
internal sealed partial class LeadershipClaims(PartitionReplica replica, UnusedEpochs unused, IReplicaLog log, ReplicaContext context)
{
    private readonly LogCheck _check = new(replica, log, context);
    private readonly SuccessionCheck _succession = new(replica, log, context);

    // An epoch that was won, but whose log comparison has not finished. The next attempt continues with it.
    private LeaderEpoch? _unchecked;

    // The row's epoch when this process first saw it.
    private readonly LeaderEpoch _firstEpoch = replica.Row.LeaderEpoch;

    // Whether the replica was the leader before this process started.
    private readonly bool _wasLeader = replica.Row.LeaderNode == context.Self.Node;

    /// <summary>Returns the offline nodes that the replica must wait for before it may lead. Thread-safe.</summary>
    public IReadOnlyList<NodeId> FindAwaited(LeadershipRow row) =>
        row.InSync.LaggingMax > 0 ? _succession.FindAwaited(row) : _check.FindAwaited(row);

    /// <summary>
    /// Claims the next epoch, and waits until the previous leader's lease has expired. If the log may lack committed records, also compares
    /// it with those of the other replicas.
    /// </summary>
    /// <param name="written">The newest epoch in the replica's log.</param>
    /// <param name="isNewTerm">Whether the epoch is for a coordinator term, which cannot use epoch 0.</param>
    /// <returns>The row, with the new epoch.</returns>
    /// <exception cref="LeadershipRefusedException">Another replica leads, or this one may not.</exception>
    public async Task<LeadershipRow> ClaimAsync(LeaderEpoch written, bool isNewTerm)
    {
        if (!replica.IsInternal)
        {
            await unused.ClaimFirstAsync(replica.Row);
        }
        if (TakeUnused(written, isNewTerm) is { } claimed)
        {
            return claimed;
        }
        (LeadershipRow won, bool isHeir) =
            replica.Row is var row && row.LeaderEpoch == _unchecked ? (row, false) : await WinAsync(written, isNewTerm);
        _unchecked = won.LeaderEpoch;
        Func<Task>? yield = await CompareAsync(won, isHeir);
        // A change of the row with an unknown outcome may still take effect, so a replica that yields never uses its epoch.
        _unchecked = null;
        if (yield is null)
        {
            return won;
        }
        await yield();
        throw new LeadershipRefusedException(
            $"Node {context.Self} lacks records of partition {won.Partition}, so another replica will lead. Refresh metadata and retry."
        );
    }

    // Returns how to give the leadership to a replica with more records, or null if this one may lead.
    private async Task<Func<Task>?> CompareAsync(LeadershipRow won, bool isHeir)
    {
        if (won.InSync.LaggingMax == 0)
        {
            return await _check.CompareAsync(won) is { } withdrawal ? () => _check.WithdrawAsync(won, withdrawal) : null;
        }
        LogEnd? better = isHeir && replica.IsVerified ? null : await _succession.FindBetterAsync(won);
        // A follower may lag, but a leader has had every committed record.
        if (better is not null && _wasLeader && !replica.IsVerified)
        {
            _check.ReportShorter(better);
        }
        return better is null ? null : () => _succession.PassAsync(won, better);
    }

    // IsHeir is true if the replica had all records of the epoch that it has replaced, and that epoch's lease is over.
    private async Task<(LeadershipRow Row, bool IsHeir)> WinAsync(LeaderEpoch written, bool isNewTerm)
    {
        while (true)
        {
            LeadershipRow row = replica.Row;
            InSyncSet? eligible = CheckMayLead(row);
            if (!replica.IsLeading && FindAwaited(row) is [_, ..] awaited)
            {
                throw new LeadershipRefusedException(
                    $"Node {context.Self} must compare its log of partition {row.Partition} with that of node "
                        + $"{string.Join(" or ", awaited)} before it leads. Retry, and start that node if it is down."
                );
            }
            bool isLeader = replica.Decide((leader, _) => leader?.Epoch == row.LeaderEpoch);
            bool isHeir =
                isLeader || replica.Decide((_, follower) => follower is { IsAppointed: true } && follower.Epoch == row.LeaderEpoch);
            LeaderEpoch next = replica.Decide((leader, follower) => NextEpoch(row, leader, follower, written, isNewTerm));
            LeadershipRow? found = await context.Claims.ClaimAsync(
                new Claim(row.TopicId, row.Partition, row.LeaderEpoch, next) { Eligible = eligible }
            );
            if (found is null)
            {
                throw new LeadershipRefusedException(
                    $"Partition {row.Partition} of the topic with id {row.TopicId} is not in the leadership table: "
                        + $"the topic was deleted, or is not created yet."
                );
            }
            bool isNews = context.Rows.See(found);
            replica.See(found);
            if (found.LeaderEpoch == next && found.LeaderNode == context.Self.Node)
            {
                if (row.LeaderNode is { } former && former != context.Self.Node)
                {
                    string reason = context.Nodes.Find(former) is null ? "is offline" : "gave up the leadership";
                    context.Events?.Record(found, $"Broker {context.Self.Node} became the leader, because broker {former} {reason}.");
                }
                if (isNews)
                {
                    _ = context.Peers.AnnounceAsync([found]);
                }
                // A leader that succeeds itself already waited before its first epoch, and serves no reads in the old one.
                await (isLeader ? Task.CompletedTask : AwaitTableLeaseAsync(found, isElected: eligible is not null));
                return (found, isHeir);
            }
            LogLostClaim(context.Logger, row.Partition, row.TopicId, row.LeaderEpoch);
            EndTakeOver(found.LeaderEpoch);
        }
    }

    private LeadershipRow? TakeUnused(LeaderEpoch written, bool isNewTerm)
    {
        LeaderEpoch claimed = unused.Take(replica.TopicId, replica.Partition);
        return claimed > written && replica.Row.LeaderEpoch == claimed && !(isNewTerm && claimed.Value == 0) ? replica.Row : null;
    }

    // Returns the in-sync set if this replica claims as an eligible replica, or null if it is in sync.
    private InSyncSet? CheckMayLead(LeadershipRow row)
    {
        if (row.InSync.Contains(context.Self))
        {
            return null;
        }
        if (row.InSync.Eligible.Contains(context.Self) && !row.InSync.Members.Any(context.Nodes.Alive.Contains))
        {
            return row.InSync;
        }
        // An earlier claim with an unknown outcome may still reach the table, but is granted only if the row is unchanged. So it is safe to
        // end the takeover, which would otherwise keep rejecting pushes.
        EndTakeOver(row.LeaderEpoch);
        throw new LeadershipRefusedException(
            $"Node {context.Self} cannot lead partition {row.Partition} of topic {context.Topics.Of(row.TopicId)}: "
                + $"its in-sync set is {string.Join(',', row.InSync.Members)}."
        );
    }

    private void EndTakeOver(LeaderEpoch tableEpoch) =>
        replica.Decide(
            (_, follower) =>
            {
                follower?.EndTakeOver(tableEpoch);
                return true;
            }
        );

    private LeaderEpoch NextEpoch(LeadershipRow row, LeaderReplica? leader, FollowerReplica? follower, LeaderEpoch written, bool isNewTerm)
    {
        LeaderEpoch next;
        if (leader is not null)
        {
            replica.Log.Replication.EndEpoch(ErrorCode.NotLeaderOrFollower, $"Partition {row.Partition} begins a new leader epoch. Retry.");
            next = LeaderEpoch.Max(LeaderEpoch.Max(row.LeaderEpoch, written), leader.Epoch).Next();
        }
        else
        {
            if (IsLedByAnother(row, follower!) || !follower!.TryBeginTakeOver(context.Clock.NowMs))
            {
                throw new LeadershipRefusedException(replica.NotLeading().Message);
            }
            // The log may have contained a corrupt epoch, since truncated, that is higher than any in the table.
            next = LeaderEpoch.Max(follower.NextEpoch(row.LeaderEpoch), written.Next());
        }
        if (context.MayHaveForked() && !row.HasOneCopy)
        {
            next = LeaderEpoch.Max(next, new LeaderEpoch(_firstEpoch.Value + Recovery.Histories.SkippedEpochs));
        }
        // Coordinators use the epoch as the upper half of their ids, so it must be above zero.
        return isNewTerm && next.Value == 0 ? next.Next() : UncleanEpochs.Avoid(next);
    }

    private bool IsLedByAnother(LeadershipRow row, FollowerReplica follower) =>
        row.LeaderNode is { } node
        && node != context.Self.Node
        && (TakeOver.IsLed(node, row.InSync, context.Nodes.Alive) || context.AwaitsLeader(row))
        && !follower.IsReleased;

    // An eligible replica grants no lease. The previous leader's lease comes from the table confirming its epoch, and lasts at most one
    // lease period after this claim.
    private async Task AwaitTableLeaseAsync(LeadershipRow row, bool isElected)
    {
        if (isElected)
        {
            LogElected(context.Logger, context.Self.Node, row.Partition, context.Topics.Of(row.TopicId), row.LeaderEpoch);
        }
        if (row.InSync.Eligible.Count > 0)
        {
            ReplicationOptions options = ReplicationRules.Make(replica.Settings, row, context.Rows.Roles, replica.IsInternal);
            await Task.Delay(TimeSpan.FromMilliseconds(options.LeaseMs + options.ClockDriftMs), context.Clock.Time);
        }
    }

    [LoggerMessage(
        2824,
        LogLevel.Debug,
        "Partition {Partition} of topic {TopicId} was claimed by another silo while it had epoch {Epoch}."
    )]
    private static partial void LogLostClaim(ILogger logger, int partition, TopicId topicId, LeaderEpoch epoch);

    [LoggerMessage(
        2828,
        LogLevel.Warning,
        "Node {Node} was elected leader of partition {Partition} of topic {Topic} in epoch {Epoch} as an eligible replica: "
            + "no in-sync replica is alive. It has every record that was acknowledged with acks=all."
    )]
    private static partial void LogElected(ILogger logger, NodeId node, int partition, string topic, LeaderEpoch epoch);
}
