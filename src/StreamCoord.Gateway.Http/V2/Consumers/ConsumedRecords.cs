using System.Text.Json;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>
/// Builds the response to one consumer read: the records as JSON, and the position changes they cause. Key and value bytes are limited,
/// more tightly when the silo is low on memory, but the first record is always included. Not thread-safe. Dispose it to release its memory.
/// </summary>
internal sealed class ConsumedRecords : IDisposable
{
    /// <summary>The maximum records per response. Each adds about 70 bytes of JSON to its key and value.</summary>
    private const int RecordsMax = 100_000;

    private readonly PooledBuffer _body = new();
    private readonly Utf8JsonWriter _writer;
    private readonly EmbeddedFormat _format;
    private readonly long _bytesMax;
    private readonly RequestMemory _memory;
    private readonly RecordDecoder? _decoder;
    private readonly Poll? _poll;
    private readonly List<(FetchPlan Plan, Offset Next)> _moves = [];
    private long _bytes;
    private int _foundCount;
    private long _takenBytes;

    /// <summary>Starts a response. With a poll, it is that of /v1.</summary>
    public ConsumedRecords(EmbeddedFormat format, long bytesMax, RequestMemory memory, RecordDecoder? decoder, Poll? poll)
    {
        (_format, _bytesMax, _memory) = (format, Math.Min(bytesMax, memory.AnswerBytesMax), memory);
        (_decoder, _poll) = (decoder, poll);
        _writer = new Utf8JsonWriter(_body, JsonReply.WriterOptions);
        if (poll is not null)
        {
            _writer.WriteStartObject();
            _writer.WritePropertyName("records");
        }
        _writer.WriteStartArray();
    }

    /// <summary>How many records it holds.</summary>
    public int Count { get; private set; }

    /// <summary>Whether nothing more fits.</summary>
    public bool IsFull { get; private set; }

    /// <summary>The number of log bytes to request in the next fetch.</summary>
    public int WantedBytes => (int)Math.Clamp(_bytesMax - _bytes, 1, int.MaxValue);

    /// <summary>The position changes made for the added records.</summary>
    public IReadOnlyList<(FetchPlan Plan, Offset Next)> Moves => _moves;

    private string Expected => _format == EmbeddedFormat.Json ? "JSON" : $"{_format} with a schema that the caller may read";

    /// <summary>Finishes and returns the response body. Do not add records afterward.</summary>
    public ReadOnlyMemory<byte> Complete()
    {
        _writer.WriteEndArray();
        if (_poll is not null)
        {
            _writer.WriteString("receipt", _poll.Receipt);
            _writer.WriteEndObject();
        }
        _writer.Flush();
        return _body.WrittenMemory;
    }

    /// <summary>Loads the schemas that <see cref="Add"/> needs.</summary>
    public async ValueTask PrepareAsync(FetchPlan plan, FetchReply reply)
    {
        if (
            _decoder is not null
            && !await _decoder.PrepareAsync(plan.Partition.Topic, reply.Data.Bytes)
            && _format.ToSchemaType() is not null
        )
        {
            RequestException.Throw(GatewayErrors.Unavailable("The schema registry is unavailable. Retry the request."));
        }
    }

    /// <summary>
    /// Adds as many fetched records as fit. <paramref name="tryAdvance"/> advances the consumer's position; if it returns false, nothing is
    /// added.
    /// </summary>
    /// <exception cref="RequestException">The next record cannot be returned: its batch is corrupt or it is not JSON.</exception>
    public void Add(FetchPlan plan, FetchReply reply, Func<FetchPlan, Offset, bool> tryAdvance)
    {
        if (RecordPage.CheckBatches(reply.Data.Bytes.Span) is { } damage)
        {
            RequestException.Throw(
                GatewayErrors.Of(ErrorCode.CorruptMessage, $"Partition {plan.Partition} cannot be read from offset {plan.From}: {damage}")
            );
        }
        (Offset next, GatewayError? problem) = FindEnd(plan, reply);
        if (problem is not null && next == plan.From && Count == 0)
        {
            RequestException.Throw(problem);
        }
        if (next == plan.From || !tryAdvance(plan, next))
        {
            return;
        }
        _moves.Add((plan, next));
        var outcomes = new TransactionOutcomes(reply, IsolationLevel.ReadCommitted);
        foreach (Range batch in Batches(reply.Data.Bytes.Span))
        {
            Write(plan, reply.Data.Bytes.Span[batch], next, outcomes);
        }
        long heldBytes = _writer.BytesCommitted + _writer.BytesPending;
        if (heldBytes > RequestMemory.UncountedBytes)
        {
            _memory.Take(heldBytes - _takenBytes);
            _takenBytes = heldBytes;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _writer.Dispose();
        _body.Dispose();
        _memory.Return(_takenBytes);
        _takenBytes = 0;
    }

    /// <summary>Returns the offset after the last valid record that fits, and the error if an invalid record stopped the scan.</summary>
    private (Offset Next, GatewayError? Problem) FindEnd(FetchPlan plan, FetchReply reply)
    {
        Offset next = plan.From;
        ReadOnlySpan<byte> bytes = reply.Data.Bytes.Span;
        bool isFirst = Count == 0;
        var outcomes = new TransactionOutcomes(reply, IsolationLevel.ReadCommitted);
        foreach (Range range in Batches(bytes))
        {
            using var reader = new RecordReader(bytes[range]);
            bool isShown = outcomes.Shows(reader.Header, bytes[range]);
            while (isShown && reader.MoveNext(out RecordView record))
            {
                if (record.Offset < plan.From)
                {
                    continue;
                }
                if (record.Offset >= reply.HighWatermark)
                {
                    return (next, null);
                }
                if (Measure(plan, record, isKey: true) + Measure(plan, record, isKey: false) is not { } sizeBytes)
                {
                    return (
                        next,
                        V2Errors.Conversion(
                            $"the record at offset {record.Offset} of partition {plan.Partition} is not {Expected}. "
                                + $"Read it with a binary-format consumer."
                        )
                    );
                }
                _bytes += sizeBytes;
                if ((_bytes > _bytesMax || IsFull) && !isFirst)
                {
                    IsFull = true;
                    return (next, null);
                }
                isFirst = false;
                IsFull = _bytes >= _bytesMax || ++_foundCount >= (_poll?.RecordsMax ?? RecordsMax);
                next = record.Offset + 1;
            }
            if (reader.Problem != BatchProblem.None)
            {
                return (
                    next,
                    GatewayErrors.Of(
                        ErrorCode.CorruptMessage,
                        $"Partition {plan.Partition} cannot be read from offset {next}: {reader.Problem.Describe()}"
                    )
                );
            }
            next = Offset.Max(next, Offset.Min(reader.Header.NextOffset, reply.HighWatermark));
        }
        return (next, null);
    }

    private void Write(FetchPlan plan, ReadOnlySpan<byte> batch, Offset end, TransactionOutcomes outcomes)
    {
        using var reader = new RecordReader(batch);
        bool isShown = outcomes.Shows(reader.Header, batch);
        while (isShown && reader.MoveNext(out RecordView record) && record.Offset < end)
        {
            if (record.Offset < plan.From)
            {
                continue;
            }
            Count++;
            if (_poll is not null)
            {
                RecordJson.Write(_writer, plan.Partition, record, _decoder);
                continue;
            }
            _writer.WriteStartObject();
            _writer.WriteString("topic", plan.Partition.Topic);
            WriteData("key", DataOf(plan, record, isKey: true));
            WriteData("value", DataOf(plan, record, isKey: false));
            if (_format == EmbeddedFormat.Binary)
            {
                _decoder?.Write(_writer, plan.Partition.Topic, record.Key, record.Value, record.Headers);
            }
            _writer.WriteNumber("partition", plan.Partition.Partition);
            _writer.WriteNumber("offset", record.Offset.Value);
            _writer.WriteEndObject();
        }
    }

    // Returns null if the key or value is not in the consumer's format.
    private int? Measure(FetchPlan plan, in RecordView record, bool isKey)
    {
        NullableBytes data = isKey ? record.Key : record.Value;
        Decoded? decoded = _decoder?.Decode(plan.Partition.Topic, data, record.Headers, isKey);
        return _format switch
        {
            _ when data.IsNull => 0,
            EmbeddedFormat.Binary => data.Span.Length + (decoded?.Json.Length ?? 0),
            EmbeddedFormat.Json => IsJson(data) ? data.Span.Length : null,
            _ => decoded?.Schema.Type == _format.ToSchemaType() ? decoded?.Json.Length : null,
        };
    }

    private NullableBytes DataOf(FetchPlan plan, scoped in RecordView record, bool isKey)
    {
        NullableBytes data = isKey ? record.Key : record.Value;
        return data.IsNull || _format.ToSchemaType() is null
            ? data
            : _decoder!.Decode(plan.Partition.Topic, data, record.Headers, isKey)?.Json
                ?? throw new RequestException(GatewayErrors.Unavailable("A schema or its ACLs changed during the request. Retry it."));
    }

    private void WriteData(string name, NullableBytes data)
    {
        if (data.IsNull)
        {
            _writer.WriteNull(name);
        }
        else if (_format == EmbeddedFormat.Binary)
        {
            _writer.WriteBase64String(name, data.Span);
        }
        else
        {
            _writer.WritePropertyName(name);
            _writer.WriteRawValue(data.Span, skipInputValidation: true);
        }
    }

    private static List<Range> Batches(ReadOnlySpan<byte> bytes)
    {
        var ranges = new List<Range>();
        var sequence = new BatchSequence(bytes);
        int from = 0;
        while (sequence.MoveNext(out _, out _))
        {
            ranges.Add(from..sequence.ConsumedBytes);
            from = sequence.ConsumedBytes;
        }
        return ranges;
    }

    private static bool IsJson(NullableBytes data)
    {
        if (data.IsNull)
        {
            return true;
        }
        var reader = new Utf8JsonReader(data.Span);
        try
        {
            return JsonDocumentIsWhole(ref reader);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static bool JsonDocumentIsWhole(ref Utf8JsonReader reader)
    {
        if (!reader.Read())
        {
            return false;
        }
        reader.Skip();
        return !reader.Read();
    }
}

/// <summary>A read in /v1, with the receipt that its response carries.</summary>
internal sealed record Poll(string Receipt, int RecordsMax);
