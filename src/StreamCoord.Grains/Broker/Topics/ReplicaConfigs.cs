using System.Runtime.InteropServices;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.ZNodes.Changes;
using StreamCoord.Threads;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// The owner of the local replicas' configuration: nothing else applies one. It reads each topic from this silo's tree, completes it with
/// the broker's defaults, and follows both. Others can only ask it to catch up. One per silo; thread-safe.
/// </summary>
internal sealed partial class ReplicaConfigs : BackgroundJob
{
    private const int IntervalMs = 1_000;

    private readonly ReplicaRegistry _replicas;
    private readonly LeadershipCache _rows;
    private readonly IClusterNodes _nodes;
    private readonly InternalTopics _internalTopics;
    private readonly TopicStore _store;
    private readonly DeletedTopicCache _deleted;
    private readonly BrokerSettingsInForce _settings;
    private readonly ChangeFeeds _feeds;
    private readonly MetadataStart _start;
    private readonly Lazy<ITopicNames?> _names;
    private readonly Attempts _attempts;
    private readonly ILogger<ReplicaConfigs> _logger;
    private readonly TopicLookups<bool> _refreshes = new();

    // Guards the three fields below, and every call of Configure. Taken before a replica's lock.
    private readonly OrderedLock _lock = new(LockRank.Configs);
    private readonly Dictionary<string, KnownConfig> _byRecord = [];
    private readonly Dictionary<TopicId, KnownConfig> _byId = [];
    private int _interruptions;

    // True if a replica may be unconfigured, so an idle round visits none. Set after the cause; cleared atomically before a scan.
    private volatile bool _isScanDue = true;

    public ReplicaConfigs(
        ReplicaRegistry replicas,
        LeadershipCache rows,
        IClusterNodes nodes,
        InternalTopics internalTopics,
        TopicStore store,
        DeletedTopicCache deleted,
        BrokerSettingsInForce settings,
        ChangeFeeds feeds,
        TreeFollowing tree,
        Lazy<ITopicNames?> names,
        Attempts attempts,
        ILogger<ReplicaConfigs> logger
    )
        : base(new JobSchedule(IntervalMs), tree.Time, logger)
    {
        _attempts = attempts;
        (_replicas, _rows, _nodes, _internalTopics, _store) = (replicas, rows, nodes, internalTopics, store);
        (_settings, _feeds, _start, _names, _logger) = (settings, feeds, tree.Start, names, logger);
        _deleted = deleted;
        deleted.Changed += topic => Reapply(topic.TopicId);
        replicas.Added += OnAdded;
        tree.Watch.Changed += OnChanged;
        tree.Watch.Interrupted += OnInterrupted;
        settings.Changed += ApplyAll;
    }

    /// <summary>Waits until this silo's tree has every change that was acknowledged before the call.</summary>
    public Task SyncAsync() => _nodes.Alive.Count > 1 ? _store.SyncAsync() : Task.CompletedTask;

    /// <summary>Applies every change of a topic that was acknowledged before the call.</summary>
    public Task RefreshAsync(string name) => _refreshes.CallAsync(name, async () =>
        {
            await SyncAsync();
            await ReadAsync(name, isSynced: true);
            return true;
        });

    /// <summary>Runs <see cref="RefreshAsync"/>. A failure is only logged.</summary>
    public Task TryRefreshAsync(TopicId topicId) => TryAsync(topicId, RefreshAsync);

    /// <summary>Applies what this silo's tree has. The caller has just called <see cref="SyncAsync"/>. A failure is only logged.</summary>
    public Task TryReadAsync(TopicId topicId) => TryAsync(topicId, name => ReadAsync(name, isSynced: true));

    /// <summary>Gives a replica its first configuration, which it needs to accept appends.</summary>
    /// <param name="name">Its topic.</param>
    /// <param name="replica">The replica.</param>
    /// <param name="isTreeUp">
    /// False if the tree may have no leader. What this silo has of it is then good enough, after a short wait.
    /// </param>
    public async Task EnsureAsync(string name, PartitionReplica replica, bool isTreeUp)
    {
        // The replica may be older than this instance.
        OnAdded(replica);
        if (replica.CheckConfigured() is null)
        {
            return;
        }
        Task refreshing = _attempts.TryAsync(() => RefreshAsync(name));
        await Task.WhenAny(refreshing.WaitAsync(HeardTopics.Patience, Time));
        if (replica.CheckConfigured() is not null)
        {
            await Task.WhenAny(_attempts.TryAsync(() => ReadAsync(name, isSynced: false)).WaitAsync(HeardTopics.Patience, Time));
        }
        await (isTreeUp && replica.CheckConfigured() is not null ? refreshing : Task.CompletedTask);
    }

    /// <summary>Applies the configuration of an internal or deleted topic, after it has changed.</summary>
    public void Reapply(TopicId topicId)
    {
        using (_lock.Enter())
        {
            Apply(topicId);
        }
    }

    /// <summary>Returns a topic's configuration as this silo's tree has it, also without a local replica. Null if it is unknown.</summary>
    public async Task<TopicSettings?> FindAsync(TopicId topicId)
    {
        await TryAsync(topicId, name => ReadAsync(name, isSynced: false));
        using (_lock.Enter())
        {
            return Find(topicId)?.Config;
        }
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (!_start.Done.IsCompletedSuccessfully || !Interlocked.Exchange(ref _isScanDue, false))
        {
            return;
        }
        TopicId[] due =
        [
            .. _replicas.All.Where(replica => !replica.IsConfigured && !replica.IsInternal).Select(replica => replica.TopicId).Distinct(),
        ];
        if (due.Length == 0)
        {
            return;
        }
        // The next round checks whether this succeeded.
        _isScanDue = true;
        bool isSynced = await _attempts.TryAsync(SyncAsync) is null;
        foreach (TopicId topicId in due)
        {
            stopping.ThrowIfCancellationRequested();
            await TryAsync(topicId, name => ReadAsync(name, isSynced));
        }
    }

    private async Task TryAsync(TopicId topicId, Func<string, Task> read)
    {
        if (
            _internalTopics.Find(topicId) is null
            && _names.Value?.FindName(topicId) is { } name
            && await _attempts.TryAsync(() => read(name)) is { } failure
        )
        {
            LogUnconfigured(_logger, topicId, failure);
        }
    }

    private async Task ReadAsync(string name, bool isSynced)
    {
        // A configuration is current only together with the broker's defaults.
        await (isSynced ? _settings.Loaded : Task.CompletedTask);
        KnownConfig known;
        (bool isWatched, int interruptions) = (_start.Done.IsCompletedSuccessfully, Volatile.Read(ref _interruptions));
        using (_lock.Enter())
        {
            // Added before the read, so that it receives the changes that the read misses.
            known = CollectionsMarshal.GetValueRefOrAddDefault(_byRecord, TopicPaths.Record(name), out _) ??= new KnownConfig();
        }
        StoredTopic? stored = await _store.ReadAsync(name);
        using (_lock.Enter())
        {
            if (stored is not null && _byRecord.GetValueOrDefault(TopicPaths.Record(name)) == known)
            {
                Unlist(known);
                known.Read(stored.TopicId, stored.Configs, stored.ConfigZxid, isSynced && isWatched && interruptions == _interruptions);
                _byId[known.Topic!.Value.TopicId] = known;
                Apply(known.Topic.Value.TopicId);
            }
        }
    }

    private void OnAdded(PartitionReplica replica)
    {
        using (_lock.Enter())
        {
            Apply(replica, Find(replica.TopicId));
        }
    }

    private void OnChanged(WatchEvent change)
    {
        using (_lock.Enter())
        {
            if (_byRecord.TryGetValue(change.Path, out KnownConfig? known))
            {
                known.Changed(change.Zxid);
                TopicId topicId = known.Topic?.TopicId ?? default;
                Apply(topicId);
                // A topic of the same name may already have been read.
                if (change.Type == WatchEventType.Deleted && known.Topic is not null && !known.IsCurrent)
                {
                    Unlist(known);
                    _byRecord.Remove(change.Path);
                }
            }
        }
    }

    private void OnInterrupted()
    {
        using (_lock.Enter())
        {
            _interruptions++;
            foreach (KnownConfig known in _byRecord.Values)
            {
                known.Interrupted();
            }
        }
        ApplyAll();
    }

    private void ApplyAll()
    {
        using (_lock.Enter())
        {
            foreach (TopicId topicId in _byId.Keys.Concat(_internalTopics.Ids).Concat(_deleted.Kept.Select(topic => topic.TopicId)))
            {
                Apply(topicId);
            }
        }
    }

    private TopicSettings Parse(IReadOnlyDictionary<string, string> configs)
    {
        var settings = TopicSettings.From(configs);
        return settings with { CommitsOnMajority = settings.CommitsOnMajority ?? _settings.CommitsOnMajority };
    }

    // The tree has no overrides.
    private TopicSettings ParseInternal(InternalTopicDefinition definition) =>
        _internalTopics.AwaitsOverrides && definition.TopicId != TreePartition.TopicId
            ? Parse(definition.Configs).WithoutDeletion()
            : Parse(definition.Configs);

    // A setting that is unread or not understood may be the one that keeps records.
    private TopicSettings ParseStored(IReadOnlyDictionary<string, string> configs)
    {
        (BrokerSettingsInForce.Snapshot broker, var own) = (_settings.Latest, StoredConfig.Of(configs, TopicRules.CheckStored));
        TopicSettings settings = Parse(broker.Settings.Complete(own.InForce));
        return broker.IsComplete && !own.IsIncomplete ? settings : settings.WithoutDeletion();
    }

    // Nothing changes a deleted topic's records, so that it returns as it was.
    private (TopicSettings Config, bool IsCurrent)? FindDeleted(TopicId topicId) =>
        _deleted.Find(topicId) is { } topic
            ? (ParseStored(topic.Configs).WithoutDeletion() with { ZNodesPath = null }, topic.IsKept)
            : null;

    // This and the three below require the lock.
    private void Unlist(KnownConfig known)
    {
        // The topic may have returned under another name.
        if (known.Topic is var (topicId, _) && _byId.GetValueOrDefault(topicId) == known)
        {
            _byId.Remove(topicId);
        }
    }

    private (TopicSettings Config, bool IsCurrent)? Find(TopicId topicId) =>
        _internalTopics.Find(topicId) is { } definition ? (ParseInternal(definition), true)
        : _byId.GetValueOrDefault(topicId) is { Topic: { } topic } known && !_rows.Bindings.IsHidden(topicId)
            ? (ParseStored(topic.Configs), known.IsCurrent)
        : FindDeleted(topicId);

    private void Apply(TopicId topicId)
    {
        (TopicSettings, bool)? found = Find(topicId);
        foreach (LeadershipRow row in _rows.RowsOf(topicId))
        {
            Apply(_replicas.TryFind(topicId, row.Partition), found);
        }
    }

    private void Apply(PartitionReplica? replica, (TopicSettings Config, bool IsCurrent)? found)
    {
        if (found is var (config, isCurrent))
        {
            replica?.Configure(config, isCurrent);
        }
        if (found?.Config.ZNodesPath is not null)
        {
            _feeds.Wake();
        }
        if (found?.IsCurrent != true)
        {
            _isScanDue = true;
        }
    }

    [LoggerMessage(
        2841,
        LogLevel.Warning,
        "The configuration of the topic with id {TopicId} could not be read for this silo's replicas; retrying: {Reason}"
    )]
    private static partial void LogUnconfigured(ILogger logger, TopicId topicId, string reason);
}
