using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Tests.Storage;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Replication;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>
/// Three replicas of one partition, with simulated disks and a real leadership table. The test controls the network and the clock.
/// </summary>
internal sealed class ReplicaTrio : IAsyncDisposable
{
    /// <summary>How long a leader may serve without contact with its followers. See <see cref="ReplicationOptions"/>.</summary>
    public const int LeaseMs = 2_000;

    private static readonly TopicId Topic = TopicId.NewId();

    private readonly SqliteFile _file = new();
    private readonly ConcurrentDictionary<(NodeId From, NodeId To), bool> _cuts = new();
    private readonly List<TrioNode> _stopped = [];
    private Database _database = null!;
    private int _inSyncMin;

    private ReplicaTrio() { }

    public FakeTimeProvider Time { get; } = new();

    /// <summary>See <see cref="CatchUpLimit"/>.</summary>
    public long CatchUpBytesPerSecond { get; private init; }

    public IReadOnlyList<TrioNode> Nodes { get; private set; } = [];

    public ILeadershipTable Table { get; private set; } = null!;

    /// <summary>Creates the partition with the first node as leader.</summary>
    public static async Task<ReplicaTrio> StartAsync(int inSyncMin = 1, long catchUpBytesPerSecond = 0)
    {
        var trio = new ReplicaTrio { CatchUpBytesPerSecond = catchUpBytesPerSecond };
        await trio.OpenAsync(inSyncMin);
        await trio.Nodes[0].Replica.Leadership.LeadAsync(isNewTerm: false);
        await trio.UntilAsync(() => trio.Nodes[0].Replica.Admission.CheckRead() is null, tick: true);
        return trio;
    }

    /// <summary>Like <see cref="StartAsync"/>, and waits until the partition commits on a majority.</summary>
    public static async Task<ReplicaTrio> StartWithMajorityAsync()
    {
        ReplicaTrio trio = await StartAsync(inSyncMin: 2);
        foreach (TrioNode node in trio.Nodes)
        {
            node.Replica.Configure(node.Replica.Settings with { CommitsOnMajority = true }, isCurrent: true);
        }
        await trio.UntilAsync(() => trio.Nodes.All(node => node.Replica.Row.InSync.LaggingMax == 1), tick: true);
        return trio;
    }

    /// <summary>
    /// Replaces a node with a new process, on a copy of its disk or on another disk. It knows its former commit mark only then.
    /// </summary>
    public async Task<TrioNode> RestartAsync(TrioNode node, SimulatedDisk? olderDisk = null)
    {
        LeadershipRow row = (await Table.FindAsync(Topic, 0))!;
        var restarted = new TrioNode(
            this,
            node.Id,
            row,
            _inSyncMin,
            olderDisk ?? node.CopyDisk(),
            olderDisk is null ? node.Replica.Committed : CommitMark.None
        );
        restarted.Membership.Set([.. node.Membership.Alive]);
        await node.Replica.RemoveAsync();
        Nodes = [.. Nodes.Select(each => each == node ? restarted : each)];
        _stopped.Add(node);
        return restarted;
    }

    /// <summary>Runs the takeovers that are due, as a silo does, until a leader serves reads. Returns that leader.</summary>
    public async Task<TrioNode> ElectAsync()
    {
        List<Task> takeOvers = [];
        await UntilAsync(
            () =>
            {
                takeOvers.AddRange(
                    Nodes
                        .Where(node => node.IsAlive && node.Replica.Leadership.IsTakeOverDue())
                        .Select(node => node.Replica.Leadership.LeadAsync(false))
                );
                return Nodes.Any(node => node.IsAlive && node.Replica.Admission.CheckRead() is null);
            },
            tick: true
        );
        Assert.All(takeOvers.Where(each => each.IsFaulted), each =>
            Assert.IsType<LeadershipRefusedException>(each.Exception!.InnerException)
        );
        return Nodes.First(node => node.IsAlive && node.Replica.IsLeading);
    }

    /// <summary>Blocks traffic between two nodes in both directions.</summary>
    public void Cut(TrioNode one, TrioNode other)
    {
        _cuts[(one.Id.Node, other.Id.Node)] = true;
        _cuts[(other.Id.Node, one.Id.Node)] = true;
    }

    /// <summary>Restores all network links.</summary>
    public void Heal() => _cuts.Clear();

    /// <summary>Sets the live nodes in every node's membership view.</summary>
    public void SetAlive(params TrioNode[] alive)
    {
        foreach (TrioNode node in Nodes)
        {
            node.Membership.Set([.. alive.Select(each => each.Id)]);
        }
    }

    /// <summary>Advances the clock in ticks, as a silo does.</summary>
    public void Advance(int ms)
    {
        for (int passed = 0; passed < ms; passed += 100)
        {
            Time.Advance(TimeSpan.FromMilliseconds(100));
            Tick();
        }
    }

    /// <summary>Advances the clock slowly enough for the replicas to exchange messages.</summary>
    public async Task LiveAsync(int ms)
    {
        for (int passed = 0; passed < ms; passed += 100)
        {
            Advance(100);
            await Task.Delay(2, TestContext.Current.CancellationToken);
        }
    }

    public void Tick()
    {
        foreach (TrioNode node in Nodes)
        {
            node.Tick();
        }
    }

    /// <summary>Advances the clock until a tick skips every replica.</summary>
    public async Task BecomeIdleAsync()
    {
        int ticks = -1;
        await UntilAsync(() => ticks == (ticks = Nodes.Sum(node => node.TickCount)), tick: true);
    }

    /// <summary>Waits for a condition. The clock advances only if <paramref name="tick"/> is set.</summary>
    public Task UntilAsync(Func<bool> condition, bool tick = false, [CallerArgumentExpression(nameof(condition))] string text = "")
    {
        return Poll.UntilAsync(Check, text, pauseMsMax: 1);

        bool Check()
        {
            bool holds = condition();
            if (tick && !holds)
            {
                Advance(100);
            }
            return holds;
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (TrioNode node in Nodes.Concat(_stopped))
        {
            await node.DisposeAsync();
        }
        await _database.DisposeAsync();
        await _file.DisposeAsync();
    }

    internal bool IsCut(NodeId from, NodeId to) => _cuts.ContainsKey((from, to));

    private async Task OpenAsync(int inSyncMin)
    {
        (_database, _inSyncMin) = (await _file.OpenAsync(), inSyncMin);
        Table = new LeadershipTable(_database);
        ReplicaId[] ids = [.. Enumerable.Range(1, 3).Select(i => new ReplicaId(new NodeId(i), new Incarnation(Guid.NewGuid())))];
        await Table.CreateAsync(Topic, 0, [new PartitionReplicas([.. ids.Select(id => id.Node)], ids)]);
        LeadershipRow row = (await Table.FindAsync(Topic, 0))!;
        Nodes = [.. ids.Select(id => new TrioNode(this, id, row, inSyncMin, new SimulatedDisk(), CommitMark.None))];
        SetAlive([.. Nodes]);
    }
}

/// <summary>One of the three nodes: its disk, replica and membership view.</summary>
internal sealed class TrioNode : IPeers, ILogger<PartitionReplica>, IAsyncDisposable
{
    private readonly ReplicaTrio _trio;
    private readonly LogManager _logs;
    private int _pushCount;

    public TrioNode(ReplicaTrio trio, ReplicaId id, LeadershipRow row, int inSyncMin, SimulatedDisk disk, CommitMark committed)
    {
        (_trio, Id, Disk) = (trio, id, disk);
        _logs = new LogManager(
            Disk,
            $"/node{id}",
            new LogOptions { AppendThreads = 1, ReadThreads = 1 },
            trio.Time,
            NullLogger<LogManager>.Instance
        );
        var clock = new MonotonicClock(trio.Time);
        var identity = new ClusterIdentity("trio", id.Node, id.Incarnation);
        Context = new ReplicaContext(
            id,
            new WorkingNodes(Membership = new TrioMembership(id.Node), clock),
            Rows,
            trio.Table,
            new InSyncChanges(trio.Table, clock, NullLogger<InSyncChanges>.Instance),
            new ClaimBatcher(Table = LostClaims.Over(trio.Table), identity),
            this,
            clock,
            new CatchUpLimit(trio.Time, id.Node, Rows, trio.CatchUpBytesPerSecond),
            Metrics,
            this
        )
        {
            Topics = new TopicLabels(new(() => null)),
        };
        Context.Topics.Remember(row.TopicId, "orders");
        LogConfig config = LogConfig.From(new Dictionary<string, string> { ["min.insync.replicas"] = $"{inSyncMin}" });
        Replica = new PartitionReplica(
            row,
            _logs.Get(row.TopicId, 0, config),
            new UnusedEpochs(Context),
            Context,
            isInternal: false,
            committed
        );
        Context.Ticks.Add(Replica);
        Rows.See(row);
        Metrics.Observe(
            id.Node,
            Rows,
            Membership,
            () => [Replica],
            new DatabaseOutage("database", trio.Time, NullLogger<DatabaseOutage>.Instance)
        );
    }

    public ReplicaId Id { get; }

    public SimulatedDisk Disk { get; }

    /// <summary>What the replica has logged.</summary>
    public ConcurrentQueue<string> Logged { get; } = new();

    /// <summary>False if the test has removed the node from the membership.</summary>
    public bool IsAlive => Membership.Alive.Contains(Id);

    /// <summary>The leadership table that this node sends its claims to.</summary>
    public ILeadershipTable Table { get; }

    public ReplicaContext Context { get; }

    public PartitionReplica Replica { get; }

    /// <summary>The exception thrown when this node asks a peer to take over. If null, the call succeeds but no peer takes over.</summary>
    public Exception? ReleaseFailure { get; set; }

    public TrioMembership Membership { get; }

    public LeadershipCache Rows { get; } = new();

    public ReplicaMetrics Metrics { get; } = new();

    /// <summary>The ticks in which the replica was not skipped.</summary>
    public int TickCount { get; private set; }

    public int PushCount => Volatile.Read(ref _pushCount);

    /// <summary>The memory of each push that had batches.</summary>
    public ConcurrentQueue<Memory<byte>> Pushed { get; } = new();

    public Task<AppendReply> AppendAsync(string value, RequiredAcks acks = RequiredAcks.All)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(900_000_000_000, NullableBytes.Null, System.Text.Encoding.UTF8.GetBytes(value));
        return Replica.Log.Appends.AppendAsync(builder.Build(), acks);
    }

    /// <summary>Returns what a snapshot of the disk would have: everything that is flushed.</summary>
    public SimulatedDisk CopyDisk() => Disk.Crash(new Random(0));

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(
        LogLevel logLevel,
        EventId eventId,
        TState state,
        Exception? exception,
        Func<TState, Exception?, string> formatter
    ) => Logged.Enqueue(formatter(state, exception));

    public void Tick() =>
        Context.Ticks.Tick(replica =>
        {
            TickCount++;
            replica.Ticker.Tick();
        });

    public Task<bool> RenewAsync(NodeId node, Guid grant) =>
        Membership.Find(node) is null ? Task.FromResult(false)
        : _trio.IsCut(Id.Node, node) ? Task.FromException<bool>(new TimeoutException())
        : Task.FromResult(_trio.Nodes[node.Value - 1].Context.Ticks.TryRenew(grant));

    public void Send(NodeId node, OutgoingPush push)
    {
        Interlocked.Increment(ref _pushCount);
        if (push.SizeBytes > 0)
        {
            Pushed.Enqueue(push.Data.Bytes);
        }
        _ = Task.Run(async () =>
        {
            PushReply? reply = null;
            if (!_trio.IsCut(Id.Node, node))
            {
                reply = await _trio
                    .Nodes[node.Value - 1]
                    .Replica.Incoming.FollowAsync(push.Push, new RecordData(push.Data.Bytes.ToArray()));
            }
            push.End(_trio.IsCut(node, Id.Node) ? null : reply);
        });
    }

    public Task AnnounceAsync(IReadOnlyList<LeadershipRow> rows)
    {
        foreach (TrioNode other in _trio.Nodes.Where(other => other != this && !_trio.IsCut(Id.Node, other.Id.Node)))
        {
            foreach (LeadershipRow row in rows)
            {
                other.Rows.See(row);
                other.Replica.See(row);
            }
        }
        return Task.CompletedTask;
    }

    public async Task<ReplicaEnd?> FindEndAsync(NodeId node, LeadershipRow row)
    {
        if (_trio.IsCut(Id.Node, node))
        {
            throw new TimeoutException();
        }
        PartitionReplica other = _trio.Nodes[node.Value - 1].Replica;
        other.See(row);
        return await other.Leadership.FindEndAsync();
    }

    public Task ReportDiskAsync(string? problem) => Task.CompletedTask;

    public Task ReportStallAsync(string? problem) => Task.CompletedTask;

    public Task<RecordData?> ReadCommittedAsync(NodeId node, TopicId topicId, int partition, Offset from, int maxBytes) =>
        Task.FromResult<RecordData?>(null);

    public Task DeleteAsync(TopicId topicId, int partition) => Task.CompletedTask;

    public Task ReleaseAsync(NodeId node, IReadOnlyList<ReleasedTerm> terms) =>
        ReleaseFailure is { } failure ? Task.FromException(failure) : Task.CompletedTask;

    public Task<bool> MoveLeadershipAsync(NodeId leader, TopicId topicId, int partition, NodeId wanted) => Task.FromResult(false);

    public async ValueTask DisposeAsync()
    {
        await _logs.DisposeAsync();
        Replica.Dispose();
        Metrics.Dispose();
    }
}
