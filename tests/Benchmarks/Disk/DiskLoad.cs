using StreamCoord.Benchmarks.Steady;

namespace StreamCoord.Benchmarks.Disk;

/// <summary>What competes with the live records for the disk.</summary>
internal enum BulkKind
{
    None,

    /// <summary>Four producers with acks=1 and batches of 500 kB.</summary>
    Import,

    /// <summary>Four readers of records that are not cached.</summary>
    Backlog,

    /// <summary>Sixty producers with acks=all and batches of 900 kB, on three silos.</summary>
    Backfill,
}

/// <summary>Live records, and the bulk work beside them.</summary>
/// <param name="Live">The records. Their rate is the same for a cluster.</param>
/// <param name="Bulk">The other work.</param>
/// <param name="Deletes">Whether retention deletes the bulk records meanwhile.</param>
/// <param name="NeedsCluster">Whether it runs on three silos.</param>
internal sealed record DiskLoad(SteadyLoad Live, BulkKind Bulk = BulkKind.None, bool Deletes = false, bool NeedsCluster = false)
{
    public static DiskLoad[] All { get; } =
    [
        new(new SteadyLoad("alone", 12, 4, 1, 1_000)),
        new(new SteadyLoad("import", 12, 4, 1, 1_000), BulkKind.Import),
        new(new SteadyLoad("retention", 12, 4, 1, 1_000), BulkKind.Import, Deletes: true),
        new(new SteadyLoad("backlog", 12, 4, 1, 1_000), BulkKind.Backlog),
        new(new SteadyLoad("12", 12, 4, 1, 2_000)),
        new(new SteadyLoad("200", 200, 2, 1, 2_000)),
        new(new SteadyLoad("1000", 1_000, 1, 1, 2_000)),
        new(new SteadyLoad("50-producers", 12, 50, 1, 2_000)),
        new(new SteadyLoad("40k", 12, 4, 1, 40_000)),
        new(new SteadyLoad("80k", 12, 4, 1, 80_000)),
        new(new SteadyLoad("three", 12, 4, 1, 500), NeedsCluster: true),
        new(new SteadyLoad("backfill", 12, 4, 1, 500), BulkKind.Backfill, Deletes: true, NeedsCluster: true),
        new(new SteadyLoad("quiet-backfill", 12, 1, 1, 10), BulkKind.Backfill, Deletes: true, NeedsCluster: true),
    ];

    public string Name => Live.Name;
}
