using System.Text.Json.Serialization;
using StreamCoord.Events;

namespace StreamCoord.Grains.Topics;

/// <summary>The states of a deleted topic. The last two are final.</summary>
internal enum DeletionState
{
    /// <summary>Its logs exist, and are replicated.</summary>
    Kept,

    /// <summary>It is still kept, and its groups are getting their offsets back.</summary>
    Returning,

    /// <summary>It is a topic again.</summary>
    Returned,

    /// <summary>Some of its logs may be gone.</summary>
    Purging,
}

/// <summary>The recorded decision about one deletion of a topic (ADR 0059). Stored as JSON. Immutable.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.DeletedTopic")]
internal sealed record DeletedTopic
{
    /// <summary>Identifies the deletion. The topic's id cannot, because a topic that returns keeps it.</summary>
    [Id(0)]
    public required string Id { get; init; }

    [Id(1)]
    public required string Name { get; init; }

    [Id(2)]
    public required Guid Uuid { get; init; }

    [Id(3)]
    public required int PartitionCount { get; init; }

    [Id(4)]
    public required Dictionary<string, string> Configs { get; init; }

    [Id(5)]
    public required DeletionState State { get; init; }

    [Id(6)]
    public required long DeletedMs { get; init; }

    /// <summary>How long after <see cref="DeletedMs"/> this record, and a topic that is still kept, are removed.</summary>
    [Id(7)]
    public required long KeepMs { get; init; }

    /// <summary>The name under which it is returning or has returned.</summary>
    [Id(8)]
    public string? NewName { get; init; }

    /// <summary>Who deleted it. Null if a znode requested it; the audit then has the author of <see cref="RequestZxid"/>.</summary>
    [Id(9)]
    public Origin? By { get; init; }

    [Id(10)]
    public long RequestZxid { get; init; }

    /// <summary>The configs that it gets in place of its own when it returns.</summary>
    [Id(13)]
    public Dictionary<string, string>? Overrides { get; init; }

    /// <summary>The version of the record's znode.</summary>
    [Id(11), JsonIgnore]
    public int Version { get; init; }

    /// <summary>The transaction that wrote that version.</summary>
    [Id(12), JsonIgnore]
    public Zxid Zxid { get; init; }

    [JsonIgnore]
    public TopicId TopicId => new(Uuid);

    [JsonIgnore]
    public bool IsKept => State is DeletionState.Kept or DeletionState.Returning;

    /// <summary>Returns the <see cref="Id"/> for the topic whose znode a transaction has created.</summary>
    public static string IdOf(Zxid created) => $"{created.Value:x}";
}

/// <summary>The JSON of deleted topics.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, UseStringEnumConverter = true)]
[JsonSerializable(typeof(DeletedTopic))]
internal sealed partial class DeletedTopicJson : JsonSerializerContext;
