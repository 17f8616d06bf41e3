using System.Text.Json.Serialization;

namespace StreamCoord.Grains.Groups;

/// <summary>A group's offset in a partition of a deleted topic. Stored as JSON.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.SavedOffset")]
internal sealed record SavedOffset(
    [property: Id(0)] string Group,
    [property: Id(1)] int Partition,
    [property: Id(2)] long Offset,
    [property: Id(3)] int LeaderEpoch,
    [property: Id(4)] string Metadata,
    [property: Id(5)] int? StoredIn = null,
    [property: Id(6), JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] SavedReading? Reading = null
);

/// <summary>The offsets that one node has, and the partitions of <c>__consumer_offsets</c> that it has searched.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.NodeOffsets")]
internal sealed record NodeOffsets([property: Id(0)] SavedOffset[] Offsets, [property: Id(1)] int[] Searched)
{
    /// <summary>The groups with further offsets in an open transaction.</summary>
    [Id(2)]
    public string[]? Unstable { get; init; }

    /// <summary>The producers of those transactions.</summary>
    [Id(3)]
    public long[]? Producers { get; init; }
}

/// <summary>The JSON of saved offsets.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(SavedOffset[]))]
internal sealed partial class SavedOffsetJson : JsonSerializerContext;
