using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// Applies topic configs to local replicas that are new or whose config has changed, including followers that receive no requests. One per
/// silo.
/// </summary>
internal sealed partial class FollowerConfigs : BackgroundJob
{
    private const int IntervalMs = 1_000;

    private readonly ReplicaRegistry _replicas;
    private readonly BrokerSettingsInForce _settings;
    private readonly IGrainFactory _grains;
    private readonly ILogger<FollowerConfigs> _logger;
    private readonly Lazy<ITopicNames?> _names;

    // True if a replica may be unconfigured, so an idle round visits none. Set after the cause; cleared atomically before a scan.
    private volatile bool _isScanDue = true;

    public FollowerConfigs(
        ReplicaRegistry replicas,
        BrokerSettingsInForce settings,
        MetadataWatch watch,
        IGrainFactory grains,
        Lazy<ITopicNames?> names,
        TimeProvider time,
        ILogger<FollowerConfigs> logger
    )
        : base(new JobSchedule(IntervalMs), time, logger)
    {
        (_replicas, _settings, _grains, _names, _logger) = (replicas, settings, grains, names, logger);
        replicas.Added += () => _isScanDue = true;
        watch.Changed += OnChanged;
        watch.Interrupted += () => Forget(replica => !replica.IsInternal);
        settings.Changed += () => Forget(replica => !replica.IsInternal);
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        if (!Interlocked.Exchange(ref _isScanDue, false))
        {
            return;
        }
        IEnumerable<PartitionReplica> due = _replicas.All.Where(replica => !replica.IsConfigured && !replica.IsInternal);
        foreach (TopicId topicId in due.Select(replica => replica.TopicId).Distinct().ToArray())
        {
            // The next round checks whether this succeeded.
            _isScanDue = true;
            stopping.ThrowIfCancellationRequested();
            await TryRefreshAsync(topicId);
        }
    }

    private void OnChanged(WatchEvent change)
    {
        if (TopicPaths.ChildOf(TopicPaths.Configs, change.Path) is { } topic && _names.Value?.FindId(topic) is { } topicId)
        {
            Forget(replica => replica.TopicId == topicId);
        }
    }

    private void Forget(Func<PartitionReplica, bool> isConcerned)
    {
        foreach (PartitionReplica replica in _replicas.All.Where(isConcerned))
        {
            replica.InvalidateConfig();
            _isScanDue = true;
        }
    }

    /// <summary>Applies a topic's current configuration to its local replicas.</summary>
    public async Task RefreshAsync(string name)
    {
        var readAt = ConfigStamp.Next();
        if ((await _grains.GetGrain<ITopicGrain>(name).Describe()).Topic is { } topic)
        {
            LogConfig config = LogConfig.From(_settings.Current.Complete(topic.Configs));
            foreach (PartitionAssignment partition in topic.Partitions)
            {
                _replicas.TryFind(topic.TopicId, partition.Partition)?.Configure(config, readAt);
            }
        }
    }

    /// <summary>Runs <see cref="RefreshAsync"/>. A failure is only logged.</summary>
    public async Task TryRefreshAsync(TopicId topicId)
    {
        try
        {
            if (_names.Value?.FindName(topicId) is { } name)
            {
                await RefreshAsync(name);
            }
        }
#pragma warning disable CA1031 // The next round retries after any failure.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogUnconfigured(_logger, topicId, failure.Message);
        }
    }

    [LoggerMessage(
        2841,
        LogLevel.Warning,
        "The configuration of the topic with id {TopicId} could not be read for this silo's replicas; retrying: {Reason}"
    )]
    private static partial void LogUnconfigured(ILogger logger, TopicId topicId, string reason);
}
