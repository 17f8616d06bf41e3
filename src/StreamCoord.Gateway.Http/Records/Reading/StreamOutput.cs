using System.Buffers;
using System.IO.Pipelines;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// The output of one stream, written by one partition tail at a time. If the client stalls, all records except the last chunk sent are
/// dropped, and fetched again when it resumes. Writes reserve request memory. Thread-safe.
/// </summary>
internal sealed class StreamOutput(
    StreamPosition position,
    IsolationLevel isolation,
    PipeWriter output,
    RequestMemory memory,
    TimeProvider time,
    TopicDecoder? decoder
) : IDisposable
{
    /// <summary>How long records are held for a client that does not read.</summary>
    private static readonly TimeSpan HoldLimit = TimeSpan.FromSeconds(1);

    /// <summary>A record is held three times: as fetched, as JSON and in the socket buffer.</summary>
    private const int FormsOfARecord = 3;

    /// <summary>The largest single send: <see cref="EventWriter.PieceBytes"/> plus one small record.</summary>
    private const int PieceBytes = 2 * RequestMemory.UncountedBytes;

    private readonly EventWriter _events = new(position, decoder);

    // Guards _events, _takenBytes, the position and the output.
    private readonly SemaphoreSlim _turn = new(1);

    // The request memory currently reserved.
    private long _takenBytes;

    /// <summary>Sends the stream's last line, a comment. Later writes wait until they are canceled.</summary>
    public async Task CloseAsync(string text, CancellationToken stop)
    {
        // The turn is never released. The end of the stream cancels all writers, and Kestrel resets the connection if one is flushing.
        await _turn.WaitAsync(stop);
        _events.WriteComment(text);
        await SendAsync(stop);
    }

    /// <summary>Sends a comment line and the position from which the stream can resume.</summary>
    public Task WritePositionAsync(string text, CancellationToken stop) => WriteInTurnAsync(() => _events.WritePosition(text), stop);

    /// <summary>Moves a partition's position into another history. If it moves back, also notifies the client.</summary>
    public Task ChangeHistoryAsync(int partition, ReadHistory history, Offset? backTo, CancellationToken stop) =>
        WriteInTurnAsync(
            () =>
            {
                position.Set(partition, history);
                if (backTo is { } offset)
                {
                    position.Set(partition, offset);
                    _events.WritePosition($"partition {partition}: The newest records were given up. Resuming at offset {offset}.");
                }
            },
            stop
        );

    /// <summary>
    /// Sends a fetch result and disposes it. Returns the next offset to fetch, which is before the end of the result if the client was
    /// slow.
    /// </summary>
    public async Task<Offset> WriteAsync(int partition, Offset from, FetchReply reply, CancellationToken stop)
    {
        using RecordData data = reply.Data;
        Task entering = _turn.WaitAsync(stop);
        if (!await IsSoonAsync(entering))
        {
            data.Dispose();
            await entering;
            _turn.Release();
            return from;
        }
        await entering;
        try
        {
            return await TryTakeAsync(data, stop) ? await WriteInTurnAsync(partition, from, reply, stop) : from;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Reserves memory for a large batch, then fetches and sends it. Returns the next offset to fetch.</summary>
    /// <param name="partition">The partition.</param>
    /// <param name="from">The batch's offset.</param>
    /// <param name="sizeBytes">The batch's size.</param>
    /// <param name="fetchAsync">Fetches the batch; returns null on a transient failure.</param>
    /// <param name="stop">Ends the stream.</param>
    public async Task<Offset> WriteLargeAsync(
        int partition,
        Offset from,
        int sizeBytes,
        Func<Task<FetchReply?>> fetchAsync,
        CancellationToken stop
    )
    {
        await _turn.WaitAsync(stop);
        try
        {
            Return(_takenBytes);
            await memory.TakeAsync((long)FormsOfARecord * sizeBytes, stop);
            _takenBytes = (long)FormsOfARecord * sizeBytes;
            if (await fetchAsync() is not { Error: ErrorCode.None } reply)
            {
                // The next regular fetch handles the error.
                return from;
            }
            using RecordData data = reply.Data;
            return data.Bytes.IsEmpty ? from : await WriteInTurnAsync(partition, from, reply, stop);
        }
        finally
        {
            Return(_takenBytes);
            _turn.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Return(_takenBytes);
        _events.Dispose();
        _turn.Dispose();
    }

    private async Task WriteInTurnAsync(Action write, CancellationToken stop)
    {
        await _turn.WaitAsync(stop);
        try
        {
            write();
            await SendAsync(stop);
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<Offset> WriteInTurnAsync(int partition, Offset from, FetchReply reply, CancellationToken stop)
    {
        if (reply.Error == ErrorCode.None)
        {
            await WriteRecordsAsync(partition, reply, stop);
        }
        else
        {
            _events.WriteGap(partition, reply);
            await SendAsync(stop);
        }
        Return(_takenBytes);
        return position[partition] ?? from;
    }

    private async Task WriteRecordsAsync(int partition, FetchReply reply, CancellationToken stop)
    {
        await (decoder?.PrepareAsync(reply.Data.Bytes) ?? Task.CompletedTask);
        var outcomes = new TransactionOutcomes(reply, isolation);
        ReadOnlyMemory<byte> rest = reply.Data.Bytes;
        while (BatchHeader.TryRead(rest.Span, out BatchHeader header) && header.SizeBytes <= rest.Length)
        {
            using var batch = new RecordCursor(rest[..header.SizeBytes]);
            BatchProblem problem = BatchValidator.CheckStored(rest.Span);
            bool isShown = outcomes.Shows(header, rest.Span[..header.SizeBytes]);
            for (bool isDone = false; !isDone; )
            {
                isDone = _events.TryFinishBatch(partition, batch, problem, reply.HighWatermark, isShown, outcomes.Mark());
                int sentBytes = _events.Written.Length;
                Task sending = SendAsync(stop);
                if (!await IsSoonAsync(sending))
                {
                    batch.Dispose();
                    reply.Data.Dispose();
                    await AwaitSlowClientAsync(sending, sentBytes);
                    return;
                }
                await sending;
            }
            rest = rest[header.SizeBytes..];
        }
    }

    // Keep a reservation only for a large record that is still buffered. A small chunk is within every connection's allowance.
    private async Task AwaitSlowClientAsync(Task sending, int sentBytes)
    {
        Return(Math.Max(0, _takenBytes - (sentBytes <= PieceBytes ? 0 : sentBytes)));
        await sending;
    }

    /// <summary>
    /// Reserves memory for writing the records. If it has to wait, drops the records, keeps the reservation for the next attempt and
    /// returns false.
    /// </summary>
    private async ValueTask<bool> TryTakeAsync(RecordData data, CancellationToken stop)
    {
        long plainBytes = BatchCompression.EstimateDecompressedBytes(data.Bytes.Span);
        long neededBytes =
            data.Bytes.Length + plainBytes <= RequestMemory.UncountedBytes ? 0 : ((long)FormsOfARecord * data.Bytes.Length) + plainBytes;
        if (neededBytes <= _takenBytes)
        {
            return true;
        }
        Return(_takenBytes);
        Task taking = memory.TakeAsync(neededBytes, stop);
        bool isThere = taking.IsCompleted;
        if (!isThere)
        {
            data.Dispose();
        }
        await taking;
        _takenBytes = neededBytes;
        return isThere;
    }

    private void Return(long sizeBytes)
    {
        if (sizeBytes > 0)
        {
            _takenBytes -= sizeBytes;
            memory.Return(sizeBytes);
        }
    }

    private async Task SendAsync(CancellationToken stop)
    {
        if (_events.Written.Length <= PieceBytes)
        {
            output.Write(_events.Written.Span);
            _events.Clear();
            await output.FlushAsync(stop);
            return;
        }
        for (ReadOnlyMemory<byte> rest = _events.Written; !rest.IsEmpty; rest = rest[Math.Min(rest.Length, PieceBytes)..])
        {
            output.Write(rest.Span[..Math.Min(rest.Length, PieceBytes)]);
            await memory.SendAsync(output, time, stop);
        }
        _events.Clear();
    }

    private async ValueTask<bool> IsSoonAsync(Task task)
    {
        if (!task.IsCompleted)
        {
            await task.WaitAsync(HoldLimit, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return task.IsCompleted;
    }
}
