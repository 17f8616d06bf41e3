using System.Diagnostics.Metrics;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Metrics for this silo's leader and follower replicas, in the meter <c>StreamCoord.Replication</c>. One per silo; thread-safe.
/// </summary>
/// <remarks>
/// Gauges are computed from memory on collection. This takes a few milliseconds for ten thousand partitions, with no I/O and no lock that
/// is held during I/O. Counters report 0 from startup, so that monitoring sees the first increase.
/// </remarks>
internal sealed class ReplicaMetrics : IDisposable
{
    // Ranges from two replicas on fast disks in one rack to the in-sync lag timeout. The default buckets assume milliseconds.
    private static readonly InstrumentAdvice<double> CommitBuckets = new()
    {
        HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 10],
    };

    private readonly Histogram<double> _commitSeconds;
    private long _leaderChanges;
    private long _inSyncShrinks;
    private long _inSyncExpands;
    private long _sentBytes;
    private long _receivedBytes;

    // The silo of each open connection for pushes. Guarded by its own monitor.
    private readonly List<SiloAddress> _links = [];

    public ReplicaMetrics()
    {
        _commitSeconds = Meter.CreateHistogram<double>(
            "streamcoord.replication.commit.duration",
            "s",
            "Time from the leader's write until the record is committed.",
            advice: CommitBuckets
        );
        Meter.CreateObservableCounter(
            "streamcoord.replication.leader_changes",
            () => Interlocked.Read(ref _leaderChanges),
            "{change}",
            "Leader takeovers by this silo."
        );
        Meter.CreateObservableCounter(
            "streamcoord.replication.isr_shrinks",
            () => Interlocked.Read(ref _inSyncShrinks),
            "{change}",
            "ISR shrinks on partitions led here."
        );
        Meter.CreateObservableCounter(
            "streamcoord.replication.isr_expands",
            () => Interlocked.Read(ref _inSyncExpands),
            "{change}",
            "ISR expansions on partitions led here."
        );
        Meter.CreateObservableCounter(
            "streamcoord.replication.sent",
            () => Interlocked.Read(ref _sentBytes),
            "By",
            "Record bytes sent to followers, including retries."
        );
        Meter.CreateObservableCounter(
            "streamcoord.replication.received",
            () => Interlocked.Read(ref _receivedBytes),
            "By",
            "Record bytes received from leaders."
        );
        Meter.CreateObservableGauge(
            "streamcoord.replication.links",
            CountLinkedSilos,
            "{connection}",
            "Silos to which this one has a connection for pushes."
        );
    }

    /// <summary>The meter, so that a listener can select one of several silos.</summary>
    public Meter Meter { get; } = new("StreamCoord.Replication");

    /// <inheritdoc/>
    public void Dispose() => Meter.Dispose();

    /// <summary>Registers the gauges for a silo's partitions.</summary>
    /// <param name="self">The silo.</param>
    /// <param name="rows">The cached leadership rows.</param>
    /// <param name="nodes">The live nodes.</param>
    /// <param name="copies">The silo's active replicas.</param>
    /// <param name="outage">The database's availability. During an outage, the rows do not reflect lost replicas.</param>
    public void Observe(
        NodeId self,
        LeadershipCache rows,
        IClusterNodes nodes,
        Func<IEnumerable<PartitionReplica>> copies,
        DatabaseOutage outage
    )
    {
        Count(
            "streamcoord.database.reachable",
            "{database}",
            "1 if the quorum or database is reachable. At 0, no leader can be elected.",
            () => outage.Since is null ? 1 : 0
        );
        Count("streamcoord.replication.replicas", "{replica}", "Replicas on this silo.", () =>
            rows.All.Count(row => row.Replicas.Contains(self))
        );
        Count("streamcoord.replication.active", "{replica}", "Replicas of replicated partitions on this silo that are not idle.", () =>
            copies().Count(copy => !copy.Row.HasOneCopy && !copy.IsIdle)
        );
        Count("streamcoord.replication.leaders", "{partition}", "Partitions that this silo leads.", () =>
            rows.All.Count(row => IsLedBy(self, row))
        );
        Count(
            "streamcoord.replication.majority_commit",
            "{partition}",
            "Partitions led here that commit without waiting for every in-sync replica.",
            () => rows.All.Count(row => IsLedBy(self, row) && row.InSync.LaggingMax > 0)
        );
        Count(
            "streamcoord.replication.under_replicated",
            "{partition}",
            "Partitions led here with out-of-sync replicas, excluding replicas being added.",
            () =>
                rows.All.Count(row => IsLedBy(self, row) && IsUnderReplicated(rows.Roles, row, row.InSync.Members.Count))
                + copies()
                    .Count(copy =>
                        copy.IsLeading
                        && !IsUnderReplicated(rows.Roles, copy.Row, copy.Row.InSync.Members.Count)
                        && IsUnderReplicated(rows.Roles, copy.Row, copy.CertainInSyncCount)
                    )
        );
        Count(
            "streamcoord.replication.under_min_isr",
            "{partition}",
            "Partitions led here below min.insync.replicas, which reject acks=all.",
            () => copies().Count(copy => copy.IsLeading && copy.CertainInSyncCount < copy.InSyncMin)
        );
        Count(
            "streamcoord.replication.offline",
            "{partition}",
            "Partitions in the cluster without a live leader, as seen by this silo.",
            () =>
                CountOffline(rows, nodes.Alive)
                + (outage.Since is null ? 0 : copies().Count(copy => copy.Leadership.HasSilentLeader))
                + copies().Count(copy => copy.Row.LeaderNode == self && copy.Leadership.FindAwaited().Count > 0)
        );
        Meter.CreateObservableGauge(
            "streamcoord.replication.follower_lag",
            () => LagMax(copies()),
            "{record}",
            "Maximum follower lag, in records, on partitions led here."
        );

        void Count(string name, string unit, string description, Func<int> count) =>
            Meter.CreateObservableGauge(name, count, unit, description);
    }

    /// <summary>Updates the counters when a local replica receives a newer row.</summary>
    public void RowChanged(NodeId self, LeadershipRow before, LeadershipRow after)
    {
        if (after.LeaderNode != self)
        {
            return;
        }
        if (before.LeaderNode != self)
        {
            // A partition's first election is not a leader change.
            Interlocked.Add(ref _leaderChanges, before.LeaderNode is null ? 0 : 1);
            return;
        }
        Interlocked.Add(ref _inSyncShrinks, before.InSync.Members.Except(after.InSync.Members).Any() ? 1 : 0);
        Interlocked.Add(ref _inSyncExpands, after.InSync.Members.Except(before.InSync.Members).Any() ? 1 : 0);
    }

    public void Committed(TimeSpan duration) => _commitSeconds.Record(duration.TotalSeconds);

    public void Sent(long sizeBytes) => Interlocked.Add(ref _sentBytes, sizeBytes);

    public void Linked(SiloAddress silo)
    {
        lock (_links)
        {
            _links.Add(silo);
        }
    }

    public void Unlinked(SiloAddress silo)
    {
        lock (_links)
        {
            _links.Remove(silo);
        }
    }

    private long CountLinkedSilos()
    {
        lock (_links)
        {
            return _links.Distinct().Count();
        }
    }

    public void Received(long sizeBytes) => Interlocked.Add(ref _receivedBytes, sizeBytes);

    private static bool IsUnderReplicated(ReplicaRoles roles, LeadershipRow row, int inSyncCount) =>
        inSyncCount < Math.Min(row.Assignment.Origin.Count, roles.InSyncMaxOf(row));

    // A partition that has never had a leader counts for its expected leader.
    private static bool IsLedBy(NodeId self, LeadershipRow row) => (row.LeaderNode ?? row.InSync.Members[0].Node) == self;

    // No client waits for a topic that is kept for an undo.
    private static int CountOffline(LeadershipCache rows, IReadOnlySet<ReplicaId> alive) =>
        rows.All.Count(row =>
            !row.InSync.Members.Any(member => (row.LeaderNode is null || row.LeaderNode == member.Node) && alive.Contains(member))
            && !rows.Bindings.IsHidden(row.TopicId)
        );

    private static long LagMax(IEnumerable<PartitionReplica> copies)
    {
        long lag = 0;
        foreach (PartitionReplica copy in copies.Where(copy => copy.IsLeading && copy.Row.Replicas.Count > 1))
        {
            lag = Math.Max(lag, copy.Decide((leader, _) => leader?.FollowerLagMax ?? 0));
        }
        return lag;
    }
}
