using StreamCoord.Log;
using StreamCoord.Log.Epochs;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// The transactions that are open where a leader's log has lost its end. Their markers may be among the lost records, and the producer's
/// next marker would then decide them a second time (ADR 0064). One per replica; thread-safe.
/// </summary>
internal sealed class DoubtedTransactions
{
    // Guards _open and the state of its entries.
    private readonly Lock _gate = new();
    private readonly Dictionary<long, Doubt> _open = [];

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _open.Count == 0;
            }
        }
    }

    /// <summary>True while the producer must not add records, which would share the outcome of the earlier ones.</summary>
    public bool Contains(long producerId)
    {
        lock (_gate)
        {
            return _open.ContainsKey(producerId);
        }
    }

    /// <summary>Finds them in the log. Call it before a leader serves.</summary>
    public async Task LoadAsync(PartitionLog log, LeaderEpoch epoch)
    {
        (Offset lossAt, IReadOnlyList<ProducerDescription> producers) = (Offset.Zero, []);
        // A backup has the logs and their coordinators at one instant, so a restore leaves no doubt.
        if (UncleanEpochs.FollowsElection(epoch))
        {
            IReadOnlyList<EpochStart> epochs = await log.Lookups.ReadEpochsAsync();
            // Once retention has passed the loss, the first epoch starts with the log, and may be beyond a later transaction's start.
            if (epochs.Count(each => UncleanEpochs.IsBetween(each.Epoch, epoch)) is > 0 and var earlier)
            {
                (lossAt, producers) = (
                    earlier < epochs.Count ? epochs[earlier].StartOffset : log.EndOffset,
                    await log.Lookups.ReadProducersAsync()
                );
            }
        }
        lock (_gate)
        {
            _open.Clear();
            foreach (ProducerDescription each in producers)
            {
                if (each.OpenTransactionFrom != Offset.None && each.OpenTransactionFrom < lossAt)
                {
                    _open[each.ProducerId] = new Doubt(each.Epoch);
                }
            }
        }
    }

    /// <summary>
    /// Writes a marker that ends a doubted transaction. Returns null if the producer has none. The producer is refused until every such
    /// write has returned, so none can end its next transaction.
    /// </summary>
    public async Task<MarkerReply?> TryEndAsync(ProducerMarker marker, Func<ProducerMarker, Task<MarkerReply>> write)
    {
        Doubt? doubt;
        lock (_gate)
        {
            if (!_open.TryGetValue(marker.ProducerId, out doubt))
            {
                return null;
            }
            doubt.Writers++;
        }
        MarkerReply? reply = null;
        try
        {
            // If the producer has aborted anything since it wrote these records, it may have been them.
            return reply = await write(marker.AbortedEpoch >= doubt.ProducerEpoch ? marker with { IsCommit = false } : marker);
        }
        finally
        {
            lock (_gate)
            {
                doubt.HasEnded |= reply?.Error == ErrorCode.None;
                if (--doubt.Writers == 0 && doubt.HasEnded)
                {
                    _open.Remove(marker.ProducerId);
                }
            }
        }
    }

    private sealed class Doubt(short producerEpoch)
    {
        public short ProducerEpoch => producerEpoch;

        public int Writers { get; set; }

        public bool HasEnded { get; set; }
    }
}
