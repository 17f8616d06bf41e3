using StreamCoord.Backups;
using StreamCoord.Coordination.Tree;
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
    TimeProvider time
)
{
    private const int ReadBytesMax = 1024 * 1024;
    private const int SegmentBytesMax = 16 * 1024 * 1024;

    /// <summary>The same limit as for the log's own segments.</summary>
    private const long OffsetSpanMax = int.MaxValue;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(60);

    private readonly string _directory = LogLayout.DirectoryOf(cut.TopicId, cut.Partition.Partition);
    private Offset _base = Offset.None;
    private Offset _start = cut.Start;
    private Offset _next = cut.Start;
    private Offset _gapsBelow = Offset.Zero;
    private bool _isComplete;

    /// <summary>Copies the partition.</summary>
    /// <exception cref="BackupFailedException">The partition could not be read.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!_isComplete && _next < cut.End)
        {
            using RecordData data = await ReadAsync(cancellationToken);
            int taken = 0;
            while (taken < data.Bytes.Length && !_isComplete)
            {
                taken += Take(data.Bytes.Span[taken..], out bool isFull);
                if (isFull)
                {
                    await FinishSegmentAsync(cancellationToken);
                }
            }
        }
        await FinishSegmentAsync(cancellationToken);
        if (cut.End > Offset.Zero)
        {
            await files.WriteAsync($"{_directory}/{LogLayout.StateFileName}", LogLayout.StateOf(_start, _gapsBelow), cancellationToken);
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
                _base = header.BaseOffset;
            }
            _gapsBelow = header.BaseOffset > _next ? header.BaseOffset : _gapsBelow;
            segment.Write(batch);
            _next = header.NextOffset;
            taken = sequence.ConsumedBytes;
        }
        return sequence.Problem == BatchProblem.None
            ? taken
            : throw new BackupFailedException($"{cut.Partition} could not be read at offset {_next}: {sequence.Problem.Describe()}");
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

    // Retries, because the partition's leader may be changing.
    private async Task<RecordData> ReadAsync(CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        while (true)
        {
            FetchReply reply = await FetchAsync();
            if (reply.Error == ErrorCode.None && reply.Data.Bytes.Length > 0)
            {
                return reply.Data;
            }
            reply.Data.Dispose();
            if (reply.Error == ErrorCode.OffsetOutOfRange && reply.LogStartOffset > _next)
            {
                // Records were deleted while they were copied.
                _next = _start = Offset.Min(reply.LogStartOffset, cut.End);
                _isComplete = _next == cut.End;
                return RecordData.Empty;
            }
            if (reply.Error is ErrorCode.CorruptMessage or ErrorCode.UnknownTopicOrPartition || time.GetElapsedTime(started) > RetryMax)
            {
                throw new BackupFailedException(
                    $"{cut.Partition} could not be read at offset {_next}: {reply.Message ?? "the records no longer exist."}"
                );
            }
            await Task.Delay(RetryDelay, time, cancellationToken);
        }
    }

    private async Task<FetchReply> FetchAsync()
    {
        try
        {
            return await partition.Fetch(new FetchRequest(_next, ReadBytesMax, MaxWaitMs: 0));
        }
        catch (Exception failure) when (failure is OrleansException or TimeoutException)
        {
            return new FetchReply(ErrorCode.NotLeaderOrFollower, failure.Message, RecordData.Empty, Offset.None, Offset.None, Offset.None);
        }
    }
}
