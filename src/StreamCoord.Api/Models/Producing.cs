using System.Text.Json.Serialization;

namespace StreamCoord.Api.Models;

/// <summary>A topic to create. What is left out has the cluster's default.</summary>
public sealed record TopicCreation(
    string Name,
    int? Partitions = null,
    short? ReplicationFactor = null,
    IReadOnlyDictionary<string, string>? Configs = null
);

/// <summary>A new topic.</summary>
public sealed record CreatedTopic(string Name, string TopicId, int Partitions, int ReplicationFactor);

/// <summary>A record to produce.</summary>
public sealed class RecordToProduce
{
    private bool _namesValue;

    /// <summary>The key as text.</summary>
    public string? Key { get; set; }

    /// <summary>A key that is not text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? KeyBase64 { get; set; }

    /// <summary>The value as text. An explicit null writes a tombstone.</summary>
    public string? Value
    {
        get;
        set => (field, _namesValue) = (value, true);
    }

    /// <summary>A value that is not text.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public byte[]? ValueBase64 { get; set; }

    /// <summary>The headers, in order.</summary>
    public IReadOnlyList<HeaderData>? Headers { get; set; }

    /// <summary>By default, the key decides.</summary>
    public int? Partition { get; set; }

    /// <summary>Milliseconds since 1970. By default, the silo's time.</summary>
    public long? Timestamp { get; set; }

    /// <summary>Tells a forgotten value from a tombstone.</summary>
    public bool LacksValue() => !_namesValue && ValueBase64 is null;
}

/// <summary>Several records to produce.</summary>
public sealed record RecordsToProduce(IReadOnlyList<RecordToProduce> Records);

/// <summary>Where a committed record is.</summary>
public sealed record ProducedRecord(string Topic, int Partition, long Offset, long Timestamp);

/// <summary>Where the records of a batch are, in the order of the request.</summary>
public sealed record ProducedRecords(IReadOnlyList<ProducedRecord> Records);
