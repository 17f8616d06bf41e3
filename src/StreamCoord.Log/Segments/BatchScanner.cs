using StreamCoord.Log.Storage;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Segments;

/// <summary>The result of one scan step.</summary>
internal enum ScanResult
{
    /// <summary>A valid batch.</summary>
    Batch,

    /// <summary>Corrupt bytes followed by a valid batch, or a final batch that is complete but corrupt.</summary>
    Damage,

    /// <summary>Invalid bytes with no valid batch after them: a write interrupted by a crash.</summary>
    Torn,

    /// <summary>The end of the segment, with no trailing bytes.</summary>
    End,
}

/// <summary>
/// Reads and validates a segment batch by batch. After a corrupt batch, it resumes at a valid one located through the batch's length and
/// CRC, or the index. It never searches the bytes, so record content cannot be mistaken for a batch.
/// </summary>
/// <remarks>
/// Owns its buffer, not the file. Not safe for concurrent use. <see cref="Bytes"/> are valid until the next <see cref="Next"/>.
/// </remarks>
internal sealed class BatchScanner : IDisposable
{
    private const int WindowBytes = 1024 * 1024;

    // Bounds the memory for checking one guess of a damaged batch's size.
    private const int GuessedBytesMax = 128 * 1024 * 1024;

    private readonly ILogFile _file;
    private readonly SegmentIndex? _index;
    private readonly ScanRules _rules;
    private readonly long _end;
    private byte[] _buffer = [];
    private long _bufferPosition;
    private int _bufferedBytes;

    /// <summary>Begins a scan.</summary>
    /// <param name="file">The segment's file.</param>
    /// <param name="index">Used to find the next batch after corruption; null to use only the batch length.</param>
    /// <param name="position">The file position of the first batch.</param>
    /// <param name="end">Where to stop: the file's length or less.</param>
    /// <param name="expected">The offset of that batch.</param>
    /// <param name="rules">The validation rules.</param>
    public BatchScanner(ILogFile file, SegmentIndex? index, long position, long end, Offset expected, ScanRules rules)
    {
        _file = file;
        _index = index;
        _rules = rules;
        Anchors = index is null ? null : new AnchorCursor(index);
        _end = end;
        Position = position;
        NextPosition = position;
        NextOffset = expected;
    }

    /// <summary>The file position of the current batch or corrupt range.</summary>
    public long Position { get; private set; }

    /// <summary>The file position of the next batch.</summary>
    public long NextPosition { get; private set; }

    /// <summary>The offset after the current batch or corrupt range.</summary>
    public Offset NextOffset { get; private set; }

    /// <summary>The header of the current batch.</summary>
    public BatchHeader Header { get; private set; }

    /// <summary>The bytes of the current batch.</summary>
    public ReadOnlyMemory<byte> Bytes { get; private set; }

    /// <summary>The reason for a <see cref="ScanResult.Damage"/> or <see cref="ScanResult.Torn"/> result.</summary>
    public string Problem { get; private set; } = "";

    /// <summary>After <see cref="ScanResult.Damage"/>: the first offset that is lost.</summary>
    public Offset DamagedFrom { get; private set; }

    /// <summary>After <see cref="ScanResult.Damage"/>: the batch's leader epoch, if its CRC shows that its records are intact.</summary>
    public LeaderEpoch? DamagedEpoch { get; private set; }

    /// <summary>What base offsets are checked against. By default, the anchors of the index.</summary>
    public AnchorCursor? Anchors { get; init; }

    /// <summary>Finds the next batch, damage or end.</summary>
    public ScanResult Next()
    {
        Position = NextPosition;
        if (Position >= _end)
        {
            return ScanResult.End;
        }
        if (TryBatchAt(Position, NextOffset, _rules.GapsAllowed, out string? problem))
        {
            NextPosition = Position + Header.SizeBytes;
            NextOffset = Header.NextOffset;
            return ScanResult.Batch;
        }
        Problem = problem!;
        DamagedFrom = NextOffset;
        return TryResume() ? ScanResult.Damage : ScanResult.Torn;
    }

    /// <summary>Describes the current corrupt range.</summary>
    public DamagedRange Describe(string fileName) => new(DamagedFrom, NextOffset, fileName, Position, Problem);

    public void Dispose() => ReturnBuffer();

    private bool TryResume()
    {
        bool hasHeader = TryHeaderAt(Position, out BatchHeader header);
        BatchHeader? mended = TryMendHeader();
        DamagedEpoch = mended?.LeaderEpoch;
        if ((hasHeader || mended is not null) && TryResumeAt(Position + (mended ?? header).SizeBytes))
        {
            return true;
        }
        long behind = Position;
        while (_index?.AfterPosition(behind) is { } entry && entry.Position < _end)
        {
            if (TryResumeAt(entry.Position))
            {
                return true;
            }
            behind = entry.Position;
        }
        // Where the end offset is known, the caller reports everything up to it.
        if (mended is not { } whole || _rules.Limit != LogPositions.NoLimit)
        {
            return TryEndBehindWholeBatch(header);
        }
        Offset first = Anchors?.Find(Position) ?? (MayFollowGap(whole.BaseOffset) ? whole.BaseOffset : NextOffset);
        (NextPosition, NextOffset) = (Position + whole.SizeBytes, Offset.Max(first, NextOffset) + whole.LastOffsetDelta + 1);
        return true;
    }

    private bool MayFollowGap(Offset baseOffset) => _rules.GapsAllowed && !(baseOffset > _rules.GapsEndBy);

    // A wrong length makes a whole batch look like a torn one, and hides those after it.
    private BatchHeader? TryMendHeader()
    {
        long leftBytes = _end - Position;
        if (
            leftBytes < BatchLayout.HeaderSizeBytes
            || Buffered(Position, BatchLayout.HeaderSizeBytes) is not { Length: BatchLayout.HeaderSizeBytes } header
        )
        {
            return null;
        }
        foreach (
            long size in DamagedHeaders
                .GuessSizes(header.Span)
                .Append(leftBytes)
                .Where(size => size <= Math.Min(leftBytes, GuessedBytesMax))
        )
        {
            if (
                MayEndAt(size)
                && Buffered(Position, (int)size) is var bytes
                && bytes.Length == size
                && DamagedHeaders.TryMend(bytes.Span) is { } mended
            )
            {
                return mended;
            }
        }
        return null;
    }

    // A large guess is worth reading only if a header follows it, or it could be the last batch of the log.
    private bool MayEndAt(long sizeBytes)
    {
        Span<byte> magic = stackalloc byte[1];
        long next = Position + sizeBytes + BatchLayout.MagicAt;
        return sizeBytes <= WindowBytes
            || (next < _end ? _file.Read(magic, next) == 1 && magic[0] == BatchLayout.MagicV2 : _rules.Limit == LogPositions.NoLimit);
    }

    // A killed process leaves the last batch truncated, never complete but wrong. A complete batch was corrupted later and may have been
    // acknowledged.
    private bool TryEndBehindWholeBatch(in BatchHeader header)
    {
        bool isWhole =
            Position + header.SizeBytes == _end
            && header.BaseOffset == (Anchors?.Find(Position) ?? NextOffset)
            && header.Magic == BatchLayout.MagicV2
            && header.RecordCount > 0
            && header.RecordCount == header.LastOffsetDelta + 1
            && header.NextOffset <= _rules.Limit
            && !(header.BaseOffset >= _rules.MayBeUnwrittenFrom && EndsInUnwrittenPage());
        if (isWhole)
        {
            NextPosition = _end;
            NextOffset = header.NextOffset;
        }
        return isWhole;
    }

    // After a power failure, ext4 can have stored the file's length but not its last pages, which then read as zeros. A few zeros prove
    // nothing, because every record without headers ends in one.
    private bool EndsInUnwrittenPage()
    {
        const int PageBytes = 4096;
        const int ZeroBytesMin = 16;
        long from = (_end - ZeroBytesMin) / PageBytes * PageBytes;
        return from > Position && !Buffered(from, (int)(_end - from)).Span.ContainsAnyExcept((byte)0);
    }

    private bool TryResumeAt(long position)
    {
        if (position >= _end || !TryBatchAt(position, NextOffset + 1, gapsAllowed: true, out _))
        {
            return false;
        }
        NextPosition = position;
        NextOffset = Header.BaseOffset;
        return true;
    }

    private bool TryBatchAt(long position, Offset expected, bool gapsAllowed, out string? problem)
    {
        if (!TryHeaderAt(position, out BatchHeader header))
        {
            problem = "The batch header is truncated or has an invalid length.";
            return false;
        }
        if (position + header.SizeBytes > _end)
        {
            problem = "The batch is truncated.";
            return false;
        }
        if ((gapsAllowed ? header.BaseOffset < expected : header.BaseOffset != expected) || header.NextOffset > _rules.Limit)
        {
            problem =
                header.BaseOffset == expected
                    ? $"The batch ends at offset {header.NextOffset}, which is beyond its segment."
                    : $"The batch has offset {header.BaseOffset}; expected {expected}.";
            return false;
        }
        Offset? anchor = Anchors?.Find(position);
        bool isStrayGap = position == Position && header.BaseOffset > expected && !MayFollowGap(header.BaseOffset);
        if (anchor is null ? isStrayGap : anchor != header.BaseOffset)
        {
            problem = $"The batch has offset {header.BaseOffset}; expected {anchor ?? expected}.";
            return false;
        }
        if (
            anchor is null
            && header.BaseOffset > expected
            && ScanRules.ContradictsGap(header, expected, ReadHeaderAfter(position, header.SizeBytes))
        )
        {
            problem = $"The batch has offset {header.BaseOffset}, so it overlaps the next batch.";
            return false;
        }
        ReadOnlyMemory<byte> bytes = Buffered(position, header.SizeBytes);
        BatchProblem found = BatchValidator.CheckStored(bytes.Span);
        Header = header;
        Bytes = bytes;
        bool isOfItsEpoch = _rules.Epochs?.Allows(header.LeaderEpoch, header.BaseOffset) ?? true;
        problem =
            found != BatchProblem.None || isOfItsEpoch
                ? found.Describe()
                : $"The batch has leader epoch {header.LeaderEpoch}; expected {_rules.Epochs!.EpochOf(header.BaseOffset)}.";
        return found == BatchProblem.None && isOfItsEpoch;
    }

    private bool TryHeaderAt(long position, out BatchHeader header)
    {
        int sizeBytes = (int)Math.Min(BatchLayout.HeaderSizeBytes, _end - position);
        return BatchHeader.TryRead(Buffered(position, sizeBytes).Span, out header);
    }

    // Buffers the batch too, so that it is not read twice.
    private ReadOnlySpan<byte> ReadHeaderAfter(long position, int sizeBytes)
    {
        ReadOnlySpan<byte> bytes = Buffered(position, (int)Math.Min((long)sizeBytes + BatchLayout.HeaderSizeBytes, _end - position)).Span;
        return bytes[Math.Min(sizeBytes, bytes.Length)..];
    }

    private ReadOnlyMemory<byte> Buffered(long position, int sizeBytes)
    {
        if (position < _bufferPosition || position + sizeBytes > _bufferPosition + _bufferedBytes)
        {
            Fill(position, sizeBytes);
        }
        int start = (int)(position - _bufferPosition);
        return _buffer.AsMemory(start, Math.Min(sizeBytes, _bufferedBytes - start));
    }

    private void Fill(long position, int sizeBytes)
    {
        int wantedBytes = (int)Math.Max(sizeBytes, Math.Min(WindowBytes, _end - position));
        if (wantedBytes > _buffer.Length)
        {
            ReturnBuffer();
            _buffer = ByteArrays.Rent(wantedBytes);
        }
        _bufferPosition = position;
        _bufferedBytes = _file.Read(_buffer.AsSpan(0, (int)Math.Min(_buffer.Length, _end - position)), position);
    }

    private void ReturnBuffer()
    {
        if (_buffer.Length > 0)
        {
            ByteArrays.Return(_buffer);
            _buffer = [];
        }
    }
}
