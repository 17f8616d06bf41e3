using System.Buffers;
using System.Buffers.Text;
using System.Text.Json;
using StreamCoord.Api.Models;
using StreamCoord.Clocks;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>
/// Parses one JSON line into a record, reusing its buffer for each line. Members: key, key_base64, value, value_base64, headers, timestamp,
/// partition, partition_count, transaction. Ignores offset and topic, so that exports can be imported unchanged. Not thread-safe.
/// </summary>
internal sealed class ImportRecord : IDisposable
{
    private readonly PooledBuffer _bytes = new();
    private readonly List<RecordHeader> _headers = [];
    private (int At, int Length)? _key;
    private (int At, int Length)? _value;

    /// <summary>The partition that the line names, or null.</summary>
    public int? Partition { get; private set; }

    /// <summary>The partition count of the topic that the record was read from, or null.</summary>
    public int? PartitionCount { get; private set; }

    /// <summary>The timestamp that the line names, or null.</summary>
    public long? TimestampMs { get; private set; }

    /// <summary>How an export has marked the record.</summary>
    public TransactionOutcome Transaction { get; private set; }

    /// <summary>The key.</summary>
    public NullableBytes Key => Slice(_key);

    /// <summary>The upper bound of the record's encoded size.</summary>
    public long SizeBytesMax
    {
        get
        {
            long size = RecordBatchBuilder.RecordSizeBytesMax(_key?.Length ?? 0, _value?.Length ?? 0);
            foreach (RecordHeader header in _headers)
            {
                // Two lengths, and a name of at most three bytes a character.
                size += 10 + (3L * header.Name.Length) + (header.Value?.Length ?? 0);
            }
            return size;
        }
    }

    /// <summary>Reads a line.</summary>
    /// <exception cref="LineException">The line is not a valid record object.</exception>
    public void Read(ReadOnlySpan<byte> line)
    {
        _bytes.Truncate(0);
        _headers.Clear();
        (_key, _value, TimestampMs, Partition, PartitionCount, Transaction) = (null, null, null, null, null, default);
        try
        {
            var reader = new Utf8JsonReader(line, new JsonReaderOptions { AllowTrailingCommas = true });
            ReadObject(ref reader);
            if (reader.Read())
            {
                throw new JsonException("A line must contain exactly one object.");
            }
        }
        catch (JsonException exception)
        {
            // Positions count from the start of the line; the caller adds the line's number.
            long position = (exception.BytePositionInLine ?? 0) + 1;
            throw new LineException(
                GatewayErrors
                    .InvalidRequest($"The JSON cannot be read at position {position}: {JsonErrors.Reason(exception)}")
                    .With(problem => problem with { Position = position })
            );
        }
        catch (InvalidOperationException)
        {
            throw new LineException(GatewayErrors.InvalidRequest("The line contains text that is not valid UTF-8 or UTF-16."));
        }
    }

    /// <summary>Adds the record to a batch.</summary>
    public void AppendTo(RecordBatchBuilder builder, long timestampMs) =>
        builder.Append(
            TimestampMs ?? timestampMs,
            Slice(_key),
            Slice(_value),
            System.Runtime.InteropServices.CollectionsMarshal.AsSpan(_headers)
        );

    public void Encode((PartEncoder? Key, PartEncoder? Value) encoders) =>
        (_key, _value) = (Encode(_key, encoders.Key), Encode(_value, encoders.Value));

    /// <inheritdoc/>
    public void Dispose() => _bytes.Dispose();

    private NullableBytes Slice((int At, int Length)? part) =>
        part is { } bytes ? _bytes.WrittenSpan.Slice(bytes.At, bytes.Length) : NullableBytes.Null;

    private (int At, int Length)? Encode((int At, int Length)? part, PartEncoder? encoder)
    {
        if (encoder is null || part is not { } text)
        {
            return part;
        }
        byte[] encoded = encoder.Encode(_bytes.WrittenMemory.Slice(text.At, text.Length));
        _bytes.Write(encoded);
        return (_bytes.WrittenBytes - encoded.Length, encoded.Length);
    }

    private static TransactionOutcome ReadTransaction(ref Utf8JsonReader reader) =>
        (reader.Read() && reader.TokenType == JsonTokenType.String ? reader.GetString() : null) switch
        {
            TransactionMarks.Aborted => TransactionOutcome.Aborted,
            TransactionMarks.Pending => TransactionOutcome.Pending,
            _ => throw new JsonException($"'transaction' must be '{TransactionMarks.Aborted}' or '{TransactionMarks.Pending}'."),
        };

    private void ReadObject(ref Utf8JsonReader reader)
    {
        if (!reader.Read() || reader.TokenType != JsonTokenType.StartObject)
        {
            Refuse("The line is not a JSON object. Send one object per line, without an enclosing array or separating commas.");
        }
        bool hasKey = false;
        bool hasValue = false;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            if (reader.ValueTextEquals("key"u8) || reader.ValueTextEquals("key_base64"u8))
            {
                _key = ReadOnce(ref reader, _key, ref hasKey);
            }
            else if (reader.ValueTextEquals("transaction"u8))
            {
                Transaction = ReadTransaction(ref reader);
            }
            else if (reader.ValueTextEquals("value"u8) || reader.ValueTextEquals("value_base64"u8))
            {
                _value = ReadOnce(ref reader, _value, ref hasValue);
            }
            else if (reader.ValueTextEquals("headers"u8))
            {
                ReadHeaders(ref reader);
            }
            else
            {
                ReadNumber(ref reader);
            }
        }
    }

    private (int At, int Length)? ReadOnce(ref Utf8JsonReader reader, (int At, int Length)? before, ref bool has)
    {
        bool isBase64 = reader.ValueSpan.EndsWith("_base64"u8);
        string name = reader.GetString()!;
        reader.Read();
        if (reader.TokenType is not (JsonTokenType.String or JsonTokenType.Null))
        {
            Refuse($"'{name}' is neither a string nor null.");
        }
        (int At, int Length)? read =
            reader.TokenType == JsonTokenType.Null ? null
            : isBase64 ? CopyBase64(ref reader, name)
            : CopyText(ref reader);
        if (has && (read is null != before is null || !Slice(read).Span.SequenceEqual(Slice(before).Span)))
        {
            Refuse($"The record has more than one '{name}' or its base64 form, and they differ. Specify only one.");
        }
        has = true;
        return read;
    }

    private (int At, int Length) CopyText(ref Utf8JsonReader reader)
    {
        int at = _bytes.WrittenBytes;
        int length = reader.CopyString(_bytes.GetSpan(reader.ValueSpan.Length + 1));
        _bytes.Advance(length);
        return (at, length);
    }

    private (int At, int Length) CopyBase64(ref Utf8JsonReader reader, string name)
    {
        (int at, int length) = CopyText(ref reader);
        OperationStatus status = Base64.DecodeFromUtf8InPlace(_bytes.WrittenSpan.Slice(at, length), out int decoded);
        if (status != OperationStatus.Done)
        {
            Refuse($"'{name}' is not base64.");
        }
        _bytes.Truncate(at + decoded);
        return (at, decoded);
    }

    private void ReadNumber(ref Utf8JsonReader reader)
    {
        string name = reader.GetString()!;
        reader.Read();
        switch (name)
        {
            case "timestamp" when reader.TokenType == JsonTokenType.Null:
            case "partition" when reader.TokenType == JsonTokenType.Null:
                return;
            case "timestamp"
                when reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out long seconds) && GivenTimes.IsInSeconds(seconds):
                Refuse($"Timestamp {seconds} is in seconds; use milliseconds since 1970.");
                return;
            case "timestamp" when reader.TokenType == JsonTokenType.Number && reader.TryGetInt64(out long timestampMs):
                TimestampMs = timestampMs;
                return;
            case "partition" when reader.TokenType == JsonTokenType.Number && reader.TryGetInt32(out int partition) && partition >= 0:
                Partition = partition;
                return;
            case "partition_count" when reader.TokenType == JsonTokenType.Number && reader.TryGetInt32(out int count) && count > 0:
                PartitionCount = count;
                return;
            case "offset" or "topic" or "key_decoded" or "value_decoded" or "key_readable" or "value_readable":
                reader.Skip();
                return;
            case "timestamp" or "partition" or "partition_count":
                Refuse($"'{name}' is not a whole number in range.");
                return;
            default:
                Refuse(
                    $"Unknown member '{name}'. Valid members are key, key_base64, value, value_base64, headers, timestamp and partition. "
                        + "To store each line as a value, import the file as text: with the content type text/plain, or without --json."
                );
                return;
        }
    }

    private void ReadHeaders(ref Utf8JsonReader reader)
    {
        reader.Read();
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            Refuse("'headers' is not an array.");
        }
        while (reader.Read() && reader.TokenType == JsonTokenType.StartObject)
        {
            _headers.Add(ReadHeader(ref reader));
        }
        if (reader.TokenType != JsonTokenType.EndArray)
        {
            Refuse("'headers' must contain only objects.");
        }
    }

    private RecordHeader ReadHeader(ref Utf8JsonReader reader)
    {
        string? name = null;
        ReadOnlyMemory<byte>? value = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            bool isName = reader.ValueTextEquals("name"u8);
            bool isText = reader.ValueTextEquals("value"u8);
            bool isBase64 = reader.ValueTextEquals("value_base64"u8);
            reader.Read();
            if (!(isName || isText || isBase64) || reader.TokenType is not (JsonTokenType.String or JsonTokenType.Null))
            {
                Refuse("A header must have a string 'name' and a string 'value' or 'value_base64'.");
            }
            if (isName)
            {
                name = reader.GetString();
            }
            else if (reader.TokenType == JsonTokenType.String)
            {
                (int at, int length) = isText ? CopyText(ref reader) : CopyBase64(ref reader, "value_base64");
                value = _bytes.WrittenSpan.Slice(at, length).ToArray();
            }
        }
        if (name is null)
        {
            Refuse("A header has no 'name'.");
        }
        return new RecordHeader(name, value);
    }

    [System.Diagnostics.CodeAnalysis.DoesNotReturn]
    private static void Refuse(string detail) => throw new LineException(GatewayErrors.InvalidRequest(detail));
}
