using System.Text.Json;
using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>A topic in the Confluent REST Proxy's v2.</summary>
public sealed record V2Topic(string Name, IReadOnlyDictionary<string, string> Configs, IReadOnlyList<V2Partition> Partitions);

/// <summary>A partition with its current or most recent leader.</summary>
public sealed record V2Partition(int Partition, int Leader, IReadOnlyList<V2Replica> Replicas);

/// <summary>A replica. One on a dead broker is in sync until the leader removes it.</summary>
public sealed record V2Replica(int Broker, bool Leader, bool InSync);

/// <summary>An object without members.</summary>
public sealed record Nothing;

/// <summary>The ids of the running brokers.</summary>
public sealed record V2Brokers(IReadOnlyList<int> Brokers);

/// <summary>A partition's start and end offsets.</summary>
public sealed record V2OffsetRange(long BeginningOffset, long EndOffset);

/// <summary>Records to produce. The content type says how their keys and values are encoded.</summary>
[JsonNumberHandling(JsonNumberHandling.AllowReadingFromString)]
public sealed record V2Records(
    IReadOnlyList<V2Record> Records,
    string? KeySchema = null,
    int? KeySchemaId = null,
    string? ValueSchema = null,
    int? ValueSchemaId = null
);

/// <summary>A record to produce.</summary>
public sealed record V2Record(JsonElement? Key = null, JsonElement? Value = null, int? Partition = null);

/// <summary>The results of a produce request, in the order of its records.</summary>
public sealed record V2Reports(IReadOnlyList<V2Report> Offsets, int? KeySchemaId, int? ValueSchemaId);

/// <summary>Where a record is, or why it was not written.</summary>
public sealed record V2Report(int? Partition, long? Offset, int? ErrorCode, string? Error);

/// <summary>A consumer to create. Clients send flags and numbers also as strings, and know the last two by two names.</summary>
public sealed record CreateConsumerBody(
    string? Id = null,
    string? Name = null,
    string? Format = null,
    [property: JsonPropertyName("auto.offset.reset")] string? AutoOffsetReset = null,
    [property: JsonPropertyName("auto.commit.enable")] JsonElement? AutoCommitEnable = null,
    [property: JsonPropertyName("fetch.min.bytes")] JsonElement? FetchMinBytes = null,
    [property: JsonPropertyName("consumer.request.timeout.ms")] JsonElement? ConsumerRequestTimeoutMs = null,
    [property: JsonPropertyName("responseMinBytes")] JsonElement? ResponseMinBytes = null,
    [property: JsonPropertyName("requestWaitMs")] JsonElement? RequestWaitMs = null
);

/// <summary>A new consumer, and the address for all further requests.</summary>
public sealed record V2Consumer(string InstanceId, string BaseUri);

/// <summary>A subscription: names or a pattern.</summary>
[JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
public sealed record SubscriptionBody(IReadOnlyList<string>? Topics, string? TopicPattern = null);

/// <summary>Some partitions.</summary>
public sealed record PartitionsBody(IReadOnlyList<PartitionBody> Partitions);

/// <summary>A partition.</summary>
public sealed record PartitionBody(string Topic, int Partition);

/// <summary>Offsets to commit, or committed ones.</summary>
public sealed record OffsetsBody(IReadOnlyList<OffsetBody> Offsets);

/// <summary>An offset in a partition.</summary>
public sealed record OffsetBody(string Topic, int Partition, long Offset, string? Metadata = null);

/// <summary>Where a consumer continues.</summary>
public sealed record SeekBody(IReadOnlyList<OffsetBody>? Offsets, IReadOnlyList<TimestampBody>? Timestamps = null);

/// <summary>A time in a partition, such as 2026-02-05T19:14:42Z.</summary>
public sealed record TimestampBody(string Topic, int Partition, string Timestamp, string? Metadata = null);

/// <summary>A record that a consumer has read. Its key and value are base64 or JSON, by the consumer's format.</summary>
public sealed record V2ConsumedRecord(
    string Topic,
    JsonElement? Key,
    JsonElement? Value,
    DecodedPart? KeyDecoded,
    DecodedPart? ValueDecoded,
    ReadablePreview? KeyReadable,
    ReadablePreview? ValueReadable,
    int Partition,
    long Offset
);
