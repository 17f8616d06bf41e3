using StreamCoord.Configuration;

namespace StreamCoord.Log.Tiering;

/// <summary>The options of tiered storage. Immutable.</summary>
public sealed record TierOptions
{
    /// <summary>The size at which a partition's new records are uploaded. Up to four objects are in memory.</summary>
    [Option("Tier:ObjectBytes", min: Sizes.KiB, max: 512 * Sizes.MiB)]
    public int ObjectBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>The longest that fewer records wait for their upload. Each upload is a paid request.</summary>
    [Option("Tier:UploadIntervalMs", min: 0)]
    public int UploadIntervalMs { get; init; } = 900_000;

    /// <summary>The limit for a silo's uploads of new records; 0 for none.</summary>
    [Option("Tier:UploadBytesPerSecond", min: 0)]
    public long UploadBytesPerSecond { get; init; }

    /// <summary>The memory for downloaded records. A sequential reader uses up to 36 MiB.</summary>
    [Option("Tier:CacheBytes", min: 8 * Sizes.MiB, max: long.MaxValue / 4)]
    public long CacheBytes { get; init; } = 128 * 1024 * 1024;

    /// <summary>How long unused objects stay for readers, and how often they are deleted.</summary>
    [Option("Tier:DeleteDelayMs", min: 100)]
    public int DeleteDelayMs { get; init; } = 300_000;

    /// <summary>Whether a leader downloads and checks records before they leave its disk, unless it has just uploaded them.</summary>
    [Option("Tier:ReadBack")]
    public bool ReadBack { get; init; } = true;

    /// <summary>How many entries of a manifest move to a page together.</summary>
    internal int PageEntries { get; init; } = 24;
}
