using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.Tiering;

/// <summary>What the nodes of a test share: the tier, the clock and one tiered topic. Owns the nodes.</summary>
internal sealed class TieredCluster(params string[] configs) : IAsyncDisposable
{
    public static readonly TierPartition Partition = new(TopicId.NewId(), 0);

    private readonly List<TieredNode> _nodes = [];

    public MemoryTier Shared { get; } = new();

    public FakeTimeProvider Time { get; } = new(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero));

    public TierOptions Options { get; init; } =
        new()
        {
            ObjectBytes = 400,
            UploadIntervalMs = 0,
            DeleteDelayMs = 100,
            PageEntries = 2,
        };

    public LogConfig Config { get; } =
        LogConfig.From(
            configs.Append("remote.storage.enable=true").Select(each => each.Split('=')).ToDictionary(pair => pair[0], pair => pair[1])
        );

    public int Epoch { get; set; }

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public TieredNode Add(SimulatedDisk? disk = null, string owner = "ours", MemoryTier? copy = null)
    {
        _nodes.Add(new TieredNode(this, disk ?? new(), new(copy ?? Shared, owner)));
        return _nodes[^1];
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));
}

/// <summary>A silo with one replica, on a simulated disk.</summary>
internal sealed class TieredNode : IAsyncDisposable
{
    private static readonly LogOptions Options = new()
    {
        AppendThreads = 1,
        ReadThreads = 1,
        MaintenanceBytesPerSecond = 0,
        CompactionKeysMax = 6,
        WalBytes = 0,
    };

    private readonly TieredCluster _cluster;
    private readonly LogManager _logs;

    public TieredNode(TieredCluster cluster, SimulatedDisk disk, MemoryTier.Link link)
    {
        (_cluster, Disk, Link) = (cluster, disk, link);
        Tier = new Tier(link, link, cluster.Options, cluster.Time)
        {
            Claim = new StoreClaim(link, link, cluster.Time, "The folder", "a test") { RefusesOlderStore = true },
        };
        _logs = new LogManager(disk, "/data", Options, cluster.Time, NullLogger<LogManager>.Instance)
        {
            Tier = Tier,
            FindHolds = (_, _) => Task.FromResult(new RecordHolds(Holds)),
        };
        Log = _logs.Get(TieredCluster.Partition.TopicId, 0, cluster.Config);
    }

    public SimulatedDisk Disk { get; }

    public MemoryTier.Link Link { get; }

    public Tier Tier { get; }

    public PartitionLog Log { get; }

    public RecordHold[] Holds { get; set; } = [];

    public TierWriter Writer { get; private set; } = null!;

    public async ValueTask DisposeAsync()
    {
        await _logs.DisposeAsync();
        Tier.Dispose();
    }

    public async Task<TieredNode> LeadAsync(bool catchesUp = false)
    {
        var epoch = new LeaderEpoch(++_cluster.Epoch);
        await Log.Files.RecoverAsync();
        await (catchesUp ? TierWriter.CatchUpAsync(Log, epoch) : Task.CompletedTask);
        await Log.Replication.BeginEpochAsync(epoch);
        Writer = await TierWriter.OpenAsync(Log, epoch, default);
        return this;
    }

    /// <summary>Makes a new replica as the leader's pushes do, and cuts its power.</summary>
    public async Task<TieredNode> ReplicateAsync(Random random)
    {
        await using TieredNode follower = _cluster.Add();
        Offset from = Offset.Max(Log.LocalStartOffset, Log.Tier.TieredEnd);
        var change = new FollowedChange
        {
            BeginAt = from,
            ReadableFrom = Log.StartOffset,
            Producers = await Log.Lookups.SnapshotProducersAsync(from),
            MustFlush = true,
        };
        do
        {
            await follower.Log.Follower.FollowAsync(
                change with
                {
                    Batches = (await Log.Reads.ReadForReplicaAsync(from, 1_000)).Data.Bytes,
                }
            );
        } while ((from = follower.Log.EndOffset) < Log.EndOffset);
        return _cluster.Add(follower.Disk.Crash(random));
    }

    public async Task WriteAsync(IEnumerable<int> values, int padding = 0)
    {
        foreach (int value in values)
        {
            Assert.Null(
                (
                    await Log.Appends.AppendAsync(
                        TestRecord.Batch(new TestRecord("k", $"{value}".PadRight(padding), _cluster.NowMs + value)),
                        RequiredAcks.All
                    )
                ).Message
            );
        }
    }

    /// <summary>Uploads all that may be, and applies both retentions.</summary>
    public async Task SettleAsync()
    {
        while (await Writer.UploadAsync(default) > 0) { }
        await Writer.RetainAsync(default);
        await Log.Maintenance.MaintainAsync();
        await (Writer.IsCheckDue ? Writer.CheckAsync(default) : Task.CompletedTask);
    }

    public async Task<TierInventory> TakeInventoryAsync()
    {
        var inventory = new TierInventory(Tier, []);
        await inventory.RunAsync(default);
        return inventory;
    }

    /// <summary>Sweeps twice, with the delay in between.</summary>
    public async Task SweepAsync()
    {
        await new TierSweep(Tier).RunAsync(default);
        _cluster.Time.Advance(TimeSpan.FromMilliseconds(_cluster.Options.DeleteDelayMs));
        await new TierSweep(Tier).RunAsync(default);
    }

    /// <summary>Reads as a consumer with read_committed does.</summary>
    public Task<List<(long Offset, TestRecord Record)>> ReadAsync(int maxBytes = 300) => CommittedScan.ReadAsync(Log, maxBytes);
}
