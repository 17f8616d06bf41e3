using StreamCoord.Partitions;

namespace StreamCoord.Records;

/// <summary>
/// Identifies the aborted batches in one fetch: a producer's batches from the first offset of an aborted transaction to its marker. Batches
/// must be passed in offset order. Not safe for concurrent use.
/// </summary>
public sealed class CommittedFilter(IReadOnlyList<AbortedTransaction> aborted)
{
    private readonly Queue<AbortedTransaction> _coming = new(aborted.OrderBy(one => one.FirstOffset.Value));
    private readonly HashSet<long> _dropped = [];

    /// <summary>Whether the batch belongs to an aborted transaction.</summary>
    /// <param name="header">The batch's header.</param>
    /// <param name="batch">The whole batch.</param>
    public bool IsDropped(in BatchHeader header, ReadOnlySpan<byte> batch)
    {
        if (_dropped.Count == 0 && _coming.Count == 0)
        {
            return false;
        }
        while (_coming.TryPeek(out AbortedTransaction next) && next.FirstOffset <= header.LastOffset)
        {
            _dropped.Add(_coming.Dequeue().ProducerId);
        }
        if (header.IsControl && TransactionMarker.TryRead(batch) is not null)
        {
            _dropped.Remove(header.ProducerId);
        }
        return header.IsTransactional && _dropped.Contains(header.ProducerId);
    }
}
