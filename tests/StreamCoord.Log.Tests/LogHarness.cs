using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Log.Appending;
using StreamCoord.Log.Maintenance;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.TestSupport.Disk;
using StreamCoord.Topics;

namespace StreamCoord.Log.Tests;

/// <summary>One partition's log with a simulated disk and a fake clock. It is a leader's log by default.</summary>
internal sealed class LogHarness : IAsyncDisposable
{
    public static readonly TopicId Topic = new(Guid.Parse("11111111-1111-1111-1111-111111111111"));

    private readonly List<LogManager> _managers = [];
    private int _epoch;

    private LogHarness(ILogDisk disk, string root, LogConfig config, FakeTimeProvider time, LogOptions options)
    {
        Disk = disk;
        Root = root;
        Config = config;
        Time = time;
        Options = options;
        Log = null!;
    }

    public ILogDisk Disk { get; private set; }

    public SimulatedDisk Simulated => (SimulatedDisk)Disk;

    public string Root { get; }

    public LogConfig Config { get; private set; }

    public FakeTimeProvider Time { get; }

    public LogOptions Options { get; }

    public PartitionLog Log { get; private set; }

    /// <summary>False for a follower's log, which is recovered without starting an epoch.</summary>
    public bool Leads { get; init; } = true;

    /// <summary>The initial commit limit after each start, or null to commit without replication.</summary>
    public Offset? CommitLimit { get; set; }

    public bool IsOnlyReplica { get; set; }

    public RecordHold[] Holds { get; set; } = [];

    public LogIo Io => _managers[^1].Io;

    /// <summary>Another partition of the same silo.</summary>
    public PartitionLog LogOf(int partition) => _managers[^1].Get(Topic, partition, Config);

    public LogManager Manager => _managers[^1];

    public AppendGate Gate => _managers[^1].Gate;

    public MaintenancePause Pause => _managers[^1].Pause;

    /// <summary>The log's directory.</summary>
    public string Directory => Path.Combine(Root, "logs", Topic.ToString(), "0");

    public long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    public static async Task<LogHarness> StartAsync(
        ILogDisk? disk = null,
        string root = "/data",
        LogOptions? options = null,
        params (string Name, string Value)[] configs
    )
    {
        var config = LogConfig.From(configs.ToDictionary(pair => pair.Name, pair => pair.Value));
        Assert.Null(TopicConfigs.Check(configs.Select(pair => KeyValuePair.Create(pair.Name, pair.Value))));
        var harness = new LogHarness(
            disk ?? new SimulatedDisk(),
            root,
            config,
            new FakeTimeProvider(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero)),
            options
                ?? new LogOptions
                {
                    AppendThreads = 1,
                    ReadThreads = 1,
                    MaintenanceBytesPerSecond = 0,
                }
        );
        await harness.OpenAsync();
        return harness;
    }

    /// <summary>Starts a harness with a follower's log.</summary>
    public static async Task<LogHarness> StartFollowerAsync(params (string Name, string Value)[] configs)
    {
        var harness = new LogHarness(
            new SimulatedDisk(),
            "/data",
            LogConfig.From(configs.ToDictionary(pair => pair.Name, pair => pair.Value)),
            new FakeTimeProvider(new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero)),
            new LogOptions
            {
                AppendThreads = 1,
                ReadThreads = 1,
                MaintenanceBytesPerSecond = 0,
            }
        )
        {
            Leads = false,
            CommitLimit = Offset.Zero,
        };
        await harness.OpenAsync();
        return harness;
    }

    /// <summary>Opens the log as a new process on the same disk would.</summary>
    public async Task OpenAsync()
    {
        var manager = new LogManager(Disk, Root, Options, Time, NullLogger<LogManager>.Instance)
        {
            FindHolds = (_, _) => Task.FromResult(new RecordHolds(Holds)),
        };
        _managers.Add(manager);
        Log = manager.Get(Topic, 0, Config);
        Log.Replication.CommitLimit = CommitLimit ?? Log.Replication.CommitLimit;
        Log.Settings.IsOnlyReplica = IsOnlyReplica;
        if (Leads)
        {
            await LeadAsync();
            return;
        }
        await Log.Files.RecoverAsync();
    }

    /// <summary>Claims a newer epoch, as the grain does.</summary>
    public async Task LeadAsync()
    {
        LeaderEpoch newest = await Log.Files.RecoverAsync();
        _epoch = Math.Max(_epoch, newest.Value) + 1;
        await Log.Replication.BeginEpochAsync(new LeaderEpoch(_epoch));
    }

    /// <summary>Simulates a power failure and reopens the log from the surviving data.</summary>
    public async Task CrashAsync(Random random)
    {
        Disk = Simulated.Crash(random);
        await OpenAsync();
    }

    /// <summary>Reads the batches that a replica would receive, starting at an offset.</summary>
    public async Task<List<ReplicaBatch>> ReadBatchesAsync(Offset from, int maxBytes = 100_000)
    {
        List<ReplicaBatch> batches = [];
        while (from < Log.EndOffset)
        {
            ReplicaRead read = await Log.Reads.ReadForReplicaAsync(from, maxBytes);
            Assert.True(read.Error == ErrorCode.None, $"{read.Error} {read.Damage}");
            if (read.Batches.Count == 0)
            {
                break;
            }
            int at = 0;
            var sequence = new Records.BatchSequence(read.Data.Bytes.Span);
            while (sequence.MoveNext(out _, out ReadOnlySpan<byte> batch))
            {
                batches.Add(new ReplicaBatch(read.Batches[at++], batch.ToArray()));
            }
            Assert.Equal(read.Batches.Count, at);
            from = read.Batches[^1].NextOffset;
            read.Data.Dispose();
        }
        return batches;
    }

    /// <summary>Closes the log cleanly and reopens it.</summary>
    public async Task RestartAsync()
    {
        await _managers[^1].DisposeAsync();
        await OpenAsync();
    }

    public Task<AppendReply> AppendAsync(params IEnumerable<TestRecord> records) =>
        Log.Appends.AppendAsync(TestRecord.Batch(records), RequiredAcks.All);

    public TestRecord Record(string? value, string? key = null) => new(key, value, NowMs);

    /// <summary>Reads all visible records, starting at an offset.</summary>
    public async Task<List<(long Offset, TestRecord Record)>> ReadAllAsync(long from = -1, int maxBytes = 1000)
    {
        List<(long, TestRecord)> records = [];
        Offset at = from < 0 ? Log.StartOffset : new Offset(from);
        while (at < Log.HighWatermark)
        {
            FetchReply reply = await Log.Reads.ReadAsync(at, maxBytes);
            Assert.True(reply.Error == ErrorCode.None, reply.Message);
            if (reply.Data.Bytes.IsEmpty)
            {
                break;
            }
            List<(long Offset, TestRecord Record)> read = TestRecord.Decode(reply.Data.Bytes);
            records.AddRange(read.Where(pair => pair.Offset >= at.Value));
            at = LastOffsetOf(reply.Data.Bytes.Span) + 1;
            reply.Data.Dispose();
        }
        return records;
    }

    public async ValueTask DisposeAsync()
    {
        // An inline read may have resumed the test on a disk thread, which cannot wait for its own end.
        await Task.Yield();
        foreach (LogManager manager in _managers)
        {
            await manager.DisposeAsync();
        }
    }

    private static Offset LastOffsetOf(ReadOnlySpan<byte> batches)
    {
        var sequence = new Records.BatchSequence(batches);
        Offset last = Offset.None;
        while (sequence.MoveNext(out Records.BatchHeader header, out _))
        {
            last = header.LastOffset;
        }
        return last;
    }
}
