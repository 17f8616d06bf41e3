using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// A partition's only replica has no other log to compare with. Its stored high watermark shows whether its newest records have vanished
/// (ADR 0062). Any thread may read; the members that change the log require the replica's turn.
/// </summary>
internal sealed partial class OnlyCopy(PartitionLog log, CommitMark stored, ReplicaContext context)
{
    // Until then, the stored mark is the only evidence of a loss, and must be saved again as it is.
    private volatile bool _hasLed;

    // The stored mark, if the log must continue there. It is kept here, because a mark does not count in the next history.
    private Offset _skipsTo = Offset.Zero;

    /// <summary>Returns how far the log is committed and flushed.</summary>
    public CommitMark ReadMark()
    {
        while (_hasLed)
        {
            // A truncation begins a new epoch, which must not be paired with an earlier offset.
            LeaderEpoch epoch = log.LastEpoch;
            Offset offset = Offset.Min(log.HighWatermark, log.FlushedOffset);
            if (epoch == log.LastEpoch)
            {
                return new(offset, epoch);
            }
        }
        return stored;
    }

    /// <summary>
    /// Gives up the lost records as an unclean election would, because the mark lags and later offsets may have been read too. Returns the
    /// epoch that the next one must exceed. A mirror copies the records again instead.
    /// </summary>
    /// <param name="row">The row before the claim.</param>
    /// <param name="written">The log's last epoch.</param>
    /// <param name="allowsHole">False if the log cannot be loaded across a hole, or a new replica must copy it.</param>
    public LeaderEpoch GiveUpLost(LeadershipRow row, LeaderEpoch written, bool allowsHole)
    {
        if (!HasLostRecords(row) || (allowsHole && log.Config.Mirror is not null))
        {
            return written;
        }
        if (allowsHole)
        {
            _skipsTo = stored.Offset;
        }
        else
        {
            LogGivenUp(context.Logger, context.Topics.Of(row.TopicId), row.Partition, log.EndOffset, stored.Offset);
            log.Health.NoteLost();
        }
        return UncleanEpochs.LastOf(LeaderEpoch.Max(row.LeaderEpoch, written));
    }

    /// <summary>Begins the log's epoch, after the offsets that it is known to have lost.</summary>
    public async Task BeginEpochAsync(LeadershipRow won)
    {
        if (!_hasLed && _skipsTo > log.EndOffset)
        {
            await log.Replication.SkipLostAsync(_skipsTo);
        }
        await log.Replication.BeginEpochAsync(won.LeaderEpoch);
        _hasLed = true;
    }

    /// <summary>True if the recovered log ends too early, and no epoch has dealt with that yet.</summary>
    public bool HasLostRecords(LeadershipRow row) => !_hasLed && IsAlone(row) && stored.In(row.LeaderEpoch).Offset > log.EndOffset;

    // Replicas that a move is adding have nothing to compare with yet.
    private bool IsAlone(LeadershipRow row) =>
        row is { Assignment.Origin.Count: 1, InSync: { Members: [var only], Eligible.Count: 0 } } && only == context.Self;

    [LoggerMessage(
        2893,
        LogLevel.Error,
        "Offsets {From} up to {To} of partition {Partition} of topic {Topic} are missing from its files, and it has no other replica. "
            + "It continues without them, as after an unclean election. Check the disk. To get them back, restore a backup."
    )]
    private static partial void LogGivenUp(ILogger logger, string topic, int partition, Offset from, Offset to);
}
