using System.Runtime.CompilerServices;

namespace StreamCoord.Records;

/// <summary>
/// Like <see cref="RecordReader"/>, but returns memory slices, for callers that await between records or retain them. Never reads outside
/// the batch or throws on malformed input: reading stops with a <see cref="Problem"/>, which the caller must check. Does not verify the
/// CRC. Not thread-safe.
/// </summary>
/// <remarks>
/// Borrows the batch's memory. A compressed batch is decompressed into pooled memory; <see cref="Dispose"/> releases it and invalidates the
/// records. To retain records, do not dispose the cursor: the garbage collector then reclaims the memory.
/// </remarks>
public sealed class RecordCursor : IDisposable
{
    private readonly ReadOnlyMemory<byte> _records;
    private readonly BatchHeader _header;
    private PooledBuffer? _decompressed;
    private int _at;
    private int _recordsLeft;

    /// <summary>Opens a batch.</summary>
    /// <param name="batch">Data that starts with a complete batch. Trailing bytes are ignored.</param>
    /// <param name="decompressedBytesMax">The maximum decompressed size of the records. A larger batch is invalid.</param>
    public RecordCursor(ReadOnlyMemory<byte> batch, int decompressedBytesMax = BatchCompression.StoredDecompressedBytesMax)
    {
        Problem = RecordReader.Open(batch.Span, decompressedBytesMax, out _header, out _decompressed, out ReadOnlySpan<byte> plain);
        _recordsLeft = Problem == BatchProblem.None ? _header.RecordCount : 0;
        _records =
            _decompressed is { } decompressed ? decompressed.WrittenMemory
            : plain.IsEmpty ? default
            : batch[BatchLayout.HeaderSizeBytes.._header.SizeBytes];
    }

    /// <summary>Why the batch is invalid; <see cref="BatchProblem.None"/> if no problem was found so far.</summary>
    public BatchProblem Problem { get; private set; }

    /// <summary>The batch header; all zeros if it could not be parsed.</summary>
    public ref readonly BatchHeader Header => ref _header;

    /// <summary>Reads the next record; false at the end and when the batch is malformed.</summary>
    public bool MoveNext(out RecordSlice record)
    {
        record = default;
        if (_recordsLeft == 0)
        {
            return false;
        }
        int start = _at;
        ReadOnlySpan<byte> records = _records.Span;
        if (!RecordFrame.TryRead(records, ref _at, out RecordFrame frame) || (_recordsLeft == 1 && _at != records.Length))
        {
            Problem = BatchProblem.MalformedRecord;
            _recordsLeft = 0;
            return false;
        }
        Invariant.Holds(_at > start);
        _recordsLeft--;
        record = new RecordSlice(_records.Slice(_at - frame.Body.Length, frame.Body.Length), frame, _header);
        return true;
    }

    /// <summary>Reads all remaining records, and adds those that have a key to a list.</summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)] // Few calls with long loops: tiering would optimize it late.
    public void FindKey(ReadOnlySpan<byte> key, ICollection<RecordSlice> found)
    {
        ReadOnlySpan<byte> records = _records.Span;
        (int at, int left) = (_at, _recordsLeft);
        for (int start = at; left > 0 && RecordFrame.TrySkipComparing(records, ref at, key, out bool isMatch); left--, start = at)
        {
            if (isMatch && RecordFrame.TryRead(records, ref start, out RecordFrame frame))
            {
                found.Add(new RecordSlice(_records.Slice(at - frame.Body.Length, frame.Body.Length), frame, _header));
            }
        }
        (_recordsLeft, Problem) = (0, left > 0 ? BatchProblem.MalformedRecord : Problem);
    }

    /// <summary>Releases the pooled memory, which invalidates records read from a compressed batch.</summary>
    public void Dispose()
    {
        _decompressed?.Dispose();
        _decompressed = null;
        _recordsLeft = 0;
    }
}
