using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Client.Consuming;

/// <summary>
/// Enumerates the records of one fetch from a start offset. Skips transaction markers and, for read_committed, aborted records. Batches are
/// decompressed on demand. Not safe for concurrent use.
/// </summary>
internal sealed class FetchedRecords(TopicPartition partition, Prefetched fetched, IsolationLevel isolation, Offset from, bool keepsMemory)
    : IDisposable
{
    private readonly Offset _from = from;
    private readonly TransactionOutcomes _outcomes = new(fetched.Aborted, fetched.LastStable, isolation);
    private RecordCursor? _batch;
    private int _atBytes;

    /// <summary>The offset after the last record read or skipped.</summary>
    public Offset Next { get; private set; } = from;

    /// <summary>The offset after the last fetched batch.</summary>
    public Offset End => EndOf(fetched.Data.Bytes.Span, Next);

    /// <summary>The number of records returned.</summary>
    public int Count { get; private set; }

    /// <summary>The epoch of the last batch.</summary>
    public LeaderEpoch Epoch { get; private set; } = LeaderEpoch.Unknown;

    /// <summary>Advances to the next record. Returns false at the end.</summary>
    /// <exception cref="StreamCoordException">The bytes are malformed.</exception>
    public bool MoveNext(out ConsumedRecord record)
    {
        while (_batch is not null || TryOpenNext())
        {
            while (_batch!.MoveNext(out RecordSlice slice))
            {
                if (slice.Offset >= _from)
                {
                    (Next, Count) = (slice.Offset + 1, Count + 1);
                    record = new ConsumedRecord(partition, slice) { Transaction = _outcomes.Current };
                    return true;
                }
            }
            Require(_batch.Problem);
            Next = Offset.Max(Next, _batch.Header.NextOffset);
            Dispose();
        }
        record = default;
        return false;
    }

    /// <summary>Skips the remaining records.</summary>
    public void SkipToEnd() => Next = End;

    /// <summary>Closes the current batch. Its records become invalid unless <c>keepsMemory</c> is set.</summary>
    public void Dispose()
    {
        if (!keepsMemory)
        {
            _batch?.Dispose();
        }
        _batch = null;
    }

    /// <summary>The offset after the last complete batch, or <paramref name="from"/> if that is greater.</summary>
    public static Offset EndOf(ReadOnlySpan<byte> batches, Offset from)
    {
        var sequence = new BatchSequence(batches);
        while (sequence.MoveNext(out BatchHeader header, out _))
        {
            from = Offset.Max(from, header.NextOffset);
        }
        return from;
    }

    private bool TryOpenNext()
    {
        ReadOnlyMemory<byte> rest = fetched.Data.Bytes[_atBytes..];
        var sequence = new BatchSequence(rest.Span);
        while (sequence.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> bytes))
        {
            int startBytes = _atBytes + sequence.ConsumedBytes - header.SizeBytes;
            if (_outcomes.Shows(header, bytes) && header.NextOffset > _from)
            {
                (_atBytes, Epoch) = (startBytes + header.SizeBytes, header.LeaderEpoch);
                _batch = new RecordCursor(fetched.Data.Bytes.Slice(startBytes, header.SizeBytes));
                Require(_batch.Problem);
                return true;
            }
            Next = Offset.Max(Next, header.NextOffset);
        }
        _atBytes = fetched.Data.Bytes.Length;
        return false;
    }

    private void Require(BatchProblem problem)
    {
        if (problem != BatchProblem.None)
        {
            throw new StreamCoordException(
                ErrorCode.CorruptMessage,
                $"A batch of {partition} at or after offset {Next} cannot be read: {problem}."
            );
        }
    }
}
