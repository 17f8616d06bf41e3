using Confluent.Kafka;
using StreamCoord.Client;
using StreamCoord.Records;

namespace StreamCoord.Serializers;

/// <summary>Applies Confluent's serializers to the records of StreamCoord's producer and consumer, including their headers.</summary>
public static class ConfluentRecords
{
    /// <summary>Returns the record with a serialized key.</summary>
    public static Task<OutgoingRecord> WithKeyAsync<T>(this OutgoingRecord record, string topic, T key, IAsyncSerializer<T> serializer) =>
        WriteAsync(record, MessageComponentType.Key, topic, key, serializer);

    /// <summary>Returns the record with a serialized value.</summary>
    public static Task<OutgoingRecord> WithValueAsync<T>(
        this OutgoingRecord record,
        string topic,
        T value,
        IAsyncSerializer<T> serializer
    ) => WriteAsync(record, MessageComponentType.Value, topic, value, serializer);

    /// <summary>Deserializes the record's key.</summary>
    public static Task<T> ReadKeyAsync<T>(this ConsumedRecord record, IAsyncDeserializer<T> deserializer) =>
        deserializer.DeserializeAsync(record.Key.GetValueOrDefault(), record.Key is null, ContextOf(record, MessageComponentType.Key));

    /// <summary>Deserializes the record's value.</summary>
    public static Task<T> ReadValueAsync<T>(this ConsumedRecord record, IAsyncDeserializer<T> deserializer) =>
        deserializer.DeserializeAsync(
            record.Value.GetValueOrDefault(),
            record.Value is null,
            ContextOf(record, MessageComponentType.Value)
        );

    private static async Task<OutgoingRecord> WriteAsync<T>(
        OutgoingRecord record,
        MessageComponentType part,
        string topic,
        T data,
        IAsyncSerializer<T> serializer
    )
    {
        Headers headers = [];
        foreach (RecordHeader header in record.Headers.Span)
        {
            headers.Add(header.Name, header.Value?.ToArray());
        }
        byte[]? bytes = await serializer.SerializeAsync(data, new SerializationContext(part, topic, headers)).ConfigureAwait(false);
        return record with
        {
            Key = part == MessageComponentType.Key ? KeepNull(bytes) : record.Key,
            Value = part == MessageComponentType.Value ? KeepNull(bytes) : record.Value,
            Headers = headers.Select(header => new RecordHeader(header.Key, KeepNull(header.GetValueBytes()))).ToArray(),
        };
    }

    private static SerializationContext ContextOf(ConsumedRecord record, MessageComponentType part)
    {
        Headers headers = [];
        foreach (RecordHeaderView header in record.Headers)
        {
            headers.Add(header.Name, header.Value.IsNull ? null : header.Value.Span.ToArray());
        }
        return new SerializationContext(part, record.Partition.Topic, headers);
    }

    private static ReadOnlyMemory<byte>? KeepNull(byte[]? bytes) =>
        bytes is null ? default(ReadOnlyMemory<byte>?) : new ReadOnlyMemory<byte>(bytes);
}
