using System.Globalization;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Replication;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.InternalLogs;

/// <summary>
/// The internal topics. They have fixed ids and are defined only in the leadership table, because they store everything else, including the
/// topic list. Until the silo's storage starts, their partition counts are unknown and only <c>__znodes</c> is listed. Thread-safe.
/// </summary>
/// <remarks>
/// The cluster's first node creates them. A joining node adds itself to <c>__znodes</c> and to every partition with fewer than
/// <see cref="ReplicaRoles.InternalFactor"/> replicas. The first node of a quorum adds the other voters at once.
/// </remarks>
internal sealed class InternalTopics : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The size of the largest znode transaction: closing a session with about ten million ephemeral znodes.</summary>
    private const int TransactionBytesMax = 1_000_000_000;

    private readonly ILeadershipTable _leadership;
    private readonly LeadershipCache _rows;
    private readonly ReplicaId _self;
    private readonly QuorumClusterStore? _quorum;
    private readonly InternalTopicDefinition[] _definitions;
    private readonly Lock _lock = new();

    // Copy-on-write. Replaced at startup, and afterwards under _lock.
    private volatile List<(InternalTopicDefinition Definition, int PartitionCount)> _present;

    /// <summary>Starts with only <c>__znodes</c> listed.</summary>
    public InternalTopics(
        ILeadershipTable leadership,
        LeadershipCache rows,
        ClusterIdentity identity,
        ZNodeOptions options,
        IEnumerable<InternalTopicDefinition> definitions,
        IClusterStore? store = null
    )
    {
        (_definitions, _quorum) = ([.. definitions], store as QuorumClusterStore);
        (_leadership, _rows, _self) = (leadership, rows, identity.Replica);
        _present = [(TreeTopic(options), 1)];
    }

    /// <summary>True until the overrides have been read once. One of them may keep records for longer.</summary>
    public bool AwaitsOverrides { get; set; }

    /// <summary>All internal topics.</summary>
    public IReadOnlyList<TopicDescription> All => [.. _present.Select(topic => Describe(topic.Definition, topic.PartitionCount))];

    /// <summary>Their ids.</summary>
    public IEnumerable<TopicId> Ids => _present.Select(topic => topic.Definition.TopicId);

    /// <summary>Describes the internal topic with this name, or returns null.</summary>
    public TopicDescription? Describe(string name)
    {
        (InternalTopicDefinition? definition, int partitionCount) = _present.Find(topic => topic.Definition.Name == name);
        return definition is null ? null : Describe(definition, partitionCount);
    }

    /// <summary>Returns the internal topic with this id, or null.</summary>
    public InternalTopicDefinition? Find(TopicId topicId) => _present.Find(topic => topic.Definition.TopicId == topicId).Definition;

    /// <summary>True for the topics in <see cref="JournalTopics"/>.</summary>
    public bool IsJournal(TopicId topicId) => Find(topicId) is { } topic && JournalTopics.Contains(topic.Name);

    /// <summary>Returns the id and partition count of the internal topic with this name, or null.</summary>
    public (TopicId TopicId, int PartitionCount)? Find(string name)
    {
        (InternalTopicDefinition? definition, int partitionCount) = _present.Find(topic => topic.Definition.Name == name);
        return definition is null ? null : (definition.TopicId, partitionCount);
    }

    /// <summary>Applies overrides on top of a topic's built-in configs.</summary>
    public void Configure(string name, IReadOnlyDictionary<string, string> tuned)
    {
        lock (_lock)
        {
            if (_definitions.FirstOrDefault(definition => definition.Name == name) is { } basis)
            {
                InternalTopicDefinition changed = basis with
                {
                    Configs = new Dictionary<string, string>([.. basis.Configs.Where(config => !tuned.ContainsKey(config.Key)), .. tuned]),
                };
                _present = [.. _present.Select(topic => topic.Definition.Name == name ? (changed, topic.PartitionCount) : topic)];
            }
        }
    }

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(InternalTopics), StartupStage.InternalTopics, _ => CreateAsync());

    private static InternalTopicDefinition TreeTopic(ZNodeOptions options) =>
        new(
            IZNodeTreeGrain.TreeName,
            TreePartition.TopicId,
            1,
            new Dictionary<string, string>
            {
                [TopicConfigs.CleanupPolicy] = "compact",
                [TopicConfigs.MaxMessageBytes] = Text(TransactionBytesMax),
                [TopicConfigs.MinCompactionLagMs] = Text(options.HistoryMs),
                [TopicConfigs.DeleteRetentionMs] = Text(options.HistoryMs),
                [TopicConfigs.SegmentMs] = Text(long.MaxValue),
            }
        );

    private static string Text(long number) => number.ToString(CultureInfo.InvariantCulture);

    // Options never change an existing topic's partition count, because it determines which partition stores each key.
    private async Task CreateAsync()
    {
        List<(InternalTopicDefinition, int)> present = [];
        foreach (InternalTopicDefinition definition in _definitions.Prepend(_present[0].Definition))
        {
            IReadOnlyList<LeadershipRow> rows = await _leadership.ReadAsync(definition.TopicId);
            if (rows.Count == 0)
            {
                await _leadership.CreateAsync(
                    definition.TopicId,
                    0,
                    [.. Enumerable.Repeat(new PartitionReplicas([_self.Node], [_self]), definition.PartitionCount)]
                );
                rows = await _leadership.ReadAsync(definition.TopicId);
            }
            foreach (LeadershipRow row in rows)
            {
                await JoinAsync(row);
            }
            present.Add((definition, rows.Count));
        }
        _present = present;
    }

    /// <summary>Adds this node to a row that needs it, and returns the resulting row.</summary>
    public async Task<LeadershipRow> JoinAsync(LeadershipRow row)
    {
        while (FindMissing(row) is [_, ..] missing)
        {
            Assignment joined = row.Assignment with { Replicas = [.. row.Replicas, .. missing] };
            row = await _leadership.AssignAsync(row.TopicId, row.Partition, row.InSync.Version, joined) ?? row;
        }
        return row;
    }

    // The silos of a new cluster start at different times. If each only added itself, the first would acknowledge writes alone until the
    // others arrive, and the loss of its disk would lose them. With all voters assigned, a write waits for a second replica.
    private NodeId[] FindMissing(LeadershipRow row)
    {
        IEnumerable<NodeId> voters = row.Replicas.Count == 1 ? _quorum?.Voters ?? [] : [];
        return
        [
            .. voters
                .Prepend(_self.Node)
                .Except(row.Replicas)
                .Take(row.TopicId == TreePartition.TopicId ? int.MaxValue : _rows.Roles.InternalFactor - row.Replicas.Count),
        ];
    }

    private TopicDescription Describe(InternalTopicDefinition definition, int partitionCount)
    {
        IReadOnlyList<LeadershipRow> rows = _rows.RowsOf(definition.TopicId);
        PartitionAssignment[] partitions =
            rows.Count == partitionCount
                ? [.. rows.Select(PartitionAssignments.Of)]
                :
                [
                    .. Enumerable
                        .Range(0, partitionCount)
                        .Select(partition => new PartitionAssignment(partition, _self.Node, [_self.Node], [_self.Node])),
                ];
        return new TopicDescription(
            definition.Name,
            definition.TopicId,
            partitions,
            (short)partitions[0].Replicas.Count,
            definition.Configs
        );
    }
}
