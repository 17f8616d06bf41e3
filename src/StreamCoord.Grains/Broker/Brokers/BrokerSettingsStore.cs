using System.Globalization;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Brokers;
using StreamCoord.Events;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Startup;
using StreamCoord.Grains.Topics;
using StreamCoord.Log;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Stores dynamic broker configs at Kafka's paths: one znode per broker and one for the cluster-wide defaults. One per silo; thread-safe.
/// </summary>
internal sealed class BrokerSettingsStore : IBrokerSettings, ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    /// <summary>The parent znode of the broker configs.</summary>
    public const string Root = TopicPaths.ConfigRoot + "/brokers";

    /// <summary>The znode name of the cluster-wide defaults.</summary>
    private const string All = "<default>";

    /// <summary>
    /// The znode name of the cluster's commit rule. Earlier releases have stored it apart from the other settings.
    /// </summary>
    private const string Rule = "<commit-rule>";

    /// <summary>The znode name of the cluster's settings for deleting topics, which are apart for the same reason.</summary>
    private const string Deletion = "<deletion>";

    private const int AttemptsMax = 10;

    private readonly BrokerSettingsInForce _inForce;
    private readonly string _self;
    private readonly ConfigFolder _folder;
    private readonly IEventLog? _events;
    private readonly WorkQueue<string> _loading;

    // False until the configs of this broker and of the cluster have been read once. Set before a refresh, which then applies it.
    private volatile bool _isRead;

    public BrokerSettingsStore(
        BrokerSettingsInForce inForce,
        TopicOptions topics,
        IOptions<LogOptions> logs,
        ClusterIdentity identity,
        TreeFollowing parts,
        CatchUpLimit catchUp,
        ILogger<BrokerSettingsStore> logger,
        IEventLog? events = null
    )
    {
        _events = events;
        _loading = new WorkQueue<string>(_ => LoadAsync(), parts.Time, logger);
        (_inForce, _self) = (inForce, identity.NodeId.ToString());
        OfLogs = Describe(topics, new TopicOptions(), logs.Value, new LogOptions());
        _folder = new ConfigFolder(Root, AclEntry.ReadOnly, CheckStored, parts, logger) { KeepsLastValid = true };
        _folder.Changed += Adopt;
        catchUp.KafkaRates = node =>
            (FindRate(node, BrokerConfigTable.LeaderThrottledRate), FindRate(node, BrokerConfigTable.FollowerThrottledRate));
    }

    /// <inheritdoc/>
    public BrokerSettings Current => _inForce.Current;

    /// <inheritdoc/>
    public IReadOnlyList<BrokerConfig> OfLogs { get; }

    /// <inheritdoc/>
    public bool IsStored(NodeId? broker, string name) => _folder.FindStored(broker?.ToString() ?? All).Basis.ContainsKey(name);

    /// <inheritdoc/>
    public async Task<ConfigReply> AlterAsync(NodeId? broker, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        if (broker is not null)
        {
            return changes.FirstOrDefault(change => change.Value is not null && ZNodeOf(change.Name) != All) is { Name: var name }
                ? new ConfigReply(
                    ErrorCode.InvalidConfig,
                    $"{name} cannot be set for one broker. Set it for the cluster"
                        + (TopicConfigs.Find(name) is null ? "." : ", or for a topic.")
                )
                : await AlterAsync($"{broker}", changes, validateOnly);
        }
        ILookup<string, ConfigChange> byZNode = changes.ToLookup(change => ZNodeOf(change.Name));
        // Several znodes are all checked first, so that a refusal changes none.
        bool[] passes = byZNode.Count > 1 && !validateOnly ? [true, false] : [validateOnly];
        foreach (bool onlyChecks in passes)
        {
            foreach (IGrouping<string, ConfigChange> znode in byZNode)
            {
                if (await AlterAsync(znode.Key, [.. znode], onlyChecks) is { Error: not ErrorCode.None } refusal)
                {
                    return refusal;
                }
            }
        }
        return ConfigReply.Done;
    }

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        _folder.Participate(lifecycle, nameof(BrokerSettingsStore));
        lifecycle.Subscribe(
            nameof(LoadAsync),
            StartupStage.Services,
            _ =>
            {
                _loading.Add(Root);
                return Task.CompletedTask;
            },
            _ =>
            {
                _loading.Dispose();
                return Task.CompletedTask;
            }
        );
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _loading.Dispose();
        _folder.Dispose();
    }

    private static string ZNodeOf(string config) =>
        config switch
        {
            TopicConfigs.CommitRule => Rule,
            TopicConfigs.UndoMs or BrokerConfigTable.DeleteTopics => Deletion,
            _ => All,
        };

    private static BrokerConfig[] Describe(TopicOptions topics, TopicOptions topicDefaults, LogOptions logs, LogOptions logDefaults)
    {
        return
        [
            new(
                "auto.leader.rebalance.enable",
                TopicConfigType.Boolean,
                topics.LeaderBalanceIntervalMs > 0 ? "true" : "false",
                "true",
                "Whether leadership returns to preferred replicas."
            ),
            Number(
                "leader.imbalance.check.interval.seconds",
                topics.LeaderBalanceIntervalMs / 1_000,
                topicDefaults.LeaderBalanceIntervalMs / 1_000,
                "How often leader balance is checked."
            ),
            Number(
                "log.cleaner.backoff.ms",
                logs.CompactionIntervalMs,
                logDefaults.CompactionIntervalMs,
                "How often logs are checked for compaction."
            ),
            Number(
                "log.retention.check.interval.ms",
                logs.MaintenanceIntervalMs,
                logDefaults.MaintenanceIntervalMs,
                "How often retention limits are checked."
            ),
            Number(
                "producer.id.expiration.ms",
                logs.ProducerIdExpirationMs,
                logDefaults.ProducerIdExpirationMs,
                "How long an idle producer id is retained."
            ),
        ];

        static BrokerConfig Number(string name, long value, long @default, string documentation) =>
            new(
                name,
                TopicConfigType.Long,
                value.ToString(CultureInfo.InvariantCulture),
                @default.ToString(CultureInfo.InvariantCulture),
                documentation
            );
    }

    // Older versions stored any text as a throttle, which must not disable the other configs.
    private static string? CheckStored(IReadOnlyDictionary<string, string> configs) =>
        BrokerConfigTable.Check(
            configs.Where(config => config.Key is not (BrokerConfigTable.LeaderThrottledRate or BrokerConfigTable.FollowerThrottledRate))
        );

    private async Task<ConfigReply> AlterAsync(string name, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        try
        {
            for (int attempt = 1; attempt <= AttemptsMax; attempt++)
            {
                (IReadOnlyDictionary<string, string> present, ZNodeVersion version) = await _folder.ReadAsync(name);
                if (BrokerConfigTable.TryChange(present, changes, out Dictionary<string, string> changed) is { } refusal)
                {
                    return refusal;
                }
                if (validateOnly || (changed.Count == 0 && !version.Exists) || await _folder.TryWriteAsync(name, changed, version))
                {
                    if (!validateOnly)
                    {
                        _events?.Changed(
                            "Configured",
                            SubjectKinds.Broker,
                            name is Rule or Deletion ? All : name,
                            RecordedEvent.Lines(present),
                            RecordedEvent.Lines(changed)
                        );
                    }
                    return ConfigReply.Done;
                }
            }
            return new ConfigReply(ErrorCode.RequestTimedOut, "The broker configuration is being changed concurrently. Try again.");
        }
        catch (OpaqueConfigException opaque)
        {
            return new ConfigReply(ErrorCode.InvalidConfig, opaque.Message);
        }
        catch (TreeRefusedException failure)
        {
            return new ConfigReply(
                ErrorCode.KafkaStorageError,
                $"The configuration could not be stored in the znode tree: {failure.Message} Try again."
            );
        }
    }

    private long? FindRate(NodeId node, string name) =>
        long.TryParse(
            _folder.Find($"{node}").GetValueOrDefault(name) ?? _folder.Find(All).GetValueOrDefault(name),
            CultureInfo.InvariantCulture,
            out long rate
        )
        && rate >= 0
            ? rate
            : null;

    // A restarted silo must not change its partitions' commit rule because it has read only a part of what decides it.
    private async Task LoadAsync()
    {
        await _folder.RefreshAsync(_self);
        await _folder.RefreshAsync(All);
        await _folder.RefreshAsync(Rule);
        await _folder.RefreshAsync(Deletion);
        _isRead = true;
        await _folder.RefreshAsync(All);
    }

    private void Adopt(string name)
    {
        if (name is All or Rule or Deletion || name == _self)
        {
            Dictionary<string, string> shared = _folder
                .Find(Rule)
                .Concat(_folder.Find(Deletion))
                .UnionBy(_folder.Find(All), config => config.Key)
                .ToDictionary();
            _inForce.Set(
                _folder.Find(_self),
                shared,
                _isRead,
                isIncomplete: _folder.FindStored(_self).IsIncomplete || _folder.FindStored(All).IsIncomplete
            );
        }
    }
}
