using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>Applies a leader's pushes to a follower, one at a time. <see cref="FollowerReplica"/> judges them. Thread-safe.</summary>
internal sealed class IncomingPushes(
    ReplicaState state,
    PartitionLog log,
    ReplicaRecovery recovery,
    Impairment impairment,
    ReplicaContext context
)
{
    /// <summary>Applies a push. Returns null on failure, and the leader retries.</summary>
    public async Task<PushReply?> FollowAsync(Push push, RecordData data)
    {
        if (log.Stalls.IsStalled)
        {
            return null;
        }
        await state.Turn.WaitAsync();
        try
        {
            await recovery.RecoverAsync();
            await (state.IsLeading || state.IsRemoved ? Task.CompletedTask : impairment.HealAsync(state.Row, push));
            context.Metrics.Received(data.Bytes.Length);
            return await CarryOutAsync(push, data);
        }
        catch (ObjectDisposedException) when (state.IsRemoved)
        {
            return null;
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or ObjectDisposedException)
        {
            impairment.PushFailed(state.Row, failure);
            using (state.Gate.Enter())
            {
                return log.Health.IsDiskFailing ? state.Follower?.AnswerRefused(push) : null;
            }
        }
        finally
        {
            state.Turn.Release();
        }
    }

    private async Task<PushReply?> CarryOutAsync(Push push, RecordData data)
    {
        // Read before the verdict, so that it shows every later loss of records.
        Offset end = log.EndOffset;
        PushVerdict verdict;
        using (state.Gate.Enter())
        {
            if (state.IsRemoved)
            {
                return null;
            }
            if (state.Leader is { } leader)
            {
                if (push.Epoch <= leader.Epoch)
                {
                    return new PushReply(
                        PushOutcome.Fenced,
                        context.Self,
                        leader.Epoch,
                        push.Number,
                        push.SentAtMs,
                        Offset.None,
                        log.EndOffset,
                        Offset.None,
                        LeaderEpoch.Unknown
                    );
                }
                state.StepDown(push.Epoch);
            }
            impairment.Expect(state.Row, Offset.Max(push.ExpectedOffset, state.Follower!.Committed.Offset));
            verdict = state.Follower.Judge(push, context.Clock.NowMs);
            Invariant.Holds(verdict.Outcome == PushOutcome.Fenced || push.Epoch >= state.Row.LeaderEpoch);
            if (verdict.Outcome != PushOutcome.Fenced && impairment.Answer(state.Row, push) is { } answer)
            {
                return answer;
            }
            bool hasRecords = verdict.Outcome == PushOutcome.Accepted && verdict.SkippedCount < push.Batches.Count;
            if (hasRecords && state.IsFull && log.Space.Level >= DiskLevel.Scarce && !FollowedPush.HasOnlyMarkers(data.Bytes.Span))
            {
                return state.Follower.AnswerRefused(push);
            }
        }
        if (
            verdict.Outcome == PushOutcome.Accepted
            && (verdict.BeginAt != Offset.None || verdict.CutTo != Offset.None || verdict.SkippedCount < push.Batches.Count)
        )
        {
            await impairment.SaveGivenUpAsync(state.Row, push, verdict.CutTo);
            impairment.LogTruncations(state.Row, push, verdict);
            await log.Follower.FollowAsync(
                FollowedPush.ChangeOf(push, verdict, data.Bytes, state.Options.CountsFlushed) with
                {
                    PlannedFor = end,
                }
            );
        }
        PushReply reply;
        Offset deletedTo;
        using (state.Gate.Enter())
        {
            if (state.IsRemoved)
            {
                return null;
            }
            reply = state.Follower!.Answer(push, verdict);
            deletedTo = Offset.Min(push.StartOffset, state.Follower.HighWatermark);
            if (reply.Outcome == PushOutcome.Accepted)
            {
                log.Tier.TieredEnd = Offset.Max(Offset.Zero, Offset.Min(push.TieredEnd, state.Follower.HighWatermark));
            }
            state.Settle();
        }
        if (reply.Outcome == PushOutcome.Accepted && deletedTo > log.StartOffset)
        {
            await log.Maintenance.RaiseStartOffsetAsync(deletedTo);
        }
        return reply;
    }
}
