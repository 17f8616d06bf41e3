namespace StreamCoord.Mirrors;

/// <summary>The steps of a mirrored topic, in order. The numbers are stored.</summary>
internal enum MirrorStep
{
    /// <summary>Records that the source lacks are being saved and removed.</summary>
    Truncating = 0,

    /// <summary>The topic follows the source.</summary>
    Copying = 1,

    /// <summary>The source's topic is no longer the one that was copied. An operator must decide.</summary>
    Stopped = 2,

    /// <summary>The promotion is decided, and the last copies are being committed.</summary>
    Finishing = 3,

    /// <summary>Open transactions are being aborted, and producer state is being cleared.</summary>
    Sealing = 4,

    /// <summary>The topic is writable.</summary>
    Promoted = 5,
}

/// <summary>A mirror's state.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Servers">The source's bootstrap servers.</param>
/// <param name="Settings">What it copies.</param>
/// <param name="IsPromoted">Whether it was promoted as a whole.</param>
/// <param name="Topics">Its topics, by name.</param>
/// <param name="Groups">The source's groups that read these topics.</param>
/// <param name="ZNodes">Its znodes, if it has any.</param>
/// <param name="Problems">What keeps it from copying or blocks a move.</param>
/// <param name="Warnings">What was or may be lost.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirrorStatus")]
internal sealed record MirrorStatus(
    [property: Id(0)] string Name,
    [property: Id(1)] string Servers,
    [property: Id(2)] MirrorSettings Settings,
    [property: Id(3)] bool IsPromoted,
    [property: Id(4)] MirroredTopicStatus[] Topics,
    [property: Id(5)] MirroredGroupStatus[] Groups,
    [property: Id(6)] MirroredZNodeStatus? ZNodes,
    [property: Id(7)] string[] Problems,
    [property: Id(8)] string[] Warnings
)
{
    /// <summary>Whether it should copy, but cannot read its source. The lag is then unknown.</summary>
    [Id(9)]
    public bool IsDisconnected { get; init; }
}

/// <summary>A mirrored topic. Its lag counts offsets, up to the source's last known end; null if that is unknown.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirroredTopicStatus")]
internal sealed record MirroredTopicStatus(
    [property: Id(0)] string Name,
    [property: Id(1)] MirrorStep Step,
    [property: Id(2)] int Partitions,
    [property: Id(3)] long? Lag,
    [property: Id(4)] long[] PromotedAt
)
{
    /// <summary>The id of the copy, or null if it is not known.</summary>
    [Id(5)]
    public TopicId? TopicId { get; init; }
}

/// <summary>A group of the source. Once it has moved here, its offsets are no longer copied.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirroredGroupStatus")]
internal sealed record MirroredGroupStatus(
    [property: Id(0)] string Name,
    [property: Id(1)] bool HasMoved,
    [property: Id(2)] bool IsActiveAtSource
);

/// <summary>A mirror's znodes. Zxid is the source's last applied transaction. The lag counts records of its log; null if unknown.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.MirroredZNodeStatus")]
internal sealed record MirroredZNodeStatus(
    [property: Id(0)] MirrorStep Step,
    [property: Id(1)] long Zxid,
    [property: Id(2)] long? Lag,
    [property: Id(3)] string? Problem,
    [property: Id(4)] string[] Warnings
);

/// <summary>What a mirror would copy, what would keep it from that, and what it would leave behind.</summary>
internal sealed record MirrorForecast(
    string ClusterId,
    int Topics,
    int Partitions,
    long Offsets,
    long? Bytes,
    int Groups,
    int Acls,
    string[] Problems,
    string[] LeftBehind
)
{
    /// <summary>What to do or know before the clients move.</summary>
    public string[] Advice { get; init; } = [];
}
