namespace StreamCoord.Tables;

/// <summary>The options of Iceberg tables. Immutable.</summary>
internal sealed record TableOptions
{
    /// <summary><c>Tables:CommitIntervalMs</c>: the longest that records wait for their commit while nobody queries the table.</summary>
    public int CommitIntervalMs { get; init; } = 60_000;

    /// <summary><c>Tables:FreshWaitMs</c>: how long loading a table waits for its newest records; 0 never waits.</summary>
    public int FreshWaitMs { get; init; } = 2_000;

    /// <summary><c>Tables:CommitBytes</c>: the memory for the rows of one commit. A silo prepares two commits at a time.</summary>
    public int CommitBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary><c>Tables:FileBytes</c>: the largest merged file. Files above a quarter of this are not merged.</summary>
    public int FileBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary><c>Tables:SnapshotsKept</c>: the number of snapshots that stay for time travel, unless they are too old.</summary>
    public int SnapshotsKept { get; init; } = 100;

    /// <summary><c>Tables:SnapshotRetentionMs</c>: the longest that a snapshot stays after the next one. Iceberg's default.</summary>
    public long SnapshotRetentionMs { get; init; } = 432_000_000;

    /// <summary><c>Tables:DeleteDelayMs</c>: how long unused files stay for running queries.</summary>
    public int DeleteDelayMs { get; init; } = 3_600_000;

    /// <summary><c>Tables:RetentionWaitBytes</c>: how much of a partition retention and compaction keep for a table that lags.</summary>
    public long RetentionWaitBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary><c>Tables:UpsertKeysMax</c>: the most keys of an upsert table. Each takes up to 80 bytes of memory.</summary>
    public int UpsertKeysMax { get; init; } = 20_000_000;
}
