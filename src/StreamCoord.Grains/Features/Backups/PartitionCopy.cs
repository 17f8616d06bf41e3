using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Records;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Copies one partition's batches, unchanged, up to the backup point, into segments small enough to fit in memory. For the znode log it
/// stops after the backup's zxid. Used once, by one caller, which owns the segment buffer.
/// </summary>
internal sealed class PartitionCopy(
    PartitionCut cut,
    Zxid zxid,
    MemoryStream segment,
    Func<string, ArraySegment<byte>, Task> write,
    UploadedPart? uploaded
)
{
    private const int SegmentBytesMax = 16 * 1024 * 1024;

    /// <summary>The same limit as for the log's own segments.</summary>
    private const long OffsetSpanMax = int.MaxValue;

    private readonly string _directory = LogLayout.DirectoryOf(cut.TopicId, cut.Partition.Partition);
    private Offset _base = Offset.None;
    private Offset _start = cut.Start;
    private Offset _next = new(uploaded?.End ?? cut.Start.Value);
    private Offset _gapsBelow = Offset.Zero;
    private LeaderEpoch _epoch = cut.Epoch;
    private bool _isComplete;

    /// <summary>Receives the offset below which no record is needed any more.</summary>
    public Action<Offset>? Advanced { get; init; }

    /// <summary>True if records were deleted before they could be copied.</summary>
    public bool HasMissedRecords => _start > cut.Start;

    /// <summary>Whether a batch of the znode log belongs to a transaction after the backup's.</summary>
    public static bool IsAfter(Zxid zxid, ReadOnlySpan<byte> batch)
    {
        using var records = new RecordReader(batch);
        return records.MoveNext(out RecordView first) && TreeRecords.ZxidOf(first.Key.Span, first.Value.Span) is { } found && found > zxid;
    }

    /// <summary>Copies the partition from a source that reads it from an offset on.</summary>
    public async Task RunAsync(Func<Offset, IAsyncEnumerable<LogChunk>> read)
    {
        if (uploaded is not null)
        {
            await write($"{_directory}/{LogLayout.SnapshotName(_next)}", uploaded.Producers);
        }
        if (_next < cut.End)
        {
            await CopyBatchesAsync(read(_next));
        }
        await FinishSegmentAsync();
        if (_next < cut.End && cut.TopicId != TreePartition.TopicId)
        {
            // A read skips batches without records if others follow. The restored log must still end at the backup point.
            byte[] filler = MirrorBatches.Filler(cut.End + -1, 1);
            BatchPatch.SetLeaderEpoch(filler, _epoch);
            Take(filler, out _);
            await FinishSegmentAsync();
        }
        if (cut.End > Offset.Zero)
        {
            await write(
                $"{_directory}/{LogLayout.StateFileName}",
                LogLayout.StateOf(_start, Offset.Max(_start, new(uploaded?.End ?? 0)), _gapsBelow)
            );
        }
    }

    private async Task CopyBatchesAsync(IAsyncEnumerable<LogChunk> chunks)
    {
        await foreach (LogChunk chunk in chunks)
        {
            if (chunk.IsReset)
            {
                // Records were deleted while they were copied.
                _next = _start = Offset.Min(chunk.Next, cut.End);
            }
            for (int taken = 0; taken < chunk.Batches.Length; )
            {
                taken += Take(chunk.Batches.Span[taken..], out bool isFull);
                if (_isComplete)
                {
                    return;
                }
                if (isFull)
                {
                    await FinishSegmentAsync();
                }
            }
            Advanced?.Invoke(_next);
        }
    }

    /// <summary>Copies batches until the segment is full. Returns the number of bytes consumed.</summary>
    private int Take(ReadOnlySpan<byte> bytes, out bool isFull)
    {
        isFull = false;
        int taken = 0;
        var sequence = new BatchSequence(bytes);
        while (sequence.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            if (header.BaseOffset >= cut.End || (cut.TopicId == TreePartition.TopicId && IsAfter(zxid, batch)))
            {
                _isComplete = true;
                return taken;
            }
            if (header.NextOffset <= _next)
            {
                // An object may begin with records that were deleted since.
                taken = sequence.ConsumedBytes;
                continue;
            }
            isFull =
                segment.Length > 0 && (segment.Length + header.SizeBytes > SegmentBytesMax || header.LastOffset - _base > OffsetSpanMax);
            if (isFull)
            {
                return taken;
            }
            if (segment.Length == 0)
            {
                // The first segment begins at the start offset or the snapshot, even if compaction has left a gap there. Otherwise a
                // consumer whose offset is in the gap would be out of range.
                bool isAfterGap = _base == Offset.None && _next < header.BaseOffset;
                _base = isAfterGap && header.LastOffset - _next <= OffsetSpanMax ? _next : header.BaseOffset;
            }
            _gapsBelow = header.BaseOffset > _next ? header.BaseOffset : _gapsBelow;
            segment.Write(batch);
            (_next, _epoch) = (header.NextOffset, header.LeaderEpoch);
            taken = sequence.ConsumedBytes;
        }
        return taken;
    }

    private async Task FinishSegmentAsync()
    {
        if (segment.Length > 0)
        {
            var content = new ArraySegment<byte>(segment.GetBuffer(), 0, (int)segment.Length);
            await write($"{_directory}/{LogLayout.SegmentName(_base)}", content);
            segment.SetLength(0);
        }
    }
}
