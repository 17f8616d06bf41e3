using StreamCoord.Grains.Partitions;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Reads a log record by record, without transaction markers and aborted records. It keeps its place, so workers that take one record each
/// do not decompress a batch again. Disposing only frees its buffers. Not thread-safe.
/// </summary>
internal sealed class ShareReader(ShareTerm term, int readBytes) : IDisposable
{
    private RecordData _data = RecordData.Empty;
    private ReadOnlyMemory<byte> _unopened;
    private CommittedFilter _filter = new([]);
    private IsolationLevel _isolation;
    private RecordCursor? _cursor;
    private RecordSlice _record;

    // The offsets that it can reach without reading again.
    private long _from;
    private long _to;

    public bool HasRecord { get; private set; }

    /// <summary>Valid until the next seek.</summary>
    public ref readonly RecordSlice Record => ref _record;

    public ref readonly BatchHeader Header => ref _cursor!.Header;

    public ReadOnlyMemory<byte> Batch { get; private set; }

    /// <summary>
    /// Moves to the first record from an offset on. Returns its offset, or without one, the offset up to which there is none.
    /// </summary>
    /// <exception cref="ShareException">The log cannot be read there.</exception>
    public async ValueTask<long> SeekAsync(long offset, IsolationLevel isolation)
    {
        if (offset < _from || offset >= _to || isolation != _isolation)
        {
            await ReadAsync(offset, isolation);
        }
        _from = offset;
        while (!HasRecord || _record.Offset.Value < offset)
        {
            HasRecord = _cursor?.MoveNext(out _record) == true;
            if (!HasRecord && !TryOpenBatch())
            {
                return _to;
            }
        }
        return _record.Offset.Value;
    }

    /// <summary>Moves to the next record of this batch, if it has one.</summary>
    public void MoveNext()
    {
        _from = _record.Offset.Value + 1;
        HasRecord = _cursor!.MoveNext(out _record);
    }

    public void Dispose()
    {
        _cursor?.Dispose();
        _data.Dispose();
        (_cursor, _unopened, Batch, _record, HasRecord, _to) = (null, default, default, default, false, 0);
    }

    private async Task ReadAsync(long offset, IsolationLevel isolation)
    {
        Dispose();
        // Cached reads complete at once, and a long run of them must not hold up acknowledgements.
        await Task.Yield();
        long end = term.Log.ReadableEnd(isolation).Value;
        FetchReply reply = await PartitionFailures.GuardAsync(
            term.Partition.Named,
            () => term.Log.Reads.ReadAsync(new Offset(offset), readBytes, isolation),
            PartitionFailures.RefuseFetch
        );
        (_data, _unopened, _filter, _isolation) = (reply.Data, reply.Data.Bytes, new(reply.Aborted), isolation);
        term.RequireLease();
        if (reply.Error == ErrorCode.OffsetOutOfRange && reply.LogStartOffset.Value > offset)
        {
            _to = reply.LogStartOffset.Value;
            return;
        }
        ShareException.ThrowIfFailed(reply.Error, reply.Message);
        // Without batches, compaction has removed the last records.
        _to = _unopened.IsEmpty ? end : offset;
        for (var batches = new BatchSequence(_unopened.Span); batches.MoveNext(out BatchHeader header, out _); )
        {
            _to = header.NextOffset.Value;
        }
        if (_to <= offset)
        {
            throw new ShareException(ErrorCode.OffsetNotAvailable, $"Offset {offset} of {term.Partition.Named} cannot be read yet.");
        }
    }

    private bool TryOpenBatch()
    {
        if (_cursor is { Problem: not BatchProblem.None } && Header.NextOffset.Value > _from)
        {
            throw new ShareException(
                ErrorCode.CorruptMessage,
                $"The batch at offset {Header.BaseOffset} of {term.Partition.Named} cannot be read: {_cursor.Problem}."
            );
        }
        _cursor?.Dispose();
        while (new BatchSequence(_unopened.Span).MoveNext(out BatchHeader header, out ReadOnlySpan<byte> bytes))
        {
            (Batch, _unopened) = (_unopened[..bytes.Length], _unopened[bytes.Length..]);
            if (!_filter.IsDropped(header, bytes) && !header.IsControl && header.NextOffset.Value > _from)
            {
                _cursor = new RecordCursor(Batch);
                return true;
            }
        }
        return false;
    }
}
