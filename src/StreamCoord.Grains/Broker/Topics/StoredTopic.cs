using StreamCoord.Replication;

namespace StreamCoord.Grains.Topics;

/// <summary>A topic as stored in the tree. Immutable.</summary>
internal sealed record StoredTopic
{
    public required TopicId TopicId { get; init; }

    /// <summary>
    /// Each partition's replicas, used to create its leadership row. Once the row exists, the table is authoritative and this only mirrors
    /// it for tools.
    /// </summary>
    public required IReadOnlyList<Assignment> Assignments { get; init; }

    /// <summary>1 or more.</summary>
    public int PartitionCount => Assignments.Count;

    /// <summary>1 or more.</summary>
    public short ReplicationFactor => (short)Assignments[0].Target.Count;

    /// <summary>The version of the topic's znode.</summary>
    public required int Version { get; init; }

    /// <summary>The transaction that created the topic's znode.</summary>
    public required Zxid Czxid { get; init; }

    /// <summary>The effective configuration.</summary>
    public required IReadOnlyDictionary<string, string> Configs { get; init; }

    /// <summary>The transaction that made it effective.</summary>
    public Zxid ConfigZxid { get; init; }

    /// <summary>The contents of the config znode, which users can write.</summary>
    public required WrittenConfig Written { get; init; }

    /// <summary>True from the deletion request until the deletion completes.</summary>
    public required bool IsBeingDeleted { get; init; }

    /// <summary>Returns the topic with its config znode marked as invalid.</summary>
    public StoredTopic IgnoreWritten(string problem) => this with { Written = Written with { Configs = null, Problem = problem } };
}

/// <summary>The znode of a topic's configuration. Immutable.</summary>
/// <param name="Configs">The configs, or null if invalid.</param>
/// <param name="Problem">The validation error, or null if valid.</param>
/// <param name="Version">The znode's version.</param>
/// <param name="Zxid">The transaction that wrote it.</param>
internal sealed record WrittenConfig(IReadOnlyDictionary<string, string>? Configs, string? Problem, int Version, Zxid Zxid);
