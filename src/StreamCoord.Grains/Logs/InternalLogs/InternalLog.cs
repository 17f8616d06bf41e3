using System.Runtime.CompilerServices;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Grains.InternalLogs;

/// <summary>A callback for each record of a log, with the header of its batch.</summary>
internal delegate void RecordVisitor(in BatchHeader batch, in RecordView record);

/// <summary>Creates the exception that a log's owner reports. The cause is set if the call to the leader itself failed.</summary>
internal delegate Exception LogFailure(ErrorCode error, string message, Exception? cause);

/// <summary>Reads and writes a partition for the service itself: coordinators, journals, schemas, feeds and backups. Stateless.</summary>
internal sealed class InternalLog(
    Func<FetchRequest, Task<FetchReply>> fetch,
    Func<AppendRequest, Task<AppendReply>> append,
    LogFailure fail
)
{
    private const int FetchBytesMax = 1024 * 1024;

    /// <summary>Uses the partition's leader, on whichever silo it is.</summary>
    public InternalLog(IPartitionGrain partition, LogFailure fail)
        : this(partition.Fetch, partition.Append, fail) { }

    /// <summary>Uses a replica that this silo leads.</summary>
    public InternalLog(PartitionLog log, LogFailure fail)
        : this(
            read => log.Reads.ReadAsync(read.From, read.MaxBytes),
            write => log.Stalls.WaitAsync(log.Appends.AppendAsync(write.Data, write.Acks, write.Term)),
            fail
        ) { }

    public ReadRules Rules { get; init; } = new();

    /// <summary>
    /// Appends batches only if the partition is still in the leader epoch, which fences a writer that has been replaced. On success, they
    /// are committed. After an exception, they may still be appended.
    /// </summary>
    public async Task<AppendReply> AppendAsync(ReadOnlyMemory<byte> batches, LeaderEpoch epoch)
    {
        // Not pooled, because the log may still use the bytes after a call has timed out.
        using var data = new RecordData(batches.ToArray());
        return await CallAsync(append(new AppendRequest(data, RequiredAcks.All, epoch)));
    }

    /// <summary>Reads committed batches in order. It needs a leader that serves reads, even if the range is empty.</summary>
    /// <param name="from">The first offset.</param>
    /// <param name="to">The offset that the read must reach, or null for the high watermark. The last chunk may go beyond it.</param>
    /// <param name="cancellationToken">Cancels the retries.</param>
    public async IAsyncEnumerable<LogChunk> ReadAsync(
        Offset from,
        Offset? to = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default
    )
    {
        Offset? end = to;
        do
        {
            (FetchReply reply, LogChunk chunk) = await FetchAsync(from, to, cancellationToken);
            using RecordData data = reply.Data;
            yield return chunk;

            // Later appends do not extend the read, but a log that was shortened ends it earlier.
            (from, end) = (chunk.Next, to ?? Offset.Min(end ?? reply.HighWatermark, reply.HighWatermark));
        } while (from < end);
    }

    /// <summary>Visits a chunk's records, and optionally its transaction markers with their producer id.</summary>
    public void Visit(LogChunk chunk, RecordVisitor visit, Action<long, TransactionMarker>? visitMarker = null)
    {
        var batches = new BatchSequence(chunk.Batches.Span);
        while (batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            if (header.IsControl)
            {
                if (TransactionMarker.TryRead(batch) is { } marker)
                {
                    visitMarker?.Invoke(header.ProducerId, marker);
                }
                continue;
            }
            using var records = new RecordReader(batch);
            while (records.MoveNext(out RecordView record))
            {
                if (record.Offset >= chunk.From)
                {
                    visit(header, record);
                }
            }
            if (records.Problem != BatchProblem.None && !Rules.SkipsDamage)
            {
                throw fail(ErrorCode.CorruptMessage, $"The batch at offset {header.BaseOffset} is malformed.", null);
            }
        }
    }

    /// <summary>Throws the owner's exception if the code is an error.</summary>
    public void Check(ErrorCode error, string? message)
    {
        if (error != ErrorCode.None)
        {
            throw fail(error, message ?? error.WireName(), null);
        }
    }

    /// <summary>Awaits a call to the partition, and throws the owner's exception if its silo does not respond.</summary>
    public async Task<T> CallAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw fail(ErrorCode.RequestTimedOut, failure.Brief(), failure);
        }
    }

    private async Task<(FetchReply, LogChunk)> FetchAsync(Offset from, Offset? to, CancellationToken cancellationToken)
    {
        (ErrorCode Error, string Message, Exception? Cause) problem = (ErrorCode.None, "", null);
        (FetchReply, LogChunk)? fetched = Rules.Retries is var (isTransient, retry)
            ? await retry.IdempotentAsync(TryFetchAsync, found => found is null && isTransient(problem.Error), stop: cancellationToken)
            : await TryFetchAsync();
        return fetched ?? throw fail(problem.Error, problem.Message, problem.Cause);

        async Task<(FetchReply, LogChunk)?> TryFetchAsync()
        {
            try
            {
                FetchReply reply = await fetch(new FetchRequest(from, FetchBytesMax, MaxWaitMs: 0));
                if (FindChunk(reply, from, to) is { } chunk)
                {
                    return (reply, chunk);
                }
                using RecordData unused = reply.Data;
                problem =
                    reply.Error != ErrorCode.None ? (reply.Error, reply.Message ?? reply.Error.WireName(), null)
                    : unused.Bytes.IsEmpty ? (ErrorCode.OffsetNotAvailable, $"No records are available at offset {from}.", null)
                    : (ErrorCode.CorruptMessage, $"The batch at offset {from} is malformed.", null);
            }
            catch (Exception failure) when (failure.IsUnavailable())
            {
                problem = (ErrorCode.RequestTimedOut, failure.Brief(), failure);
            }
            return null;
        }
    }

    // Returns null if the read cannot continue with this reply.
    private LogChunk? FindChunk(FetchReply reply, Offset from, Offset? to)
    {
        Offset next = from;
        var batches = new BatchSequence(reply.Data.Bytes.Span);
        while (batches.MoveNext(out BatchHeader header, out _))
        {
            next = header.NextOffset;
        }
        return reply.Error switch
        {
            ErrorCode.None when next > from => new LogChunk(from, next, reply.Data.Bytes[..batches.ConsumedBytes]),
            // Compaction may have removed the last records. A read that must reach an offset waits for them instead.
            ErrorCode.None when reply.Data.Bytes.IsEmpty && (to is null || from >= to) => new LogChunk(
                from,
                Offset.Max(from, reply.HighWatermark)
            ),
            ErrorCode.CorruptMessage when Rules.SkipsDamage && reply.SkipTo > from => new LogChunk(from, reply.SkipTo),
            ErrorCode.OffsetOutOfRange when to is null || reply.LogStartOffset > from => new LogChunk(
                from,
                reply.LogStartOffset,
                IsReset: true
            ),
            _ => null,
        };
    }
}
