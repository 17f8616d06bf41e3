using StreamCoord.Log.Producers;
using StreamCoord.Records;

namespace StreamCoord.Log.Maintenance;

/// <summary>
/// Kafka's compaction rules for transactions: aborted records are removed immediately, and a marker is retained until
/// <c>delete.retention.ms</c> after its last record is removed. Only completed transactions are compacted. Not thread-safe; use for one
/// pass from the start of the log.
/// </summary>
internal sealed class TransactionCleaner
{
    private readonly Dictionary<long, List<AbortedRange>> _aborted = [];
    private readonly HashSet<long> _withRecords = [];

    public void Use(IEnumerable<AbortedRange> aborted)
    {
        _aborted.Clear();
        foreach (AbortedRange range in aborted)
        {
            if (!_aborted.TryGetValue(range.ProducerId, out List<AbortedRange>? ranges))
            {
                _aborted.Add(range.ProducerId, ranges = []);
            }
            ranges.Add(range);
        }
    }

    /// <summary>Forgets which transactions have records.</summary>
    public void Restart() => _withRecords.Clear();

    /// <summary>Whether a batch's records belong to a transaction that was aborted.</summary>
    public bool IsAborted(in BatchHeader header)
    {
        if (!header.IsTransactional || header.IsControl || !_aborted.TryGetValue(header.ProducerId, out List<AbortedRange>? ranges))
        {
            return false;
        }
        Offset offset = header.BaseOffset;
        int after = FindFirstMarkedAfter(ranges, offset);
        return after < ranges.Count && ranges[after].FirstOffset <= offset;
    }

    /// <summary>Records that the batch's transaction still has records, whether or not this pass retains them.</summary>
    public void Met(in BatchHeader header)
    {
        if (header.IsTransactional && header.RecordCount > 0)
        {
            _withRecords.Add(header.ProducerId);
        }
    }

    /// <summary>Processes a marker. Returns true if its transaction has no records left, so its retention period can start.</summary>
    public bool IsWithoutRecords(in BatchHeader marker) => !_withRecords.Remove(marker.ProducerId);

    // A producer's transactions are sequential, so the ranges are sorted by marker offset.
    private static int FindFirstMarkedAfter(List<AbortedRange> ranges, Offset offset)
    {
        int low = 0;
        int high = ranges.Count;
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (ranges[middle].MarkerOffset > offset)
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }
        return low;
    }
}
