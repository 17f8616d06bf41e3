using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Handles disk failures and corruption in a replicated partition. A leader whose disk rejects or has lost writes hands over leadership. A
/// follower replicates the corrupt range again, and logs what it has lost or truncates.
/// </summary>
internal sealed partial class Impairment(PartitionLog log, ReplicaContext context)
{
    /// <summary>The minimum time between handover attempts, because appends wait during each one.</summary>
    private const long OfferIntervalMs = 5_000;

    private static readonly TimeSpan HoldTime = TimeSpan.FromMilliseconds(OfferIntervalMs);

    /// <summary>Throttles logging, because a leader retries a failed push several times per second.</summary>
    private const long PushLogIntervalMs = 10_000;

    private long _offeredMs = long.MinValue;
    private long _pushLoggedMs = long.MinValue;

    // The end offset that the log had before its last reported loss. It is not reported again while the log is refilled.
    private Offset _reportedEnd = Offset.Zero;

    /// <summary>True if this leader should hand over leadership now. Not thread-safe.</summary>
    /// <param name="hasOtherCause">True if it should for a reason that the log does not know.</param>
    public bool IsMoveDue(bool hasOtherCause = false)
    {
        long nowMs = context.Clock.NowMs;
        if (
            (!hasOtherCause && !log.Health.IsDiskFailing && log.Health.DamagedFrom is null)
            || (_offeredMs != long.MinValue && nowMs - _offeredMs < OfferIntervalMs)
        )
        {
            return false;
        }
        _offeredMs = nowMs;
        return true;
    }

    /// <summary>
    /// True if the leader must reject appends for now, because its disk just failed a write and another replica can lead. Otherwise, an
    /// idempotent producer would get an out-of-order error for its next batch, restart its sequence, and resend accepted batches as
    /// undetectable duplicates.
    /// </summary>
    public bool IsHolding(InSyncSet inSync) => inSync.Members.Count > 1 && log.Health.SinceDiskFailure < HoldTime;

    /// <summary>
    /// Returns the reply that a corrupt in-sync or eligible replica sends instead of applying a push; null for other replicas. The reply
    /// reports that the log ends at the corruption, so the leader removes the replica from the in-sync set.
    /// </summary>
    public PushReply? Answer(LeadershipRow row, Push push) =>
        log.Health.DamagedFrom is { } from && row.InSync.MayLead(context.Self)
            ? new PushReply(
                PushOutcome.Accepted,
                context.Self,
                push.Epoch,
                push.Number,
                push.SentAtMs,
                Offset.None,
                from,
                Offset.None,
                LeaderEpoch.Unknown
            )
            : null;

    /// <summary>
    /// Truncates a corrupt log once a leader can resend the rest and this replica is neither in sync nor eligible. Until then, it may be
    /// the only replica with the records after the corruption.
    /// </summary>
    public async Task HealAsync(LeadershipRow row, Push push)
    {
        if (log.Health.DamagedFrom is { } from && push.Epoch >= row.LeaderEpoch && !row.InSync.MayLead(context.Self))
        {
            LogHeals(context.Logger, context.Topics.Of(row.TopicId), row.Partition, from, log.EndOffset);
            _reportedEnd = log.EndOffset;
            await log.Replication.TruncateAsync(from);
        }
    }

    /// <summary>Logs if the log ends below an offset that it is known to have reached. Not thread-safe.</summary>
    public void Expect(LeadershipRow row, Offset end)
    {
        // The leader may remember an earlier replica on this node.
        bool isNewReplica = log.EndOffset == Offset.Zero && !row.InSync.MayLead(context.Self);
        if (log.EndOffset < end && log.EndOffset >= _reportedEnd && !isNewReplica)
        {
            LogLost(context.Logger, context.Topics.Of(row.TopicId), row.Partition, log.EndOffset, _reportedEnd = end);
        }
    }

    /// <summary>Logs the truncations that a verdict requires.</summary>
    public void LogTruncations(LeadershipRow row, Push push, in PushVerdict verdict)
    {
        if (verdict.BeginAt > log.EndOffset && log.EndOffset > log.LocalStartOffset)
        {
            Log(log.LocalStartOffset, $"the leader's log starts at offset {verdict.BeginAt}");
        }
        else if (verdict.CutTo != Offset.None)
        {
            Log(
                verdict.CutTo,
                $"the leader of epoch {push.Epoch} has other records there. They were never committed, or an operator accepted their loss"
            );
        }

        void Log(Offset from, string reason) =>
            LogTruncates(context.Logger, context.Topics.Of(row.TopicId), row.Partition, from, log.EndOffset, reason);
    }

    /// <summary>Saves the records that a push replaces, if they may have been acknowledged. A mirror saves its own.</summary>
    public async Task SaveGivenUpAsync(LeadershipRow row, Push push, Offset cutTo)
    {
        if (
            cutTo != Offset.None
            && cutTo < log.EndOffset
            && log.Config.Mirror is null
            && UncleanEpochs.IsBetween(log.EpochBefore(cutTo + 1), push.Epoch)
        )
        {
            string path = await log.Follower.SaveTailAsync(cutTo, push.Epoch);
            LogSaved(context.Logger, context.Topics.Of(row.TopicId), row.Partition, cutTo, log.EndOffset, path);
        }
    }

    /// <summary>Logs a push that could not be applied, at a limited rate. Not thread-safe.</summary>
    public void PushFailed(LeadershipRow row, Exception failure)
    {
        long nowMs = context.Clock.NowMs;
        if (_pushLoggedMs == long.MinValue || nowMs - _pushLoggedMs >= PushLogIntervalMs)
        {
            _pushLoggedMs = nowMs;
            LogPushFailed(context.Logger, context.Topics.Of(row.TopicId), row.Partition, failure.Message);
        }
    }

    [LoggerMessage(
        2823,
        LogLevel.Warning,
        "Replicated records for partition {Partition} of topic {Topic} could not be written; the leader will resend them: {Reason}"
    )]
    private static partial void LogPushFailed(ILogger logger, string topic, int partition, string reason);

    [LoggerMessage(
        2827,
        LogLevel.Warning,
        "The replica of partition {Partition} of topic {Topic} is damaged at offset {From}. Truncating it there; "
            + "the leader will resend the records up to {End}."
    )]
    private static partial void LogHeals(ILogger logger, string topic, int partition, Offset from, Offset end);

    [LoggerMessage(
        2883,
        LogLevel.Warning,
        "The replica of partition {Partition} of topic {Topic} has lost offsets {From} up to {To}: this disk was restored from an older "
            + "copy or has lost writes. The leader will refill it."
    )]
    private static partial void LogLost(ILogger logger, string topic, int partition, Offset from, Offset to);

    [LoggerMessage(
        2889,
        LogLevel.Warning,
        "A recovery or an unclean election gave up offsets {From} up to {To} of partition {Partition} of topic {Topic}. "
            + "They are saved in {Path}."
    )]
    private static partial void LogSaved(ILogger logger, string topic, int partition, Offset from, Offset to, string path);

    [LoggerMessage(
        2884,
        LogLevel.Warning,
        "Truncating offsets {From} up to {To} of partition {Partition} of topic {Topic}, because {Reason}."
    )]
    private static partial void LogTruncates(ILogger logger, string topic, int partition, Offset from, Offset to, string reason);
}
