using System.Globalization;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Startup;
using StreamCoord.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Topics;

/// <summary>
/// User overrides of the segment and compaction configs of internal topics. Configs that the service's data depends on cannot be changed.
/// One per silo; thread-safe.
/// </summary>
internal sealed class InternalTopicConfigs : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    /// <summary>The parent znode of the overrides.</summary>
    public const string Root = TopicPaths.ConfigRoot + "/internal_topics";

    private const int AttemptsMax = 10;

    private readonly ReplicaConfigs _replicas;
    private readonly ConfigFolder _folder;

    public InternalTopicConfigs(InternalTopics topics, ReplicaConfigs replicas, TreeFollowing parts, ILogger<InternalTopicConfigs> logger)
    {
        (Topics, _replicas) = (topics, replicas);
        _folder = new ConfigFolder(Root, AclEntry.ReadOnly, Check, parts, logger)
        {
            KeepsLastValid = true,
            SubjectKind = SubjectKinds.Topic,
        };
        _folder.Changed += Adopt;
    }

    /// <summary>The topics.</summary>
    public InternalTopics Topics { get; }

    /// <summary>Applies the changes atomically. Durable on completion.</summary>
    public async Task<TopicReply> AlterAsync(string topic, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        if (topic == IZNodeTreeGrain.TreeName || Topics.Find(topic) is null)
        {
            return TopicReply.Refused(
                ErrorCode.InvalidTopicException,
                $"'{topic}' is an internal topic that can only be configured through silo options."
            );
        }
        try
        {
            return await WriteAsync(topic, changes, validateOnly);
        }
        catch (OpaqueConfigException opaque)
        {
            return TopicReply.Refused(ErrorCode.InvalidConfig, opaque.Message);
        }
        catch (TreeRefusedException failure)
        {
            return TopicReply.Refused(
                ErrorCode.KafkaStorageError,
                $"The configuration could not be stored in the znode tree: {failure.Message} Try again."
            );
        }
    }

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle)
    {
        Topics.AwaitsOverrides = true;
        _folder.Participate(lifecycle, nameof(InternalTopicConfigs));
        lifecycle.StartInBackground(nameof(InternalTopicConfigs), async () =>
        {
            await _folder.Loaded;
            Topics.AwaitsOverrides = false;
            Topics.Ids.ToList().ForEach(_replicas.Reapply);
        });
    }

    /// <inheritdoc/>
    public void Dispose() => _folder.Dispose();

    private async Task<TopicReply> WriteAsync(string topic, IReadOnlyList<ConfigChange> changes, bool validateOnly)
    {
        for (int attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            (IReadOnlyDictionary<string, string> present, ZNodeVersion version) = await _folder.ReadAsync(topic);
            if ((TopicRules.TryChange(present, changes, out Dictionary<string, string> changed) ?? Refuse(changed)) is { } refusal)
            {
                return refusal;
            }
            if (validateOnly || (changed.Count == 0 && !version.Exists) || await _folder.TryWriteAsync(topic, changed, version))
            {
                return TopicReply.Done(Topics.Describe(topic));
            }
        }
        return TopicReply.Refused(
            ErrorCode.RequestTimedOut,
            $"The configuration of topic '{topic}' is being changed concurrently. Try again."
        );
    }

    private static string? Check(IReadOnlyDictionary<string, string> configs) =>
        TopicConfigs.Check(configs)
        ?? (
            configs.Keys.FirstOrDefault(name => !TopicConfigs.Find(name)!.IsForInternalTopics) is { } illegal
                ? $"'{illegal}' cannot be set for an internal topic. Allowed configs: "
                    + string.Join(
                        ", ",
                        TopicConfigs.All.Where(definition => definition.IsForInternalTopics).Select(definition => definition.Name)
                    )
                    + "."
                : null
        );

    private static TopicReply? Refuse(IReadOnlyDictionary<string, string> configs) =>
        Check(configs) is { } problem ? TopicReply.Refused(ErrorCode.InvalidConfig, problem) : null;

    private void Adopt(string topic)
    {
        StoredConfig stored = _folder.FindStored(topic);
        Dictionary<string, string> configs = new(stored.InForce);
        if (stored.IsIncomplete)
        {
            configs[TopicConfigs.MinCompactionLagMs] = long.MaxValue.ToString(CultureInfo.InvariantCulture);
        }
        Topics.Configure(topic, configs);
        if (Topics.Find(topic) is var (topicId, _))
        {
            _replicas.Reapply(topicId);
        }
    }
}
