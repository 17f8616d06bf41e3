using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using StreamCoord.Records;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>Streams records as <see cref="Api.Models.WholeRecord"/>, without creating that model for each.</summary>
internal static class RecordJson
{
    /// <summary>
    /// The chunk size for keys and values in <see cref="WriteAsync"/>. Escaping can make a chunk up to six times as large.
    /// </summary>
    private const int PieceBytes = 32 * 1024;

    public static void Write(Utf8JsonWriter writer, int partition, scoped in RecordView record, string? transaction = null) =>
        Write(writer, partition, record.Offset, record.TimestampMs, record.Key, record.Value, record.Headers, transaction: transaction);

    /// <summary>Writes a committed record with the name of its topic.</summary>
    public static void Write(Utf8JsonWriter writer, TopicPartition partition, scoped in RecordView record, RecordDecoder? decoder)
    {
        WriteStart(writer, partition.Partition, record.Offset, record.TimestampMs);
        writer.WriteString("topic", partition.Topic);
        WriteBytes(writer, "key", "key_base64", record.Key);
        WriteBytes(writer, "value", "value_base64", record.Value);
        decoder?.Write(writer, partition.Topic, record.Key, record.Value, record.Headers);
        WriteEnd(writer, record.Headers);
    }

    public static void Write(
        Utf8JsonWriter writer,
        int partition,
        in RecordSlice record,
        TopicDecoder? decoder = null,
        string? transaction = null
    ) =>
        Write(
            writer,
            partition,
            record.Offset,
            record.TimestampMs,
            BytesOf(record.Key),
            BytesOf(record.Value),
            record.Headers,
            decoder,
            transaction
        );

    /// <summary>Writes a possibly large record, with its key and value in chunks.</summary>
    /// <param name="writer">The JSON writer.</param>
    /// <param name="partition">The record's partition.</param>
    /// <param name="record">The record.</param>
    /// <param name="sendAsync">Called after each chunk to flush the output.</param>
    /// <param name="topic">The topic to name in the record, if any.</param>
    /// <param name="decoder">Adds the decoded key and value, if set.</param>
    /// <param name="transaction">One of <see cref="Api.Models.TransactionMarks"/>, if the record is not committed.</param>
    /// <param name="partitionCount">The number of the named topic's partitions, by which an import places the record.</param>
    public static async ValueTask WriteAsync(
        Utf8JsonWriter writer,
        int partition,
        RecordSlice record,
        Func<ValueTask> sendAsync,
        string? topic = null,
        TopicDecoder? decoder = null,
        string? transaction = null,
        int partitionCount = 0
    )
    {
        WriteStart(writer, partition, record.Offset, record.TimestampMs);
        if (topic is not null)
        {
            writer.WriteString("topic", topic);
        }
        if (partitionCount > 0)
        {
            writer.WriteNumber("partition_count", partitionCount);
        }
        if (transaction is not null)
        {
            writer.WriteString("transaction", transaction);
        }
        await WriteBytesAsync(writer, "key", "key_base64", record.Key, sendAsync);
        await WriteBytesAsync(writer, "value", "value_base64", record.Value, sendAsync);
        decoder?.Records.Write(writer, decoder.Topic, BytesOf(record.Key), BytesOf(record.Value), record.Headers);
        WriteEnd(writer, record.Headers);
    }

    private static NullableBytes BytesOf(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? present.Span : NullableBytes.Null;

    private static void Write(
        Utf8JsonWriter writer,
        int partition,
        Offset offset,
        long timestampMs,
        NullableBytes key,
        NullableBytes value,
        RecordHeaders headers,
        TopicDecoder? decoder = null,
        string? transaction = null
    )
    {
        WriteStart(writer, partition, offset, timestampMs);
        if (transaction is not null)
        {
            writer.WriteString("transaction", transaction);
        }
        WriteBytes(writer, "key", "key_base64", key);
        WriteBytes(writer, "value", "value_base64", value);
        decoder?.Records.Write(writer, decoder.Topic, key, value, headers);
        WriteEnd(writer, headers);
    }

    private static void WriteStart(Utf8JsonWriter writer, int partition, Offset offset, long timestampMs)
    {
        writer.WriteStartObject();
        writer.WriteNumber("partition", partition);
        writer.WriteNumber("offset", offset.Value);
        writer.WriteNumber("timestamp", timestampMs);
    }

    private static void WriteEnd(Utf8JsonWriter writer, RecordHeaders headers)
    {
        writer.WritePropertyName("headers");
        WriteHeaders(writer, headers);
        writer.WriteEndObject();
    }

    /// <summary>Writes the headers. For a format with fixed columns, a transaction's mark can be added as the first.</summary>
    public static void WriteHeaders(Utf8JsonWriter writer, RecordHeaders headers, string? transaction = null)
    {
        writer.WriteStartArray();
        if (transaction is not null)
        {
            WriteHeader(writer, "streamcoord.transaction", Encoding.UTF8.GetBytes(transaction));
        }
        foreach (RecordHeaderView header in headers)
        {
            WriteHeader(writer, header.Name, header.Value);
        }
        writer.WriteEndArray();
    }

    private static void WriteHeader(Utf8JsonWriter writer, string name, NullableBytes value)
    {
        writer.WriteStartObject();
        writer.WriteString("name", name);
        if (!value.IsNull && Utf8.IsValid(value.Span))
        {
            writer.WriteString("value", value.Span);
        }
        WriteBase64(writer, "value_base64", value);
        writer.WriteEndObject();
    }

    private static async ValueTask WriteBytesAsync(
        Utf8JsonWriter writer,
        string textName,
        string base64Name,
        ReadOnlyMemory<byte>? bytes,
        Func<ValueTask> sendAsync
    )
    {
        if (bytes is not { Length: > PieceBytes } rest)
        {
            WriteBytes(writer, textName, base64Name, BytesOf(bytes));
            return;
        }
        bool isText = BeginPieces(writer, textName, base64Name, rest.Span);
        while (!rest.IsEmpty)
        {
            ReadOnlyMemory<byte> piece = rest[..Math.Min(rest.Length, PieceBytes)];
            rest = rest[piece.Length..];
            WritePiece(writer, isText, piece.Span, isLast: rest.IsEmpty);
            await sendAsync();
        }
    }

    // In a single write, the writer would allocate six times the size of a text that needs escaping.
    private static void WritePieces(Utf8JsonWriter writer, string textName, string base64Name, ReadOnlySpan<byte> rest)
    {
        bool isText = BeginPieces(writer, textName, base64Name, rest);
        while (!rest.IsEmpty)
        {
            ReadOnlySpan<byte> piece = rest[..Math.Min(rest.Length, PieceBytes)];
            rest = rest[piece.Length..];
            WritePiece(writer, isText, piece, isLast: rest.IsEmpty);
        }
    }

    private static bool BeginPieces(Utf8JsonWriter writer, string textName, string base64Name, ReadOnlySpan<byte> bytes)
    {
        bool isText = Utf8.IsValid(bytes);
        writer.WritePropertyName(isText ? textName : base64Name);
        return isText;
    }

    private static void WritePiece(Utf8JsonWriter writer, bool isText, ReadOnlySpan<byte> piece, bool isLast)
    {
        if (isText)
        {
            writer.WriteStringValueSegment(piece, isLast);
        }
        else
        {
            writer.WriteBase64StringSegment(piece, isLast);
        }
    }

    private static void WriteBytes(Utf8JsonWriter writer, string textName, string base64Name, NullableBytes bytes)
    {
        if (bytes.IsNull)
        {
            writer.WriteNull(textName);
        }
        else if (bytes.Span.Length > PieceBytes)
        {
            WritePieces(writer, textName, base64Name, bytes.Span);
        }
        else if (Utf8.IsValid(bytes.Span))
        {
            writer.WriteString(textName, bytes.Span);
        }
        else
        {
            writer.WriteBase64String(base64Name, bytes.Span);
        }
    }

    private static void WriteBase64(Utf8JsonWriter writer, string name, NullableBytes bytes)
    {
        if (bytes.IsNull)
        {
            writer.WriteNull(name);
        }
        else
        {
            writer.WriteBase64String(name, bytes.Span);
        }
    }
}
