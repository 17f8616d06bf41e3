using StreamCoord.Brokers;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Placement;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Balancing;

/// <summary>Collects the state of the cluster, and has <see cref="BalancePlanner"/> plan for it. Moves nothing. Thread-safe.</summary>
internal sealed class BalanceSurvey(
    BalanceOptions options,
    BalancePolicyStore policies,
    IClusterNodes nodes,
    IBrokers brokers,
    IGrainFactory grains,
    LeadershipCache cache,
    TopicPlaces places,
    TopicImages images,
    TopicStore topics,
    InternalTopics internalTopics,
    PinnedPartitions pins,
    FactorOrigins factors,
    BrokerSettingsInForce settings,
    MonotonicClock clock
)
{
    private const int ListedMovesMax = 1_000;

    /// <summary>A default above this is meant for new topics only, so raising it copies no existing ones.</summary>
    private const int GrownFactorMax = 3;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>How long a silo that is starting may hold up all moves. After that it counts as down, until it has registered.</summary>
    private const int StartingMsMax = 60_000;

    /// <summary>The period over which traffic is averaged.</summary>
    private const int TrafficWindowMs = 900_000;

    // Guards the fields below.
    private readonly Lock _lock = new();
    private Dictionary<NodeId, long> _startingSinceMs = [];
    private readonly NodePresence _presence = new(options);
    private readonly TrafficHistory _traffic = new(TrafficWindowMs);

    /// <summary>Returns the states of the nodes. Call it regularly, because it also notes since when they are away.</summary>
    public Roster SeeNodes(BalancePolicy policy, bool isNewCluster = false)
    {
        lock (_lock)
        {
            long nowMs = clock.NowMs;
            IReadOnlyCollection<NodeId> alive = places.LiveNodes;
            _startingSinceMs = alive
                .Where(node => brokers.Find(node) is null)
                .ToDictionary(node => node, node => _startingSinceMs.GetValueOrDefault(node, nowMs));
            HashSet<NodeId> working = [.. alive.Where(node => nowMs - _startingSinceMs.GetValueOrDefault(node, nowMs) < StartingMsMax)];
            return _presence.See(places.RegisteredNodes, working, policy, nowMs, isNewCluster);
        }
    }

    /// <inheritdoc cref="IBalancer.PlanAsync"/>
    public async Task<BalancePlan> PreviewAsync()
    {
        await topics.SyncAsync();
        Findings found = await PlanAsync(SeeNodes(await policies.ReadAsync()), balances: true);
        BalanceMove[] moves = [.. found.Moves.Select(owned => owned.Move)];
        return new BalancePlan(
            [.. moves.Take(ListedMovesMax)],
            moves.Length,
            moves.Sum(move => move.BytesLeft),
            found.Waiting,
            found.Unmet
        );
    }

    /// <summary>Returns true if the balancer is to add replicas to one of these partitions, and knows no reason why it cannot.</summary>
    public async Task<bool> IsGrowthDueAsync(IEnumerable<LeadershipRow> rows)
    {
        BalancePolicy policy = await policies.ReadAsync();
        int activeCount = policy.IsWorking ? SeeNodes(policy).In(NodeState.Active).Length : 0;
        if (rows.Where(row => row.Assignment.Target.Count < activeCount).ToArray() is not [_, ..] small)
        {
            return false;
        }
        HashSet<(TopicId, int)> pinned = await pins.ReadAsync();
        Dictionary<TopicId, bool> isChosen = await factors.ReadAsync();
        return small.Any(row =>
                row.Assignment.Target.Count < FindReplicasMin(row.TopicId, isChosen) && !pinned.Contains((row.TopicId, row.Partition))
            ) && await PreviewAsync() is { Unmet: [] };
    }

    /// <param name="roster">The nodes.</param>
    /// <param name="balances">False to plan only for lost and drained nodes.</param>
    public async Task<Findings> PlanAsync(Roster roster, bool balances)
    {
        if ((roster.Halt ?? FindUnready(roster)) is { } halt)
        {
            return new Findings([], halt, []);
        }
        Dictionary<NodeId, LoadReport> reports = await CollectReportsAsync(roster);
        var rows = cache
            .All.Where(row => images.FindName(row.TopicId) is not null || cache.Bindings.IsHidden(row.TopicId))
            .ToDictionary(row => (row.TopicId, row.Partition));
        PartitionLoad[] partitions = await DescribeAsync(rows.Values, reports);
        IEnumerable<NodeLoad> loads =
            from node in roster.States.Keys.Union(partitions.SelectMany(partition => partition.Replicas))
            let report = reports.GetValueOrDefault(node)
            select new NodeLoad(
                node,
                StateOf(node, roster, report),
                brokers.Find(node)?.Rack,
                report?.DiskUsedBytes ?? 0,
                report?.DiskTotalBytes ?? 0
            );
        string? delay = roster.Delay ?? FindDelay([.. roster.Alive.Except(reports.Keys)], rows.Values);
        var cluster = new ClusterLoad([.. loads], partitions);
        MovePlan plan = BalancePlanner.Plan(cluster, options.DiskPercentMax, balances && delay is null);
        IEnumerable<OwnedMove> moves =
            from move in plan.Moves
            let row = rows[(move.Partition.TopicId, move.Partition.Partition)]
            select OwnedMove.Of(move, row, images.FindName(row.TopicId) ?? $"{row.TopicId}");
        return new Findings([.. moves], delay, [.. plan.Unmet]);
    }

    /// <summary>Returns what a move's new replicas still lack, or its last figure if a node does not respond.</summary>
    public async Task<long> MeasureAsync(OwnedMove move, LeadershipRow row)
    {
        NodeId[] asked = [row.LeaderNode ?? move.From[0], .. move.Added];
        Task<long[]> sizes = Task.WhenAll(asked.Select(node => GrainOf(node).MeasureReplica(row.TopicId, row.Partition)));
        await ((Task)sizes).WaitAsync(TimeSpan.FromSeconds(1), clock.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return sizes.IsCompletedSuccessfully && await sizes is [long whole, .. long[] copies]
            ? copies.Sum(copied => Math.Max(0, whole - copied))
            : move.Move.BytesLeft;
    }

    // Until a reassignment ends, the disks show neither where its bytes were nor where they will be.
    private static string? FindDelay(NodeId[] silent, IEnumerable<LeadershipRow> rows) =>
        silent.Length > 0 ? $"Balancing waits, because these brokers do not report their load: {string.Join(", ", silent)}."
        : rows.Any(row => row.Assignment.IsMoving) ? "Balancing waits for the running reassignments."
        : null;

    private NodeState StateOf(NodeId node, Roster roster, LoadReport? report)
    {
        // A node that has replicas but is not in the roster was removed while it was down, or has just joined.
        NodeState state = roster.States.GetValueOrDefault(node, nodes.Find(node) is null ? NodeState.Drained : NodeState.Away);
        return state == NodeState.Active && report is null ? NodeState.Away : state;
    }

    // Leaves out the nodes that fail, because one bad disk must not stop healing.
    private async Task<Dictionary<NodeId, LoadReport>> CollectReportsAsync(Roster roster)
    {
        var calls = roster.Alive.ToDictionary(node => node, node => GrainOf(node).MeasureLeaders());
        await ((Task)Task.WhenAll(calls.Values)).WaitAsync(Patience, clock.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Dictionary<NodeId, LoadReport> reports = [];
        foreach ((NodeId node, Task<LoadReport> call) in calls.Where(each => each.Value.IsCompletedSuccessfully))
        {
            reports[node] = await call;
        }
        return reports;
    }

    private INodeLoadGrain GrainOf(NodeId node) => grains.GetGrain<INodeLoadGrain>(NodeKey.Of(node, ""));

    // A node's rack is known only once it has registered as a broker. By then it has also loaded the tree.
    private string? FindUnready(Roster roster)
    {
        NodeId[] unready = [.. roster.Alive.Except(nodes.Running.Where(node => brokers.Find(node) is not null))];
        return unready.Length > 0 ? $"Nothing moves while these brokers are starting: {string.Join(", ", unready)}."
            : images.Ready.IsCompletedSuccessfully && settings.Loaded.IsCompleted ? null
            : "The controller is still loading the topics.";
    }

    private async Task<PartitionLoad[]> DescribeAsync(IReadOnlyCollection<LeadershipRow> rows, Dictionary<NodeId, LoadReport> reports)
    {
        HashSet<(TopicId, int)> pinned = await pins.ReadAsync();
        Dictionary<TopicId, bool> isChosen = await factors.ReadAsync();
        Dictionary<TopicId, (PartitionKind Kind, IReadOnlyList<string> LeaderRacks)> traits = [];
        foreach (TopicId topicId in rows.Select(row => row.TopicId).Distinct())
        {
            traits[topicId] =
                topicId == TreePartition.TopicId ? (PartitionKind.Tree, [])
                : internalTopics.Find(topicId) is not null ? (PartitionKind.Internal, [])
                : (PartitionKind.Client, await FindLeaderRacksAsync(topicId));
        }
        // During a leader change, two nodes may report a log, or none.
        var sizes = reports
            .Values.SelectMany(report => report.Logs)
            .DistinctBy(log => (log.TopicId, log.Partition))
            .ToDictionary(log => (log.TopicId, log.Partition), log => log.SizeBytes);
        lock (_lock)
        {
            _traffic.Add(
                clock.NowMs,
                reports.SelectMany(
                    node => node.Value.Logs,
                    (node, log) => new TrafficCount(log.TopicId, log.Partition, node.Key, log.BytesIn, log.BytesOut)
                )
            );
            return
            [
                .. from row in rows
                let key = (row.TopicId, row.Partition)
                let replicas = row.Assignment.Target.Take(cache.Roles.InSyncMaxOf(row)).ToArray()
                select new PartitionLoad(row.TopicId, row.Partition, replicas)
                {
                    Kind = traits[row.TopicId].Kind,
                    ReplicasMin = FindReplicasMin(row.TopicId, isChosen),
                    LeaderRacks = traits[row.TopicId].LeaderRacks,
                    SizeBytes = row.TopicId == TreePartition.TopicId ? 0 : sizes.GetValueOrDefault(key),
                    Traffic = _traffic.Of(row.TopicId, row.Partition),
                    IsFixed = pinned.Contains(key) || !sizes.ContainsKey(key) || !cache.Roles.IsFullyInSync(row),
                    IsOnline = row.InSync.Members.Any(nodes.Alive.Contains),
                },
            ];
        }
    }

    private int FindReplicasMin(TopicId topicId, Dictionary<TopicId, bool> isChosen) =>
        topicId != TreePartition.TopicId && internalTopics.Find(topicId) is not null ? cache.Roles.InternalFactor
        : isChosen.GetValueOrDefault(topicId, true) ? 0
        : Math.Min((int)settings.ReplicationFactor, GrownFactorMax);

    private async Task<IReadOnlyList<string>> FindLeaderRacksAsync(TopicId topicId)
    {
        try
        {
            return images.FindName(topicId) is { } name && await topics.FindRecordAsync(name) is { } record
                ? TopicConfigDefinition.SplitWords(TopicConfigs.Value(record.Config, TopicConfigs.LeaderRacks))
                : [];
        }
        catch (TopicZNodeException)
        {
            // One topic's corrupt znode must not stop the healing of all others.
            return [];
        }
    }
}

/// <summary>The result of a survey: all moves, why more may follow, and the goals that cannot be met. Immutable.</summary>
internal sealed record Findings(IReadOnlyList<OwnedMove> Moves, string? Waiting, string[] Unmet);
