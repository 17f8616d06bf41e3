using System.IO.Pipelines;
using System.Text.Json;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Writes a fetch result as a page of records. Batch CRCs are checked before the first byte is written. Omits control records, and records
/// before the requested offset or at or after the high watermark. Not thread-safe.
/// </summary>
internal sealed class RecordPage(
    int partition,
    Offset from,
    FetchReply reply,
    IsolationLevel isolation,
    PipeWriter output,
    RequestMemory memory,
    TimeProvider time,
    TopicDecoder? decoder
) : IDisposable
{
    private const int PieceBytes = 64 * 1024;

    /// <summary>Compressed batches can expand greatly as JSON. A page ends at this size and reports the next offset.</summary>
    private const long JsonBytesMax = 64 * 1024 * 1024;

    private readonly Utf8JsonWriter _writer = new(output, JsonReply.WriterOptions);
    private readonly TransactionOutcomes _outcomes = new(reply, isolation);
    private Offset _next = from;
    private long _sentBytes;
    private bool _full;

    private long WrittenBytes => _writer.BytesCommitted + _writer.BytesPending;

    /// <summary>Validates the batches. Returns an error message, or null if all are intact.</summary>
    public static string? CheckBatches(ReadOnlySpan<byte> bytes)
    {
        var sequence = new BatchSequence(bytes);
        while (sequence.MoveNext(out _, out ReadOnlySpan<byte> batch))
        {
            BatchProblem problem = BatchValidator.CheckStored(batch);
            if (problem != BatchProblem.None)
            {
                return problem.Describe();
            }
        }
        return sequence.Problem == BatchProblem.None ? null : sequence.Problem.Describe();
    }

    /// <summary>Streams the page. The response headers must already be set.</summary>
    /// <exception cref="RequestException">A batch with a valid CRC cannot be decoded.</exception>
    /// <exception cref="IOException">The client stopped reading while other requests wait for memory.</exception>
    public async Task WriteAsync(CancellationToken stop)
    {
        _writer.WriteStartObject();
        _writer.WriteStartArray("records");
        await (decoder?.PrepareAsync(reply.Data.Bytes) ?? Task.CompletedTask);
        ReadOnlyMemory<byte> rest = reply.Data.Bytes;
        while (!_full && BatchHeader.TryRead(rest.Span, out BatchHeader header))
        {
            await WriteBatchAsync(rest[..header.SizeBytes], stop);
            rest = rest[header.SizeBytes..];
        }
        _writer.WriteEndArray();
        _writer.WriteNumber("next_offset", _next.Value);
        _writer.WriteNumber("high_watermark", reply.HighWatermark.Value);
        _writer.WriteNumber("last_stable_offset", reply.LastStableOffset.Value);
        if (reply.TopicId is { } topicId)
        {
            _writer.WriteString(ExpectedTopicId.Name, topicId.ToString());
        }
        _writer.WriteEndObject();
        await SendAsync(stop);
    }

    /// <inheritdoc/>
    public void Dispose() => _writer.Dispose();

    private async ValueTask WriteBatchAsync(ReadOnlyMemory<byte> bytes, CancellationToken stop)
    {
        using var batch = new RecordCursor(bytes);
        bool isShown = _outcomes.Shows(batch.Header, bytes.Span);
        while (isShown && batch.MoveNext(out RecordSlice record))
        {
            if (record.Offset < _next)
            {
                continue;
            }
            _full = WrittenBytes >= JsonBytesMax || record.Offset >= reply.HighWatermark;
            if (_full)
            {
                return;
            }
            if (record.SizeBytes < PieceBytes)
            {
                RecordJson.Write(_writer, partition, record, decoder, _outcomes.Mark());
            }
            else
            {
                await RecordJson.WriteAsync(
                    _writer,
                    partition,
                    record,
                    () => SendIfLargeAsync(stop),
                    decoder: decoder,
                    transaction: _outcomes.Mark()
                );
            }
            _next = record.Offset + 1;
            await SendIfLargeAsync(stop);
        }
        if (batch.Problem != BatchProblem.None)
        {
            throw new RequestException(
                GatewayErrors.Of(ErrorCode.CorruptMessage, $"The records from offset {_next} cannot be read: {batch.Problem.Describe()}")
            );
        }
        _next = Offset.Max(_next, Offset.Min(batch.Header.NextOffset, reply.HighWatermark));
    }

    // Bytes that the JSON writer has committed to the pipe still need a flush.
    private ValueTask SendIfLargeAsync(CancellationToken stop) => WrittenBytes - _sentBytes < PieceBytes ? default : SendAsync(stop);

    private async ValueTask SendAsync(CancellationToken stop)
    {
        _writer.Flush();
        _sentBytes = WrittenBytes;
        await memory.SendAsync(output, time, stop);
    }
}
