using StreamCoord.Mirrors;

namespace StreamCoord.Grains.Mirrors;

/// <summary>A mirror as its znode stores it, in JSON. Immutable.</summary>
/// <param name="Servers">The source's bootstrap servers.</param>
/// <param name="Secret">The source with its credentials, encrypted by <see cref="SourceSecrets"/>.</param>
/// <param name="SourceClusterId">The cluster that the mirror was created for.</param>
/// <param name="Settings">What it copies.</param>
internal sealed record StoredMirror(string Servers, byte[] Secret, string SourceClusterId, MirrorSettings Settings)
{
    /// <summary>The decision to promote everything. The topics and znodes follow it, also after a crash.</summary>
    public bool IsPromoted { get; init; }

    /// <summary>The groups that have had members or commits here.</summary>
    public string[] MovedGroups { get; init; } = [];

    /// <summary>The hashes of the source's ACLs that were created here.</summary>
    public long[] CopiedAcls { get; init; } = [];
}

/// <summary>A topic as a child of its mirror's znode stores it. The copied offsets are not stored: the logs have them. Immutable.</summary>
internal sealed record MirroredTopic(string Name, Guid SourceId, MirrorStep Step)
{
    private const int WarningsMax = 20;

    /// <summary>The id of the topic here. Empty until the topic is known to be read-only.</summary>
    public Guid TopicId { get; init; }

    public int Partitions { get; init; }

    /// <summary>The source's settings when they were last applied.</summary>
    public IReadOnlyDictionary<string, string> Configs { get; init; } = new Dictionary<string, string>();

    /// <summary>Whether group offsets were copied since the topic began to follow.</summary>
    public bool HasOffsets { get; init; }

    /// <summary>A time at which no partition lagged. Kept up to date only for compacted topics.</summary>
    public long CaughtUpMs { get; init; }

    /// <summary>The end of each partition's copy, from <see cref="MirrorStep.Sealing"/> on.</summary>
    public long[] PromotedAt { get; init; } = [];

    /// <summary>Why the topic is <see cref="MirrorStep.Stopped"/>.</summary>
    public string? Problem { get; init; }

    public string[] Warnings { get; init; } = [];

    public MirroredTopic Warn(params IEnumerable<string> warnings) =>
        this with
        {
            Warnings = [.. Warnings.Union(warnings).TakeLast(WarningsMax)],
        };

    public IEnumerable<TopicPartition> ListPartitions() => Enumerable.Range(0, Partitions).Select(index => new TopicPartition(Name, index));
}
