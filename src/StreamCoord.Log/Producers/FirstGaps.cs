using StreamCoord.Log.Epochs;
using StreamCoord.Records;

namespace StreamCoord.Log.Producers;

/// <summary>
/// When a leader fails, librdkafka can send its next batch to the new leader before it has queued the unanswered ones again. After a
/// sequence error it would send those under a new epoch, and double the stored ones. After a success it would report them as delivered. So
/// a new leader has such a producer retry once, which restores the order. Not thread-safe; owned by the log writer.
/// </summary>
internal sealed class FirstGaps
{
    private const int ProducersMax = 1_000;

    // The producers that were told to retry in _epoch. Forgetting one only costs it another retry.
    private HashSet<long>? _told;
    private LeaderEpoch _epoch;

    /// <summary>Returns true, once, for a batch that may have overtaken those which its producer sent to an earlier leader.</summary>
    /// <param name="batch">A batch of an idempotent producer.</param>
    /// <param name="known">Its producer's state, or null.</param>
    /// <param name="error">What the check of its sequence number has found.</param>
    /// <param name="epoch">The leader's epoch.</param>
    /// <param name="epochs">The epochs in the log.</param>
    public bool MustRetry(in BatchHeader batch, ProducerEntry? known, ErrorCode error, LeaderEpoch epoch, LeaderEpochHistory epochs)
    {
        bool skipsBatches = known is null ? batch.BaseSequence > 0 : error == ErrorCode.OutOfOrderSequenceNumber;
        if (!skipsBatches || epoch.Value == 0 || (known is { Batches: [.., var last] } && epochs.EpochOf(last.LastOffset) == epoch))
        {
            return false;
        }
        if (_told is null || _epoch != epoch || _told.Count == ProducersMax)
        {
            (_told, _epoch) = ([], epoch);
        }
        return _told.Add(batch.ProducerId);
    }
}
