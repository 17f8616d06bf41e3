using StreamCoord.Grains.Leadership;
using StreamCoord.Log;

namespace StreamCoord.Grains.Replicas;

/// <summary>A replica's periodic work, and the decision that it needs none. Only the loop of <see cref="ReplicaTicks"/> calls it.</summary>
internal sealed class ReplicaTicker(ReplicaState state, PartitionLog log, LeaderPushes pushes, TickSlot slot, ReplicaContext context)
{
    // True while a row update is in flight, which allows only one. Set under the replica's lock; cleared by that update without locking.
    private bool _isChanging;

    /// <summary>Runs a leader's periodic work: heartbeats, commit timeouts and in-sync changes.</summary>
    public void Tick()
    {
        if (state.IsAlone || !state.IsLeading)
        {
            return;
        }
        Func<Task<LeadershipRow?>>? change;
        using (state.Gate.Enter())
        {
            if (state.Leader is not { } leader)
            {
                return;
            }
            if (log.Stalls.IsStalled && state.HasSuccessor())
            {
                // An orderly handover would need the disk. The successor waits for the lease instead, as after a crash.
                state.StepDown(state.Row.LeaderEpoch);
                return;
            }
            context.MarkUnreachable(leader);
            if (state.IsCommitOverdue(leader))
            {
                log.Replication.RefuseUncommitted(
                    ErrorCode.RequestTimedOut,
                    $"Timed out waiting for the in-sync replicas of partition {state.Row.Partition}. The records may still be committed."
                );
            }
            // A leader with a stalled disk may be the reason why its followers lag.
            change =
                _isChanging || log.Stalls.IsStalled
                    ? null
                    : context.Changes.FindDue(state.Row, state.Options.InSyncMax, leader, context.Clock.NowMs);
            _isChanging |= change is not null;
        }
        pushes.ContinueAll();
        if (change is not null)
        {
            log.Reads.RaiseSignal();
            _ = ChangeAsync(change);
        }
    }

    /// <summary>Schedules the next tick, unless the replica is idle.</summary>
    public void EndTick()
    {
        slot.Skip();
        using (state.Gate.Enter())
        {
            bool isDamaged = log.Health.DamagedFrom is not null;
            if (isDamaged || state.Follower is { HasLostRecords: true })
            {
                // The reply to the next heartbeat reports it.
                state.Follower?.EndSharedLease();
            }
            bool isIdle = state.Leader is { } leader
                ? !_isChanging
                    && !leader.IsResigned
                    && !state.Row.Assignment.IsMoving
                    && !state.IsFull
                    && context.Rows.Roles.IsToLead(state.Row, context.Self.Node)
                    && leader.IsIdle(context.Clock.NowMs, context.IsOffline)
                : state.Follower is { IsIdle: true };
            if (!isIdle || isDamaged || log.Health.IsDiskFailing || log.Stalls.IsStalled || state.IsRemoved)
            {
                state.Wake();
            }
        }
    }

    private async Task ChangeAsync(Func<Task<LeadershipRow?>> change)
    {
        long sentMs = context.Clock.NowMs;
        if (await change() is { } row)
        {
            context.Rows.See(row);
            state.See(row);
            state.TableConfirms(row, sentMs);
            await context.Peers.AnnounceAsync([row]);
        }
        _isChanging = false;
    }
}
