using StreamCoord.Configuration;
using StreamCoord.Log.Storage;
using StreamCoord.Records;

namespace StreamCoord.Log;

/// <summary>Options for all logs of a silo. Section <c>StreamCoord:Log</c>. Changes require a restart.</summary>
public sealed class LogOptions
{
    private static readonly int AutomaticDecompressedBytesMax = (int)
        Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32, 64 * 1024 * 1024, 512 * 1024 * 1024);

    private static readonly int AutomaticCompactionKeysMax = (int)
        Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 32 / 64, 250_000, 50_000_000);

    /// <summary>The threads that write and flush partitions; -1 means one for each core, from 8 to 64.</summary>
    /// <value>-1. Even a small machine needs 8, because they mostly wait for the disk.</value>
    [Option("Log:AppendThreads", min: 1, max: 256, MinusOne = "automatic")]
    public int AppendThreads { get; set; } = -1;

    /// <summary>Maximum concurrent disk reads; -1 means one for each core, from 8 to 64.</summary>
    /// <value>-1, as for the threads that write.</value>
    [Option("Log:ReadThreads", min: 1, max: 256, MinusOne = "automatic")]
    public int ReadThreads { get; set; } = -1;

    /// <summary>Maximum bytes per write of a partition; writes pause when twice as many wait for a flush.</summary>
    /// <value>4 MiB, a few milliseconds of disk time; more only adds latency.</value>
    internal int GroupBytesMax { get; set; } = 4 * 1024 * 1024;

    /// <summary>Maximum bytes queued per partition; further appends get a retriable error.</summary>
    /// <value>64 MiB, sixteen groups.</value>
    internal int QueuedBytesMax { get; set; } = 64 * 1024 * 1024;

    /// <summary>Maximum bytes of the write-ahead log, which speeds up frequent small flushes; 0 to always flush the segments.</summary>
    /// <value>128 MiB. It starts at 16 MiB, and grows to 2 MiB for each busy partition.</value>
    [Option("Log:WalBytes", min: Sizes.MiB, max: 256 * Sizes.MiB, Zero = "off")]
    public int WalBytes { get; set; } = 128 * 1024 * 1024;

    /// <summary>The size at which the two files of the write-ahead log start, together: thousands of flushes per checkpoint.</summary>
    internal int WalFirstBytes { get; init; } = 16 * 1024 * 1024;

    /// <summary>This many small flushes in ten seconds start the write-ahead log. It stops below a tenth of that.</summary>
    internal int WalFlushesMin { get; init; } = 500;

    /// <summary>What a restart after a crash may have to read, in all logs together: 2 s of a cloud volume.</summary>
    internal long RecoveryBytes { get; init; } = 256 * 1024 * 1024;

    /// <summary>Produce requests are refused while the disk has fewer free bytes; -1 means 1/16 of the disk, at most 256 MiB.</summary>
    /// <value>-1, which leaves room for the writes in flight and for other programs.</value>
    [Option("Log:FreeBytesMin", min: 0, max: 1024 * Sizes.GiB, MinusOne = "automatic")]
    public long FreeBytesMin { get; set; } = -1;

    /// <summary>
    /// Bytes that the silo holds in placeholder files, and releases for its own state when the disk is full; -1 means 1/8 of the disk, at
    /// most 64 MiB.
    /// </summary>
    /// <value>-1, enough for some 100,000 znode writes or offset commits.</value>
    [Option("Log:ReserveBytes", min: Sizes.MiB, max: 16 * Sizes.GiB, MinusOne = "automatic", Zero = "off")]
    public long ReserveBytes { get; set; } = -1;

    /// <summary>A write that takes longer counts as failed, so that other replicas take over; 0 to wait forever. Milliseconds.</summary>
    /// <value>4,000, so that producers wait for less than 10 s. Rounded up to seconds.</value>
    [Option("Log:StallTimeoutMs", min: 1_000, Zero = "off")]
    public int StallTimeoutMs { get; set; } = 4_000;

    /// <summary>Idle time before a partition closes its files. Milliseconds.</summary>
    /// <value>10,000: low-traffic partitions stay open, idle ones use no resources.</value>
    [Option("Log:IdleCloseMs", min: 100)]
    public int IdleCloseMs { get; set; } = 10_000;

    /// <summary>Interval between retention and compaction checks. Milliseconds.</summary>
    /// <value>300,000, Kafka's <c>log.retention.check.interval.ms</c>.</value>
    [Option("Log:MaintenanceIntervalMs", min: 100)]
    public int MaintenanceIntervalMs { get; set; } = 300_000;

    /// <summary>Interval between compaction checks of partitions with new records. Milliseconds.</summary>
    /// <value>15,000, Kafka's <c>log.cleaner.backoff.ms</c>.</value>
    [Option("Log:CompactionIntervalMs", min: 100)]
    public int CompactionIntervalMs { get; set; } = 15_000;

    /// <summary>Compaction I/O limit in bytes per second; 0 for no limit.</summary>
    /// <value>64 MiB.</value>
    [Option("Log:MaintenanceBytesPerSecond", min: 64 * Sizes.KiB, Zero = "no limit")]
    public long MaintenanceBytesPerSecond { get; set; } = 64 * 1024 * 1024;

    /// <summary>What a compaction reads and writes before it lets other maintenance run.</summary>
    internal int CompactionStepBytes { get; init; } = 1024 * 1024;

    /// <summary>How often all replicas' files are read and checked; 0 for never. Milliseconds.</summary>
    /// <value>604,800,000, a week.</value>
    [Option("Log:ScrubIntervalMs", min: 1_000, Zero = "off")]
    public long ScrubIntervalMs { get; set; } = 604_800_000;

    /// <summary>The read limit of that check in bytes per second.</summary>
    /// <value>8 MiB, which checks 5 TB in a week.</value>
    [Option("Log:ScrubBytesPerSecond", min: 64 * Sizes.KiB)]
    public long ScrubBytesPerSecond { get; set; } = 8 * 1024 * 1024;

    /// <summary>Maximum keys per compaction pass; more keys take several passes. 0 means 1/32 of the available memory.</summary>
    /// <value>0. A key takes about 64 bytes while its pass runs, and two passes can run at once.</value>
    [Option("Log:CompactionKeysMax", min: 1_000, Zero = "automatic")]
    public int CompactionKeysMax { get; set; }

    /// <summary><see cref="CompactionKeysMax"/> with 0 resolved.</summary>
    internal int EffectiveCompactionKeysMax => CompactionKeysMax > 0 ? CompactionKeysMax : AutomaticCompactionKeysMax;

    /// <summary>The memory for the newest entries of all key indexes. Above it, they are written to the disk sooner. Bytes.</summary>
    /// <value>64 MiB, enough for six partitions at full speed.</value>
    [Option("Log:KeyIndexMemoryBytes", min: Sizes.MiB)]
    public long KeyIndexMemoryBytes { get; set; } = 64 * 1024 * 1024;

    /// <summary>A key index writes a run after this many records, which take 5 MiB of memory.</summary>
    internal int KeyTableEntriesMax { get; init; } = 256 * 1024;

    /// <summary>The bits of a key's hash that are used. Tests clear some to cause collisions.</summary>
    internal ulong KeyHashMask { get; init; } = ulong.MaxValue;

    /// <summary>
    /// The maximum decompressed size of a produced batch in bytes; 0 means 1/32 of the available memory, from 64 MiB to 512 MiB.
    /// </summary>
    /// <value>0, because compaction, searches by time and HTTP reads hold a whole decompressed batch.</value>
    [Option("Log:DecompressedBytesMax", min: Sizes.MiB, max: BatchCompression.StoredDecompressedBytesMax, Zero = "automatic")]
    public int DecompressedBytesMax { get; set; }

    /// <summary><see cref="DecompressedBytesMax"/> with 0 resolved.</summary>
    internal int EffectiveDecompressedBytesMax => DecompressedBytesMax > 0 ? DecompressedBytesMax : AutomaticDecompressedBytesMax;

    /// <summary>Idle time before an idempotent producer expires. Milliseconds.</summary>
    /// <value>86,400,000, Kafka's <c>producer.id.expiration.ms</c>.</value>
    [Option("Log:ProducerIdExpirationMs", min: 1)]
    public long ProducerIdExpirationMs { get; set; } = 86_400_000;

    /// <summary>Starts a named pool of disk threads. The simulator runs them one step at a time.</summary>
    internal Func<string, int, IoThreads> StartThreads { get; init; } = LogIo.StartPool;
}
