using StreamCoord.Configuration;

namespace StreamCoord.Tables;

/// <summary>The options of Iceberg tables. Immutable.</summary>
internal sealed record TableOptions
{
    /// <summary>The longest that records wait for their commit while nobody queries the table.</summary>
    [Option("Tables:CommitIntervalMs", min: 1_000)]
    public int CommitIntervalMs { get; init; } = 60_000;

    /// <summary>How long loading a table waits for its newest records; 0 never waits.</summary>
    [Option("Tables:FreshWaitMs", min: 0, max: 600_000)]
    public int FreshWaitMs { get; init; } = 2_000;

    /// <summary>The memory for the rows of one commit. A silo prepares two commits at a time.</summary>
    [Option("Tables:CommitBytes", min: Sizes.MiB, max: 256 * Sizes.MiB)]
    public int CommitBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>The largest merged file. Files above a quarter of this are not merged.</summary>
    [Option("Tables:FileBytes", min: Sizes.MiB, max: 256 * Sizes.MiB)]
    public int FileBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>The number of snapshots that stay for time travel, unless they are too old.</summary>
    [Option("Tables:SnapshotsKept", min: 1, max: 10_000)]
    public int SnapshotsKept { get; init; } = 100;

    /// <summary>The longest that a snapshot stays after the next one. Iceberg's default.</summary>
    [Option("Tables:SnapshotRetentionMs", min: 0)]
    public long SnapshotRetentionMs { get; init; } = 432_000_000;

    /// <summary>How long unused files stay for running queries.</summary>
    [Option("Tables:DeleteDelayMs", min: 100)]
    public int DeleteDelayMs { get; init; } = 3_600_000;

    /// <summary>How much of a partition retention and compaction keep for a table that lags.</summary>
    [Option("Tables:RetentionWaitBytes", min: 0)]
    public long RetentionWaitBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary>The most keys of an upsert table. Each takes up to 80 bytes of memory.</summary>
    [Option("Tables:UpsertKeysMax", min: 1, max: 1_000_000_000)]
    public int UpsertKeysMax { get; init; } = 20_000_000;
}
