using StreamCoord.Backups;
using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Copies one partition's batches, unchanged, up to the backup point, into segments small enough to fit in memory. For the znode log it
/// stops after the backup's zxid. Used once, by one caller, which owns the segment buffer.
/// </summary>
internal sealed class PartitionCopy(
    IPartitionGrain partition,
    PartitionCut cut,
    Zxid zxid,
    MemoryStream segment,
    BackupFiles files,
    TimeProvider time,
    UploadedPart? uploaded = null
)
{
    private const int SegmentBytesMax = 16 * 1024 * 1024;

    /// <summary>The same limit as for the log's own segments.</summary>
    private const long OffsetSpanMax = int.MaxValue;

    // The partition's leader may change while it is copied.
    private readonly ReadRetries _retries = new(
        error => error is not (ErrorCode.CorruptMessage or ErrorCode.UnknownTopicOrPartition),
        new Retry(time, TimeSpan.FromSeconds(60), PauseMs: 200)
    );

    private readonly string _directory = LogLayout.DirectoryOf(cut.TopicId, cut.Partition.Partition);
    private Offset _base = Offset.None;
    private Offset _start = cut.Start;
    private Offset _next = uploaded?.End ?? cut.Start;
    private Offset _gapsBelow = Offset.Zero;
    private LeaderEpoch _epoch = cut.Epoch;
    private bool _isComplete;

    /// <summary>Receives the offset below which no record is needed any more.</summary>
    public Action<Offset>? Advanced { get; init; }

    /// <summary>True if records were deleted before they could be copied.</summary>
    public bool HasMissedRecords => _start > cut.Start;

    /// <summary>Copies the partition.</summary>
    /// <exception cref="BackupFailedException">The partition could not be read.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (uploaded is not null)
        {
            await files.WriteAsync($"{_directory}/{LogLayout.SnapshotName(uploaded.End)}", uploaded.Producers, cancellationToken);
        }
        if (_next < cut.End)
        {
            await CopyBatchesAsync(cancellationToken);
        }
        await FinishSegmentAsync(cancellationToken);
        if (_next < cut.End && cut.TopicId != TreePartition.TopicId)
        {
            // A read skips batches without records if others follow. The restored log must still end at the backup point.
            byte[] filler = MirrorBatches.Filler(cut.End + -1, 1);
            BatchPatch.SetLeaderEpoch(filler, _epoch);
            Take(filler, out _);
            await FinishSegmentAsync(cancellationToken);
        }
        if (cut.End > Offset.Zero)
        {
            await files.WriteAsync(
                $"{_directory}/{LogLayout.StateFileName}",
                LogLayout.StateOf(_start, Offset.Max(_start, uploaded?.End ?? _start), _gapsBelow),
                cancellationToken
            );
        }
    }

    private async Task CopyBatchesAsync(CancellationToken cancellationToken)
    {
        var log = new InternalLog(partition, (_, reason, _) => Unreadable(reason)) { Rules = new() { Retries = _retries } };
        await foreach (LogChunk chunk in log.ReadAsync(_next, cut.End, cancellationToken))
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
                    await FinishSegmentAsync(cancellationToken);
                }
            }
            Advanced?.Invoke(_next);
        }
    }

    private BackupFailedException Unreadable(string reason) => new($"{cut.Partition} could not be read at offset {_next}: {reason}");

    /// <summary>Copies batches until the segment is full. Returns the number of bytes consumed.</summary>
    private int Take(ReadOnlySpan<byte> bytes, out bool isFull)
    {
        isFull = false;
        int taken = 0;
        var sequence = new BatchSequence(bytes);
        while (sequence.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            if (header.BaseOffset >= cut.End || IsBehindThePoint(batch))
            {
                _isComplete = true;
                return taken;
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

    private bool IsBehindThePoint(ReadOnlySpan<byte> batch)
    {
        if (cut.TopicId != TreePartition.TopicId)
        {
            return false;
        }
        using var records = new RecordReader(batch);
        return records.MoveNext(out RecordView first) && TreeRecords.ZxidOf(first.Key.Span, first.Value.Span) is { } found && found > zxid;
    }

    private async Task FinishSegmentAsync(CancellationToken cancellationToken)
    {
        if (segment.Length > 0)
        {
            var content = new ArraySegment<byte>(segment.GetBuffer(), 0, (int)segment.Length);
            await files.WriteAsync($"{_directory}/{LogLayout.SegmentName(_base)}", content, cancellationToken);
            segment.SetLength(0);
        }
    }
}
