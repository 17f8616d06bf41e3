namespace StreamCoord.Grains.Migrations;

/// <summary>A topic in the legacy grain storage format, which predates the znode tree. Immutable.</summary>
internal sealed record StoredTopicState
{
    public Guid TopicId { get; init; }

    public int PartitionCount { get; init; }

    public IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    public bool IsBeingDeleted { get; init; }
}
