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

    private static readonly PartNames KeyNames = new("key");
    private static readonly PartNames ValueNames = new("value");

    public static void Write(Utf8JsonWriter writer, int partition, scoped in RecordView record, string? transaction = null)
    {
        WriteStart(writer, partition, record.Offset, record.TimestampMs, transaction, default);
        WriteRest(writer, record.Key, record.Value, record.Headers, null);
    }

    /// <summary>Writes a committed record with the name of its topic.</summary>
    public static void Write(Utf8JsonWriter writer, TopicPartition partition, scoped in RecordView record, RecordDecoder? decoder)
    {
        WriteStart(writer, partition.Partition, record.Offset, record.TimestampMs, null, (partition.Topic, 0));
        WriteBytes(writer, KeyNames, record.Key);
        WriteBytes(writer, ValueNames, record.Value);
        decoder?.Write(writer, partition.Topic, record.Key, record.Value, record.Headers);
        WriteEnd(writer, record.Headers);
    }

    public static void Write(
        Utf8JsonWriter writer,
        int partition,
        in RecordSlice record,
        TopicDecoder? decoder = null,
        string? transaction = null,
        (string? Name, int PartitionCount) topic = default
    )
    {
        WriteStart(writer, partition, record.Offset, record.TimestampMs, transaction, topic);
        WriteRest(writer, BytesOf(record.Key), BytesOf(record.Value), record.Headers, decoder);
    }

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
        WriteStart(writer, partition, record.Offset, record.TimestampMs, transaction, (topic, partitionCount));
        await WriteBytesAsync(writer, KeyNames, record.Key, sendAsync);
        await WriteBytesAsync(writer, ValueNames, record.Value, sendAsync);
        decoder?.Records.Write(writer, decoder.Topic, BytesOf(record.Key), BytesOf(record.Value), record.Headers);
        WriteEnd(writer, record.Headers);
    }

    private static NullableBytes BytesOf(ReadOnlyMemory<byte>? bytes) => bytes is { } present ? present.Span : NullableBytes.Null;

    private static void WriteRest(
        Utf8JsonWriter writer,
        NullableBytes key,
        NullableBytes value,
        RecordHeaders headers,
        TopicDecoder? decoder
    )
    {
        WriteBytes(writer, KeyNames, key);
        WriteBytes(writer, ValueNames, value);
        decoder?.Records.Write(writer, decoder.Topic, key, value, headers);
        WriteEnd(writer, headers);
    }

    private static void WriteStart(
        Utf8JsonWriter writer,
        int partition,
        Offset offset,
        long timestampMs,
        string? transaction,
        (string? Name, int PartitionCount) topic
    )
    {
        writer.WriteStartObject();
        writer.WriteNumber("partition"u8, partition);
        writer.WriteNumber("offset"u8, offset.Value);
        writer.WriteNumber("timestamp"u8, timestampMs);
        if (topic.Name is not null)
        {
            writer.WriteString("topic"u8, topic.Name);
        }
        if (topic.PartitionCount > 0)
        {
            writer.WriteNumber("partition_count"u8, topic.PartitionCount);
        }
        if (transaction is not null)
        {
            writer.WriteString("transaction"u8, transaction);
        }
    }

    private static void WriteEnd(Utf8JsonWriter writer, RecordHeaders headers)
    {
        writer.WritePropertyName("headers"u8);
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
        PartNames names,
        ReadOnlyMemory<byte>? bytes,
        Func<ValueTask> sendAsync
    )
    {
        if (bytes is not { Length: > PieceBytes } rest)
        {
            WriteBytes(writer, names, BytesOf(bytes));
            return;
        }
        bool isText = BeginPieces(writer, names, rest.Span);
        while (!rest.IsEmpty)
        {
            ReadOnlyMemory<byte> piece = rest[..Math.Min(rest.Length, PieceBytes)];
            rest = rest[piece.Length..];
            WritePiece(writer, isText, piece.Span, isLast: rest.IsEmpty);
            await sendAsync();
        }
    }

    // In a single write, the writer would allocate six times the size of a text that needs escaping.
    private static void WritePieces(Utf8JsonWriter writer, PartNames names, ReadOnlySpan<byte> rest)
    {
        bool isText = BeginPieces(writer, names, rest);
        while (!rest.IsEmpty)
        {
            ReadOnlySpan<byte> piece = rest[..Math.Min(rest.Length, PieceBytes)];
            rest = rest[piece.Length..];
            WritePiece(writer, isText, piece, isLast: rest.IsEmpty);
        }
    }

    private static bool BeginPieces(Utf8JsonWriter writer, PartNames names, ReadOnlySpan<byte> bytes)
    {
        bool isText = Utf8.IsValid(bytes);
        writer.WritePropertyName(isText ? names.Text : names.Base64);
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

    private static void WriteBytes(Utf8JsonWriter writer, PartNames names, NullableBytes bytes)
    {
        if (bytes.IsNull)
        {
            writer.WriteNull(names.Text);
        }
        else if (bytes.Span.Length > PieceBytes)
        {
            WritePieces(writer, names, bytes.Span);
        }
        else if (Utf8.IsValid(bytes.Span))
        {
            writer.WriteString(names.Text, bytes.Span);
        }
        else
        {
            writer.WriteBase64String(names.Base64, bytes.Span);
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

    private sealed class PartNames(string name)
    {
        public JsonEncodedText Text { get; } = JsonEncodedText.Encode(name);

        public JsonEncodedText Base64 { get; } = JsonEncodedText.Encode($"{name}_base64");
    }
}
