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

    /// <summary>The memory for the rows of one commit, up to 1/64 of the heap. A silo prepares up to two commits at a time.</summary>
    public int CommitBytes { get; init; } = 32 * 1024 * 1024;

    /// <summary>The largest merged file, up to 1/32 of the heap. Files above a quarter of this are not merged.</summary>
    public int FileBytes { get; init; } = 64 * 1024 * 1024;

    /// <summary>The number of snapshots that stay for time travel, unless they are too old.</summary>
    [Option("Tables:SnapshotsKept", min: 1, max: 10_000)]
    public int SnapshotsKept { get; init; } = 100;

    /// <summary>How long a snapshot stays for incremental readers, even if there are more than SnapshotsKept.</summary>
    public int SnapshotGraceMs { get; init; } = 600_000;

    /// <summary>The longest that a snapshot stays after the next one. Iceberg's default.</summary>
    [Option("Tables:SnapshotRetentionMs", min: 0)]
    public long SnapshotRetentionMs { get; init; } = 432_000_000;

    /// <summary>How long unused files stay for running queries.</summary>
    [Option("Tables:DeleteDelayMs", min: 100)]
    public int DeleteDelayMs { get; init; } = 3_600_000;

    /// <summary>How much of a partition retention and compaction keep for a table that lags.</summary>
    [Option("Tables:RetentionWaitBytes", min: 0)]
    public long RetentionWaitBytes { get; init; } = 1024 * 1024 * 1024;

    /// <summary>The most keys of an upsert table. Each takes up to 80 bytes, and all at most half of the heap.</summary>
    [Option("Tables:UpsertKeysMax", min: 1, max: 1_000_000_000)]
    public int UpsertKeysMax { get; init; } = 20_000_000;

    public static long HeapBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>
    /// Lowers the sizes for a small heap. Commits and a merge run at once, and each has its rows several times: as records, in growing
    /// buffers, in Parquet's native memory and as a file.
    /// </summary>
    public TableOptions Within(long heapBytes) =>
        this with
        {
            // The rest of the silo needs the first 128 MiB.
            CommitBytes = (int)Math.Min(CommitBytes, Math.Max((heapBytes - 128 * Sizes.MiB) / 64, Sizes.MiB)),
            FileBytes = (int)Math.Min(FileBytes, heapBytes / 32),
            UpsertKeysMax = (int)Math.Min(UpsertKeysMax, heapBytes / 2 / 80),
        };
}
