using StreamCoord.Grains.Backups;
using StreamCoord.Log;
using StreamCoord.Simulator.Disks;
using StreamCoord.Simulator.Features;

namespace StreamCoord.Simulator.Machines;

/// <summary>How a schedule's cluster is configured. Timeouts keep their production values; sizes are small, so that files roll.</summary>
internal sealed record Setup
{
    public const int ScrubIntervalMs = 8_000;

    public required int NodeCount { get; init; }

    /// <summary>1 means that the store is a database on a machine of its own.</summary>
    public required int VoterCount { get; init; }

    public required int RestartWaitMs { get; init; }

    public required int ReplicationFactor { get; init; }

    public required int InSyncMin { get; init; }

    /// <summary>The commit rule at the start. An operator may change it.</summary>
    public required bool CommitsOnMajority { get; init; }

    /// <summary>False if the topic acknowledges records that are not flushed, which power cuts may then lose.</summary>
    public required bool Flushes { get; init; }

    public required bool HasPushLinks { get; init; }

    public required bool HasWriteAheadLog { get; init; }

    /// <summary>The one node whose disk may be lost. Without whole silos, it may also rot or roll back. 0 for none.</summary>
    public required int FragileNode { get; init; }

    public required FeatureKind Feature { get; init; }

    /// <summary>Null unless the topic has a key index.</summary>
    public KeySetup? Keys { get; init; }

    /// <summary>True if the silos have all their grains and the Kafka gateway. Clients then create the topics.</summary>
    public bool HasBrokers { get; init; }

    /// <summary>True if whole silos also have the ZooKeeper gateway.</summary>
    public bool HasZooKeeper { get; init; }

    /// <summary>True if whole silos take scheduled backups, one of which is restored in the end.</summary>
    public bool HasBackups { get; init; }

    /// <summary>If set, the backups are incremental, and this is their <c>Backup:KeepDays</c>.</summary>
    public int? BackupDays { get; init; }

    /// <summary>Whether a silo holds so few groups that a client reaches the limit.</summary>
    public bool HasFewGroups { get; init; }

    /// <summary>How many grains that hold nothing stay active on a silo.</summary>
    public int IdleGrainsMax { get; init; }

    /// <summary>The backup that the first node's disk holds; null in a new cluster.</summary>
    public BackupManifest? Restored { get; init; }

    public bool HasDatabase => VoterCount == 1;

    public LogConfig TopicConfig =>
        LogConfig.Default with
        {
            MinInsyncReplicas = InSyncMin,
            SegmentBytes = 4 * 1024,
            FlushMessages = Flushes ? 1 : long.MaxValue,
            FlushMs = 1_000,
            Mirror = Feature == FeatureKind.Mirror ? "source" : null,
            IsTiered = Feature == FeatureKind.Tier,
            Uploads = Feature == FeatureKind.Tier,
            LocalRetentionMs = 2_000,
            FileDeleteDelayMs = 1_000,
            IndexesKeys = Keys is not null,
            ExpectsNoConditions = Keys is null,
            Compacts = Keys is { Compacts: true },
        };

    public LogOptions LogOptionsOn(DiskThread thread) =>
        new()
        {
            StartThreads = (_, _) => thread,
            WalBytes = HasWriteAheadLog ? 256 * 1024 : 0,
            WalFirstBytes = 128 * 1024,
            WalFlushesMin = 30,
            FreeBytesMin = 8 * 1024,
            ReserveBytes = 0,
            MaintenanceIntervalMs = HasBrokers ? 3_000 : 300_000,
            CompactionIntervalMs =
                BackupDays is not null ? 500
                : HasBrokers ? 3_000
                : 15_000,
            IdleCloseMs = 4_000,
            ScrubIntervalMs = ScrubIntervalMs,
            CompactionStepBytes = 2 * 1024,
            RecoveryBytes = 8 * 1024,
            KeyTableEntriesMax = Keys?.TableEntriesMax ?? int.MaxValue,
            KeyHashMask = Keys?.HashMask ?? ulong.MaxValue,
        };

    public static Setup Draw(World world)
    {
        int nodeCount = world.Pick(3, 3, 4, 4, 5);
        int voterCount = world.Pick(1, 1, 3, nodeCount == 5 ? 5 : 3);
        int fragileNode = world.Chance(60) ? world.Random.Next(1, 3) : 0;
        return new Setup
        {
            NodeCount = nodeCount,
            VoterCount = voterCount,
            FragileNode = fragileNode,
            // Voters that stop waiting for a silent one trust their files, which a rollback would betray (ADR 0032).
            RestartWaitMs =
                voterCount == 1 ? 0
                : fragileNode == 0 ? 10_000
                : int.MaxValue,
            ReplicationFactor = world.Pick(2, 3, 3, 3, nodeCount),
            CommitsOnMajority = world.Chance(60),
            InSyncMin = world.Pick(1, 2),
            Flushes = world.Chance(85),
            HasPushLinks = world.Chance(60),
            HasWriteAheadLog = world.Chance(30),
            Feature = world.Chance(55) ? FeatureKind.None : world.Pick(FeatureKind.Tier, FeatureKind.Queue, FeatureKind.Mirror),
        };
    }

    public static Setup DrawWithKeys(World world)
    {
        bool isTiered = world.Chance(35);
        return Draw(world) with
        {
            Feature = isTiered ? FeatureKind.Tier : FeatureKind.None,
            Keys = new(world.Pick(4, 16, 64), world.Pick(0x3ul, 0xF000_0000_0000_0000, ulong.MaxValue), !isTiered && world.Chance(50)),
        };
    }

    public static Setup DrawWithBrokers(World world)
    {
        Setup setup = Draw(world);
        int fragileNode = world.Chance(40) ? world.Random.Next(1, setup.NodeCount + 1) : 0;
        return setup with
        {
            HasBrokers = true,
            FragileNode = fragileNode,
            // With fewer, the lost disk may have had the only copy of a record.
            InSyncMin = fragileNode == 0 ? setup.InSyncMin : 2,
            HasZooKeeper = world.Chance(20),
            RestartWaitMs = Math.Min(setup.RestartWaitMs, 10_000),
            ReplicationFactor = 3,
            Flushes = true,
            Feature = world.Chance(30) ? FeatureKind.Tier : FeatureKind.None,
            HasBackups = world.Chance(20),
            HasFewGroups = world.Chance(6),
            IdleGrainsMax = world.Pick(3, 1_000, 1_000),
        };
    }

    public override string ToString() =>
        $"{NodeCount} nodes, {(HasDatabase ? "a database" : $"{VoterCount} voters")}, {ReplicationFactor} replicas, {InSyncMin} in sync, "
        + $"majority {CommitsOnMajority}, flushes {Flushes}, links {HasPushLinks}, write-ahead log {HasWriteAheadLog}, "
        + $"fragile node {FragileNode}, feature {Feature}{(Keys is null ? "" : $", {Keys}")}{(HasBackups ? ", backups" : "")}";
}

/// <summary>A key index whose tables are small, so that runs are written and merged, and whose hashes may collide.</summary>
internal sealed record KeySetup(int TableEntriesMax, ulong HashMask, bool Compacts);
