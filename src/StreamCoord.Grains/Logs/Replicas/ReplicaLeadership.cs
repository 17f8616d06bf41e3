using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Log.Tiering;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Takes over a partition's leadership and hands it over: decides when a claim is due, and runs the steps from the claim to the new epoch.
/// Thread-safe.
/// </summary>
internal sealed class ReplicaLeadership(
    ReplicaState state,
    PartitionLog log,
    ReplicaRecovery recovery,
    LeadershipClaims claims,
    OnlyCopy onlyCopy,
    Impairment impairment,
    DoubtedTransactions doubts,
    ReplicaContext context
)
{
    // Detects that the next in line does not take over. Guarded by the replica's lock.
    private LeaderWatch _leaderWatch;

    /// <summary>True while it follows a leader that has been silent for longer than a lease.</summary>
    public bool HasSilentLeader =>
        !state.IsLeading && state.Row is { LeaderNode: not null } row && row.InSync.Contains(context.Self) && MayBegin();

    /// <summary>True if a handover has ended, but no replica could claim the next epoch. Until one does, nothing can be read.</summary>
    public bool HasFailedHandOver => state.Candidacy == Candidacy.Standing && state.Leader is { IsResigned: true };

    /// <inheritdoc cref="FollowerReplica.IsAppointed"/>
    public bool IsAppointed => state.Decide(static (_, follower) => follower?.IsAppointed == true);

    /// <inheritdoc cref="FollowerReplica.IsContesting"/>
    public bool IsContesting => state.Decide(static (_, follower) => follower?.IsContesting == true);

    /// <summary>True if this replica should claim leadership now.</summary>
    public bool IsTakeOverDue()
    {
        LeadershipRow row = state.Row;
        if (state.IsLeading || log.Stalls.IsStalled || state.Turn.CurrentCount == 0 || !row.InSync.MayLead(context.Self))
        {
            return false;
        }
        ReleaseIfAbandoned(row);
        bool isBegun = state.Follower is { IsTakingOver: true } or { IsReleased: true };
        bool isDue =
            isBegun
            || (
                !context.AwaitsLeader(row)
                && TakeOver.IsDue(context.Self, row.LeaderNode, row.InSync, row.Replicas, context.Nodes.Alive)
                && MayBegin()
            );
        return isDue && claims.FindAwaited(row).Count == 0;
    }

    /// <summary>Returns the offline nodes that keep this replica from taking over, because it needs one of them to compare logs.</summary>
    public IReadOnlyList<NodeId> FindAwaited() =>
        state.Row is var row
        && !state.IsLeading
        && TakeOver.IsDue(context.Self, row.LeaderNode, row.InSync, row.Replicas, context.Nodes.Alive)
            ? claims.FindAwaited(row)
            : [];

    /// <summary>Recovers the log and describes its end.</summary>
    public async Task<ReplicaEnd> FindEndAsync()
    {
        await recovery.RecoverAsync();
        // Read before the log, so that the log has everything that was acknowledged in older epochs.
        (LeaderEpoch? known, int leaseLeftMs) = state.Decide(
            (leader, follower) => (leader?.Epoch ?? follower?.Epoch, follower?.LeaseLeftMs(context.Clock.NowMs) ?? 0)
        );
        bool isVerified = state.IsVerified;
        // Where a majority commits, the records after a corruption may be on no other running replica.
        Offset end = state.Row.InSync.LaggingMax > 0 ? log.EndOffset : log.Health.DamagedFrom ?? log.EndOffset;
        return new ReplicaEnd(log.EpochBefore(end), end)
        {
            CommittedOffset = state.Committed.LimitTo(end).Offset,
            KnownEpoch = known ?? LeaderEpoch.Unknown,
            IsWaiting = FindAwaited().Count > 0,
            IsContesting = IsContesting,
            IsVerified = isVerified,
            IsImpaired = log.Health.IsDiskFailing || log.Health.DamagedFrom is not null,
            LeaseLeftMs = leaseLeftMs,
        };
    }

    /// <summary>
    /// Ensures that this replica is the leader. Claims a new epoch if it is a follower, the log needs one, or <paramref name="isNewTerm"/>
    /// is set. On completion, the epoch is stored in the table and the log accepts appends. A new epoch exceeds <paramref name="above"/>.
    /// </summary>
    /// <returns>
    /// The leader epoch and the log end offset, which for a new epoch is its start offset. Each request for a new term gets a distinct
    /// epoch.
    /// </returns>
    /// <exception cref="LeadershipRefusedException">Another replica is or may be the leader, or this replica is not in sync.</exception>
    public async Task<(LeaderEpoch Epoch, Offset EndOffset)> LeadAsync(bool isNewTerm, LeaderEpoch? above = null)
    {
        if (log.Stalls.IsStalled && state.HasSuccessor())
        {
            throw new LeadershipRefusedException(
                $"The disk of node {context.Self} has stalled, so another replica will take over partition {state.Row.Partition}. "
                    + $"Refresh metadata and retry."
            );
        }
        await state.Turn.WaitAsync();
        try
        {
            ObjectDisposedException.ThrowIf(state.IsRemoved, typeof(PartitionReplica));
            if (state.IsLeading && impairment.IsHolding(state.InSync))
            {
                throw new LeadershipRefusedException(
                    $"The disk of node {context.Self} is rejecting writes, "
                        + $"so another replica will take over partition {state.Row.Partition}. Refresh metadata and retry."
                );
            }
            if (isNewTerm || !state.IsLeading || log.NeedsEpoch)
            {
                // An append during a handover must not claim the next epoch, or the successor would have to wait for a lease to expire.
                LeaderEpoch written =
                    state.Candidacy == Candidacy.Withdrawn
                        ? throw new LeadershipRefusedException(
                            $"The leadership of partition {state.Row.Partition} is being handed over. Refresh metadata and retry."
                        )
                        : await recovery.RecoverAsync();
                // Read before the claim, which ends that term.
                LeaderReplica? previous = state.Leader;
                LeaderEpoch floor = onlyCopy.GiveUpLost(state.Row, written, allowsHole: !state.IsInternal && state.Row.HasOneCopy);
                LeadershipRow won = await claims.ClaimAsync(LeaderEpoch.Max(floor, above ?? floor), isNewTerm);
                // In these two cases, no other replica has shown that this log has all that was uploaded.
                if (
                    !state.IsInternal
                    && (UncleanEpochs.IsBetween(written, won.LeaderEpoch) || (won.HasOneCopy && previous is null && log.Config.IsTiered))
                )
                {
                    await TierWriter.CatchUpAsync(log, won.LeaderEpoch);
                }
                await onlyCopy.BeginEpochAsync(won);
                await doubts.LoadAsync(log, won.LeaderEpoch);
                Offset end = log.EndOffset;
                state.BeginEpoch(won, previous);
                return (won.LeaderEpoch, end);
            }
            return (log.Epoch, log.EndOffset);
        }
        catch (ObjectDisposedException) when (state.IsRemoved)
        {
            throw new LeadershipRefusedException(
                $"Partition {state.Row.Partition} was deleted or moved off node {context.Self}. Refresh metadata and retry."
            );
        }
        finally
        {
            state.Turn.Release();
        }
    }

    /// <summary>
    /// Removes committed records from an offset on. The leader continues in one of the <see cref="UncleanEpochs"/>, so that followers let
    /// it replace their records too.
    /// </summary>
    /// <exception cref="LeadershipRefusedException">This replica no longer leads in <paramref name="epoch"/>.</exception>
    public async Task TruncateAsync(Offset end, LeaderEpoch epoch)
    {
        await state.Turn.WaitAsync();
        try
        {
            if (state.Leader is not { } previous || log.Epoch != epoch)
            {
                throw new LeadershipRefusedException(state.NotLeading().Message);
            }
            LeadershipRow won = await claims.ClaimAsync(UncleanEpochs.LastOf(epoch), isNewTerm: true);
            log.Tier.TieredEnd = Offset.Zero;
            await log.Replication.TruncateAsync(end);
            // The old limit would count the next records as committed before any follower has them.
            log.Replication.CommitLimit = log.HighWatermark;
            await log.Replication.BeginEpochAsync(won.LeaderEpoch);
            state.BeginEpoch(won, previous);
        }
        finally
        {
            state.Turn.Release();
        }
    }

    /// <summary>
    /// Stops serving so that another replica can take over immediately. Returns a fully caught-up successor, which the caller must notify,
    /// or null if there is none. If the wait times out, uncommitted appends fail.
    /// </summary>
    /// <param name="patience">How long to wait for a successor.</param>
    /// <param name="wanted">The required successor; null for any.</param>
    public async Task<(NodeId Successor, LeaderEpoch Epoch)?> ResignAsync(TimeSpan patience, NodeId? wanted = null)
    {
        LeaderReplica? leader = state.Leader;
        if (state.IsAlone || leader is null || leader.InSync.Members.Count < 2)
        {
            return null;
        }
        state.Withdraw();
        log.Replication.EndEpoch(
            ErrorCode.NotLeaderOrFollower,
            $"The leadership of partition {state.Row.Partition} is being handed over. Refresh metadata and retry."
        );
        return await new Resignation(state, log, leader, context).RunAsync(patience, wanted);
    }

    /// <summary>
    /// Ends a handover on a silo that keeps running. The replica follows its successor or, if there is none, leads in a new epoch.
    /// </summary>
    /// <exception cref="LeadershipRefusedException">Another replica is or may be the leader.</exception>
    public async Task ResumeAsync()
    {
        state.Stand();
        if (state.Leader is { } leader && state.Row.LeaderEpoch == leader.Epoch)
        {
            await LeadAsync(isNewTerm: true);
        }
    }

    /// <summary>Records that an epoch's leader has resigned, so this replica can take over without waiting for the lease.</summary>
    public void Released(LeaderEpoch epoch)
    {
        using (state.Gate.Enter())
        {
            state.Follower?.Appointed(epoch);
        }
        state.Wake();
    }

    /// <summary>Stops leading without a successor, until <see cref="ResumeAsync"/>. Test servers use it to inject a lost leader.</summary>
    public async Task SuspendAsync()
    {
        await state.Turn.WaitAsync();
        try
        {
            using (state.Gate.Enter())
            {
                state.Withdraw();
                if (state.Leader is not null)
                {
                    state.StepDown(state.Row.LeaderEpoch);
                    state.Wake();
                }
            }
        }
        finally
        {
            state.Turn.Release();
        }
    }

    private void ReleaseIfAbandoned(LeadershipRow row)
    {
        using (state.Gate.Enter())
        {
            long nowMs = context.Clock.NowMs;
            if (
                _leaderWatch.IsOverdue(
                    row.LeaderEpoch,
                    row.InSync.Contains(context.Self) && state.Follower?.MayTakeOver(nowMs) == true,
                    nowMs
                )
            )
            {
                state.Follower!.Released(row.LeaderEpoch);
            }
        }
    }

    private bool MayBegin()
    {
        using (state.Gate.Enter())
        {
            return state.Follower?.MayTakeOver(context.Clock.NowMs) == true;
        }
    }
}
