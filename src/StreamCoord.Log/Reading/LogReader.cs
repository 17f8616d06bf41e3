using System.Buffers;
using StreamCoord.Log.Segments;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Reading;

/// <summary>The result of a read.</summary>
/// <param name="Data">Complete, valid batches; empty if there are none below the limit.</param>
/// <param name="Damage">Set, with no data, if the first requested batch is corrupt.</param>
/// <param name="IsStale">True if the log was closed or changed during the read. The caller must retry.</param>
/// <param name="NeededBytes">
/// The size of the first requested batch if it exceeds the reader's limit, in which case there is no data; otherwise 0.
/// </param>
internal readonly record struct ReadOutcome(RecordData Data, DamagedRange? Damage, bool IsStale, int NeededBytes = 0)
{
    public static readonly ReadOutcome Nothing = new(RecordData.Empty, null, false);
    public static readonly ReadOutcome Stale = new(RecordData.Empty, null, true);

    /// <summary>The offset after the returned batches, if there are any.</summary>
    public Offset Next { get; init; }
}

/// <summary>
/// Reads batches from segments, excluding any that extend beyond the limit. Copies once from the page cache into pooled memory and
/// validates every batch, so corrupt data is never returned. Stateless; runs on I/O threads, concurrently with the writer.
/// </summary>
internal static class LogReader
{
    /// <summary>The most data that a fetch reads and validates on the caller's thread: about 200 microseconds of work.</summary>
    private const int CachedBytesMax = 1_024 * 1_024;

    // More than this between two index entries means that entries are missing, or that the batch itself takes long to read.
    private const int IndexedBytesMax = 256 * 1_024;

    // Contains every header between two index entries at the default index.interval.bytes.
    private const int SeekBytes = 4096 + BatchLayout.HeaderSizeBytes;

    /// <summary>
    /// Reads complete batches, starting with the one that contains <paramref name="from"/> and ending below <paramref name="limit"/>.
    /// </summary>
    /// <param name="log">The log.</param>
    /// <param name="from">The first offset to read.</param>
    /// <param name="limit">The exclusive end offset.</param>
    /// <param name="maxBytes">The maximum bytes to return. The first batch may exceed it.</param>
    /// <param name="config">The log's configuration.</param>
    /// <param name="batchBytesMax">The maximum size of the first batch.</param>
    public static ReadOutcome Read(OpenLog log, Offset from, Offset limit, int maxBytes, LogConfig config, int batchBytesMax = int.MaxValue)
    {
        ArraySegment<Segment> segments = log.SegmentsFrom(from);
        for (int i = 0; i < segments.Count && from < limit; i++)
        {
            Segment segment = segments[i];
            if (!segment.TryAcquire())
            {
                return ReadOutcome.Stale;
            }
            try
            {
                if (i < segments.Count - 1)
                {
                    segment.EnsureSealed(config.IndexIntervalBytes);
                }
                ReadOutcome outcome = ReadSegment(
                    segment,
                    new BatchRules(log, segment, config),
                    from,
                    limit,
                    new ReadSize(maxBytes, batchBytesMax)
                );
                if (outcome.Damage is not null || outcome.Data.Bytes.Length > 0 || outcome.NeededBytes > 0)
                {
                    return outcome;
                }
                if (i < segments.Count - 1 && segment.NextOffset <= limit && LostRecords.FindHole(log, segment, from) is { } hole)
                {
                    return new ReadOutcome(RecordData.Empty, hole, false);
                }
            }
            finally
            {
                segment.Release();
            }
            from = Offset.Max(from, segment.NextOffset);
        }
        return ReadOutcome.Nothing;
    }

    /// <summary>Like <see cref="Read"/> for one batch at a random offset, which usually takes a single read of the segment.</summary>
    public static ReadOutcome ReadBatch(OpenLog log, Offset offset, LogConfig config)
    {
        if (log.SegmentsFrom(offset) is [Segment segment, ..] && segment.TryAcquire())
        {
            try
            {
                if (TryReadIndexed(new BatchRules(log, segment, config), offset) is { } outcome)
                {
                    return outcome;
                }
            }
            finally
            {
                segment.Release();
            }
        }
        return Read(log, offset, log.EndOffset, maxBytes: 1, config);
    }

    /// <summary>
    /// Reads batches that are in the page cache, so that their readers never queue behind those who wait for the disk. Never blocks, so any
    /// thread may call it. Returns null if a regular read is needed.
    /// </summary>
    public static ReadOutcome? TryReadCached(OpenLog log, Offset from, Offset limit, int maxBytes)
    {
        if (from >= limit || log.SegmentsFrom(from) is not [Segment segment, ..] || !segment.TryAcquire())
        {
            return null;
        }
        try
        {
            return (segment.FindTail(from) ?? BatchLocator.TryFindStart(segment, from)) is { } start
                ? TryReadFrom(start, new BatchRules(log, segment, Config: null, MayBlock: false), from, limit, maxBytes)
                : null;
        }
        finally
        {
            segment.Release();
        }
    }

    private static ReadOutcome? TryReadFrom(TailMark start, BatchRules rules, Offset from, Offset limit, int maxBytes)
    {
        int windowBytes = Math.Min(maxBytes, rules.Segment.SizeBytes - start.Position);
        if (windowBytes is <= 0 or > CachedBytesMax || rules.Segment.FollowsMiss(start.Position, windowBytes))
        {
            return null;
        }
        IMemoryOwner<byte> buffer = ByteArrays.RentOwned(windowBytes);
        try
        {
            Span<byte> bytes = buffer.Memory.Span[..windowBytes];
            // A gap before the first batch may hide a damaged one. If earlier batches took some of the window, a regular read gets more.
            if (
                rules.Segment.TryReadCached(bytes, start.Position)
                && BatchHeader.TryRead(bytes, out BatchHeader first)
                && first.BaseOffset == start.BaseOffset
                && WalkBatches(bytes, start.Position, rules, (from, limit), start.BaseOffset, maxBytes) is { KeptBytes: > 0 } walk
                && (walk.SkippedBytes == 0 || walk.NextOffset >= limit)
            )
            {
                rules.Segment.Validated.Add(start.Position + walk.SkippedBytes, start.Position + walk.SkippedBytes + walk.KeptBytes);
                return Take(ref buffer, walk);
            }
            return null;
        }
        finally
        {
            buffer?.Dispose();
        }
    }

    // Reads everything between two index entries. Whatever is unusual, such as a gap, damage or a wrong entry, is left to a regular read.
    private static ReadOutcome? TryReadIndexed(BatchRules rules, Offset offset)
    {
        Segment segment = rules.Segment;
        (IndexEntry? floor, IndexEntry? next) = segment.Index.FindAround(offset);
        IndexEntry start = floor ?? new IndexEntry(segment.BaseOffset, 0, -1);
        long windowBytes = (long)Math.Min(next?.Position ?? int.MaxValue, segment.SizeBytes) - start.Position;
        if (start.Position < 0 || windowBytes is <= 0 or > IndexedBytesMax)
        {
            return null;
        }
        IMemoryOwner<byte> buffer = ByteArrays.RentOwned((int)windowBytes);
        try
        {
            Span<byte> bytes = buffer.Memory.Span[..(int)windowBytes];
            return
                segment.Read(bytes, start.Position) == bytes.Length
                && BatchHeader.TryRead(bytes, out BatchHeader first)
                && first.BaseOffset == start.BaseOffset
                && WalkBatches(bytes, start.Position, rules, (offset, rules.Log.EndOffset), start.BaseOffset, maxBytes: 1)
                    is { KeptBytes: > 0 } walk
                ? Take(ref buffer, walk)
                : null;
        }
        finally
        {
            buffer?.Dispose();
        }
    }

    private static ReadOutcome ReadSegment(Segment segment, BatchRules rules, Offset from, Offset limit, ReadSize size)
    {
        int sizeBytes = segment.SizeBytes;
        IndexEntry start = SkipEarlierBatches(segment, FindStart(segment, from), from);
        int windowBytes = (int)Math.Min(Math.Max((long)size.MaxBytes, BatchLayout.HeaderSizeBytes), sizeBytes - start.Position);
        if (windowBytes <= 0)
        {
            return ReadOutcome.Nothing;
        }
        long position = start.Position;
        Offset expected = start.BaseOffset;
        IMemoryOwner<byte> buffer = ByteArrays.RentOwned(windowBytes);
        try
        {
            while (position < sizeBytes)
            {
                int read = segment.Read(buffer.Memory.Span[..(int)Math.Min(windowBytes, sizeBytes - position)], position);
                Walk walk = WalkBatches(buffer.Memory.Span[..read], position, rules, (from, limit), expected, size.MaxBytes);
                if (walk.KeptBytes > Math.Max(size.MaxBytes, size.BatchBytesMax))
                {
                    return ReadOutcome.Nothing with { NeededBytes = walk.KeptBytes };
                }
                if (walk.KeptBytes > 0)
                {
                    int first = (int)position + walk.SkippedBytes;
                    segment.Validated.Add(first, first + walk.KeptBytes);
                    return Take(ref buffer, walk);
                }
                if (walk.ReachedLimit)
                {
                    return ReadOutcome.Nothing;
                }
                position += walk.SkippedBytes;
                expected = walk.NextOffset;
                // The batch would end beyond the segment, or the file has ended before the window.
                bool isCut = walk.NeededBytes > windowBytes ? position + walk.NeededBytes > sizeBytes : walk.SkippedBytes == 0;
                if (walk.Problem || isCut)
                {
                    (DamagedRange damage, long next) = DescribeDamage(segment, rules, position, sizeBytes, expected);
                    if (damage.To > from)
                    {
                        return new ReadOutcome(RecordData.Empty, damage, false);
                    }
                    position = next;
                    expected = damage.To;
                }
                else if (walk.NeededBytes > windowBytes)
                {
                    // The batch before a gap is read only to check its end, so the reader needs no memory for it.
                    bool isSkipped = rules.AllowGaps && EndsBy(buffer.Memory.Span[walk.SkippedBytes..read], from);
                    if (walk.NeededBytes > size.BatchBytesMax && !isSkipped)
                    {
                        return ReadOutcome.Nothing with { NeededBytes = walk.NeededBytes };
                    }
                    buffer.Dispose();
                    windowBytes = walk.NeededBytes;
                    buffer = ByteArrays.RentOwned(windowBytes);
                }
            }
            return ReadOutcome.Nothing;
        }
        finally
        {
            buffer?.Dispose();
        }
    }

    private static ReadOutcome Take(ref IMemoryOwner<byte> buffer, Walk walk)
    {
        var data = new RecordData(buffer, walk.SkippedBytes, walk.KeptBytes);
        buffer = null!;
        return new ReadOutcome(data, null, false) { Next = walk.NextOffset };
    }

    // The index is only a hint: if the entry does not point to the expected batch, read from the start of the segment.
    private static IndexEntry FindStart(Segment segment, Offset from)
    {
        var beginning = new IndexEntry(segment.BaseOffset, 0, -1);
        // Any run of zeros would confirm an entry for offset 0.
        if (
            segment.Index.FloorOffset(from) is not { BaseOffset.Value: > 0 } entry
            || entry.Position < 0
            || entry.Position >= segment.SizeBytes
        )
        {
            return beginning;
        }
        Span<byte> bytes = stackalloc byte[BatchLayout.HeaderSizeBytes];
        bool leadsToBatch =
            segment.Read(bytes, entry.Position) == bytes.Length
            && BatchHeader.TryRead(bytes, out BatchHeader header)
            && header.BaseOffset == entry.BaseOffset;
        return leadsToBatch ? entry : beginning;
    }

    // The size limit must be spent on the requested batches. This follows only headers that agree with each other, and leaves damage to
    // the walk that validates.
    private static IndexEntry SkipEarlierBatches(Segment segment, IndexEntry start, Offset from)
    {
        Span<byte> buffer = stackalloc byte[SeekBytes];
        scoped ReadOnlySpan<byte> window = [];
        (long position, Offset expected) = (start.Position, start.BaseOffset);
        while (start.BaseOffset < from && position + BatchLayout.HeaderSizeBytes <= segment.SizeBytes)
        {
            window = window.Length >= BatchLayout.HeaderSizeBytes ? window : buffer[..segment.Read(buffer, position)];
            if (!BatchHeader.TryRead(window, out BatchHeader header) || header.BaseOffset != expected)
            {
                break;
            }
            start = new IndexEntry(expected, (int)position, -1);
            if (header.NextOffset > from)
            {
                break;
            }
            (position, expected) = (position + header.SizeBytes, header.NextOffset);
            window = window[Math.Min(header.SizeBytes, window.Length)..];
        }
        return start;
    }

    private static (DamagedRange Damage, long NextPosition) DescribeDamage(
        Segment segment,
        BatchRules rules,
        long position,
        int sizeBytes,
        Offset expected
    )
    {
        // The batch is known to be wrong, so its offset must not pass as a gap.
        using var scanner = segment.Scan((int)position, expected, gapsAllowed: false, rules.Log.Epochs);
        return scanner.Next() == ScanResult.Damage
            ? (scanner.Describe(segment.FileName), scanner.NextPosition)
            : (new DamagedRange(expected, segment.NextOffset, segment.FileName, position, scanner.Problem), sizeBytes);
    }

    /// <summary>What a segment's batches are checked against, beyond their CRCs.</summary>
    private readonly record struct BatchRules(OpenLog Log, Segment Segment, LogConfig? Config, bool MayBlock = true)
    {
        // The configuration keeps a compacted log readable if its state file is lost.
        public bool AllowGaps => Segment.BaseOffset < Log.GapsBelow || Config is { Compacts: true } or { Mirror: not null };
    }

    /// <summary>The size limit of the read, and the separate limit for its first batch.</summary>
    private readonly record struct ReadSize(int MaxBytes, int BatchBytesMax);

    /// <summary>The result of scanning a window of bytes.</summary>
    /// <param name="SkippedBytes">The size of the batches before the requested offset.</param>
    /// <param name="KeptBytes">The size of the requested batches that follow.</param>
    /// <param name="NextOffset">The offset after the last batch scanned.</param>
    /// <param name="NeededBytes">The size of a batch that extends beyond the window.</param>
    /// <param name="ReachedLimit">True if the scan reached the offset limit.</param>
    /// <param name="Problem">True if the next batch is corrupt.</param>
    private readonly record struct Walk(
        int SkippedBytes,
        int KeptBytes,
        Offset NextOffset,
        int NeededBytes,
        bool ReachedLimit,
        bool Problem
    );

    // Reads the following header if the window ends before it.
    private static bool IsGapPlausible(
        in BatchHeader header,
        Offset expected,
        BatchRules rules,
        ReadOnlySpan<byte> following,
        long position
    )
    {
        Segment segment = rules.Segment;
        if (!rules.AllowGaps || header.BaseOffset < expected || header.NextOffset > segment.NextOffset)
        {
            return false;
        }
        if (following.Length >= BatchLayout.HeaderSizeBytes || position + BatchLayout.HeaderSizeBytes > segment.SizeBytes)
        {
            return !ScanRules.ContradictsGap(header, expected, following);
        }
        Span<byte> next = stackalloc byte[BatchLayout.HeaderSizeBytes];
        return rules.MayBlock
            ? !ScanRules.ContradictsGap(header, expected, next[..segment.Read(next, position)])
            : segment.TryReadCached(next, position) && !ScanRules.ContradictsGap(header, expected, next);
    }

    private static bool EndsBy(ReadOnlySpan<byte> bytes, Offset offset) =>
        BatchHeader.TryRead(bytes, out BatchHeader header) && header.NextOffset <= offset;

    private static bool Adjoins(in BatchHeader header, ReadOnlySpan<byte> following) =>
        BatchHeader.TryRead(following, out BatchHeader next) && next.BaseOffset == header.NextOffset;

    private static Walk WalkBatches(
        ReadOnlySpan<byte> bytes,
        long position,
        BatchRules rules,
        (Offset From, Offset Limit) range,
        Offset expected,
        int maxBytes
    )
    {
        (Offset from, Offset limit) = range;
        int skipped = 0;
        int at = 0;
        Segment segment = rules.Segment;
        bool needsAnchors =
            segment.BaseOffset < rules.Log.GapsBelow && !segment.Validated.Contains((int)position, (int)position + bytes.Length);
        AnchorCursor? anchors = needsAnchors && (rules.MayBlock || segment.IsOpen) ? new(segment.Index, rules.MayBlock) : null;
        while (BatchHeader.TryRead(bytes[at..], out BatchHeader header))
        {
            if (expected >= limit)
            {
                return new Walk(skipped, at - skipped, expected, 0, true, false);
            }
            if (header.SizeBytes > bytes.Length - at || (at > skipped && header.SizeBytes > maxBytes - (at - skipped)))
            {
                return new Walk(skipped, at - skipped, expected, header.SizeBytes, false, false);
            }
            Offset? anchor = null;
            if (needsAnchors && anchors?.TryFind(position + at, out anchor) != true)
            {
                // Nothing is kept, so a read that may wait for the index follows.
                return default;
            }
            // The CRC does not cover the base offset. Without an anchor, a higher one is trusted only where gaps are possible, within the
            // limit, and unless the next batch contradicts it.
            ReadOnlySpan<byte> rest = bytes[(at + header.SizeBytes)..];
            bool fits = anchor is not null
                ? header.BaseOffset == anchor
                : header.BaseOffset == expected
                    || (header.NextOffset <= limit && IsGapPlausible(header, expected, rules, rest, position + at + header.SizeBytes));
            bool sound =
                fits
                && rules.Log.Epochs.Allows(header.LeaderEpoch, header.BaseOffset)
                && BatchValidator.CheckStored(bytes.Slice(at, header.SizeBytes)) == BatchProblem.None;
            if (sound && header.NextOffset > limit)
            {
                return new Walk(skipped, at - skipped, expected, 0, true, false);
            }
            // Skip a corrupt batch before the requested offset only if the next batch confirms its end, which may be what is damaged.
            if (!sound && !(at == skipped && header.NextOffset <= from && header.BaseOffset == expected && Adjoins(header, rest)))
            {
                return new Walk(skipped, at - skipped, expected, 0, false, true);
            }
            at += header.SizeBytes;
            if (header.NextOffset <= from)
            {
                skipped = at;
            }
            expected = header.NextOffset;
        }
        bool cutOff = bytes.Length - at < BatchLayout.HeaderSizeBytes;
        return new Walk(skipped, at - skipped, expected, cutOff ? BatchLayout.HeaderSizeBytes : 0, false, !cutOff);
    }
}
