using StreamCoord.Clocks;
using StreamCoord.Grains.Topics;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Mirrors;

/// <summary>Creates the source's topics here, and lets their partition counts and settings follow. Requires the mirror's turn.</summary>
internal sealed class TopicSync(MirrorStore store, MirrorServices services)
{
    // Stored, and compared.
    private const string Recreated = "The source's topic was deleted and created again.";

    private static readonly Dictionary<string, string> NoConfigs = [];

    /// <summary>Returns why a topic that exists here cannot become a mirror's, or null.</summary>
    public static async Task<string?> FindConflictAsync(IGrainFactory grains, TopicDescription local, RemoteTopic source, bool mayTruncate)
    {
        if (MirrorTopicRule.MirrorOf(local.Configs) is { } other)
        {
            return $"It belongs to the mirror '{other}'. Exclude it from this one.";
        }
        if (local.Partitions.Count > source.Partitions.Count)
        {
            return "It has more partitions here than at the source. Add partitions there, delete it here, or exclude it.";
        }
        for (int partition = 0; partition < local.Partitions.Count && !mayTruncate; partition++)
        {
            PartitionDescription log = await grains
                .GetGrain<IPartitionGrain>(new TopicPartition(local.Name, partition).ToString())
                .Describe();
            MirrorException.ThrowIfFailed(log.Error, log.Message);
            if (log.LogEndOffset > Offset.Zero)
            {
                return "It already has records here. Exclude it, delete it here, or run 'streamcoord mirror resync', "
                    + "which saves the records that the source lacks.";
            }
        }
        return null;
    }

    /// <summary>Returns the failures of a step for each topic. The registry's goes first, because no other begins without it.</summary>
    public async Task<List<string>> TryEachAsync(IEnumerable<RemoteTopic> topics, Func<RemoteTopic, Task> step)
    {
        ILookup<bool, RemoteTopic> byIsRegistry = topics.ToLookup(IsRegistry);
        return [.. await TryAsync(byIsRegistry[true]), .. await TryAsync(byIsRegistry[false])];

        Task<List<string>> TryAsync(IEnumerable<RemoteTopic> some) =>
            services.Attempts.TryEachAsync(some, topic => $"Topic '{topic.Name}'", step);
    }

    public bool IsRegistry(RemoteTopic topic) => topic.Name == services.Schemas.Topic;

    /// <summary>Applies one topic of the source.</summary>
    public async Task FollowAsync(RemoteTopic source, SourceSurvey survey)
    {
        RemoteConfig[]? configs = survey.Configs.GetValueOrDefault(source.Name);
        if (store.Topics.GetValueOrDefault(source.Name) is not { } topic)
        {
            await BeginAsync(source, MirrorStep.Copying, survey);
        }
        else if (topic is { Step: MirrorStep.Stopped, Problem: Recreated } && topic.SourceId == source.Id)
        {
            // Only an undo gives a topic its id back.
            await store.SaveAsync(topic with { Step = MirrorStep.Copying, Problem = null });
        }
        else if (topic.Step > MirrorStep.Copying)
        {
            return;
        }
        else if (topic.SourceId != source.Id && topic.SourceId != Guid.Empty && source.Id != Guid.Empty)
        {
            await store.SaveAsync(topic with { Step = MirrorStep.Stopped, Problem = Recreated });
        }
        else
        {
            if (configs is not null && IsProtected(configs) != topic.IsSourceProtected)
            {
                await store.SaveAsync(topic = topic with { IsSourceProtected = !topic.IsSourceProtected });
            }
            await ApplyAsync(topic, source, configs is null ? topic.Configs : CopiedConfigs.Of(configs));
        }
    }

    /// <summary>Starts to mirror a topic. In <see cref="MirrorStep.Truncating"/>, it may have records here.</summary>
    public async Task BeginAsync(RemoteTopic source, MirrorStep step, SourceSurvey survey)
    {
        string registry = services.Schemas.Topic;
        if (
            !IsRegistry(source)
            && !store.Topics.ContainsKey(source.Name)
            && !store.Topics.ContainsKey(registry)
            && survey.Names.Contains(registry)
        )
        {
            throw new MirrorException(
                ErrorCode.PolicyViolation,
                $"It waits for the topic '{registry}', without which its schema ids could mean other schemas here. "
                    + $"Solve the problem of '{registry}', or exclude that topic."
            );
        }
        RemoteConfig[]? configs = survey.Configs.GetValueOrDefault(source.Name);
        TopicDescription? local = (await services.Grains.GetGrain<ITopicGrain>(source.Name).Describe()).Topic;
        if (
            local is not null
            && MirrorTopicRule.MirrorOf(local.Configs) != store.Name
            && await FindConflictAsync(services.Grains, local, source, step == MirrorStep.Truncating) is { } conflict
        )
        {
            throw new MirrorException(ErrorCode.PolicyViolation, conflict);
        }
        MirroredTopic? earlier = store.Topics.GetValueOrDefault(source.Name);
        var topic = new MirroredTopic(source.Name, source.Id, step)
        {
            CaughtUpMs = services.Time.Read().NowMs,
            Warnings = earlier?.Warnings ?? [],
            // Without these, a resync would replace the values that a user has set here.
            Configs = earlier?.Configs ?? NoConfigs,
            GroupConfigs = earlier?.GroupConfigs,
            IsSourceProtected = IsProtected(configs ?? []),
        };
        bool isUnknown = configs is null && local is null;
        topic = isUnknown
            ? topic.Warn("The source did not show its settings, so it was created to keep all records. Check them here.")
            : topic;
        // Saved first, so that no topic is read-only without a mirror that can promote it.
        await store.SaveAsync(topic);
        await ApplyAsync(topic, source, isUnknown ? CopiedConfigs.KeepEverything : CopiedConfigs.Of(configs ?? []));
    }

    private static bool IsProtected(RemoteConfig[] configs) =>
        configs.Any(config => config is { Name: TopicConfigs.Protected, Value: "true" });

    private async Task ApplyAsync(MirroredTopic topic, RemoteTopic source, IReadOnlyDictionary<string, string> configs)
    {
        TopicReply local = await services.Grains.GetGrain<ITopicGrain>(topic.Name).Describe();
        if (topic.TopicId != Guid.Empty && local.Topic?.TopicId.Value != topic.TopicId)
        {
            // It was deleted here, which TopicSteps will notice.
            return;
        }
        IReadOnlyDictionary<string, string> own = local.Topic?.Configs ?? NoConfigs;
        Dictionary<string, string> applied = CopiedConfigs.FindApplied(topic, own);
        ConfigChange[] changes =
        [
            .. CopiedConfigs.Merge(applied, configs, own, local.EffectiveConfigs ?? services.Settings.Current.Complete(own)),
        ];
        if (changes is [] && topic.Partitions >= source.Partitions.Count && CopiedConfigs.AreSame(topic.Configs, configs))
        {
            return;
        }
        if (topic.Configs.Count > 0 && !CopiedConfigs.AreSame(topic.PendingConfigs, configs))
        {
            // Saved first, so that a crash does not make the new values look like a user's.
            await store.SaveAsync(topic with { Configs = applied, PendingConfigs = configs });
        }
        if (local.Topic is { } existing)
        {
            await UpdateAsync(topic.Name, existing, source.Partitions.Count, configs, changes);
            return;
        }
        local = await services.Grains.EnsureTopicAsync(
            topic.Name,
            id: null,
            source.Partitions.Count,
            [new(TopicConfigs.Mirror, store.Name), .. changes]
        );
        MirrorException.ThrowIfFailed(local.Error, local.Message);
        await store.SaveAsync(
            topic with
            {
                TopicId = local.Topic!.TopicId.Value,
                Partitions = local.Topic.Partitions.Count,
                Configs = configs,
                PendingConfigs = NoConfigs,
            }
        );
    }

    // What is refused is thrown after the rest has been applied.
    private async Task UpdateAsync(
        string name,
        TopicDescription local,
        int partitionCount,
        IReadOnlyDictionary<string, string> configs,
        ConfigChange[] changes
    )
    {
        if (MirrorTopicRule.MirrorOf(local.Configs) != store.Name)
        {
            TopicReply taken = await ChangeAsync([new(TopicConfigs.Mirror, store.Name)]);
            MirrorException.ThrowIfFailed(taken.Error, taken.Message);
        }
        Dictionary<string, string> refused = await CopiedConfigs.ApplyAsync(changes, async some =>
        {
            TopicReply reply = await ChangeAsync(some);
            return (reply.Error, reply.Message);
        });
        TopicReply grown = await services.Grains.EnsureTopicAsync(name, local.TopicId, partitionCount);
        // Any other value than the one that stays then counts as a user's.
        IReadOnlyDictionary<string, string> kept = services.Settings.Current.Complete(local.Configs);
        Dictionary<string, string> applied = configs.ToDictionary(
            config => config.Key,
            config => refused.ContainsKey(config.Key) ? TopicConfigs.Value(kept, config.Key) : config.Value
        );
        MirroredTopic stored = store.Topics[name];
        MirroredTopic next = stored with
        {
            TopicId = local.TopicId.Value,
            Partitions = (grown.Topic ?? local).Partitions.Count,
            SourcePartitions = grown.Error == ErrorCode.None ? 0 : partitionCount,
        };
        IReadOnlyDictionary<string, string> pending = refused.Count == 0 ? NoConfigs : configs;
        if (next != stored || !CopiedConfigs.AreSame(stored.Configs, applied) || !CopiedConfigs.AreSame(stored.PendingConfigs, pending))
        {
            await store.SaveAsync(next with { Configs = applied, PendingConfigs = pending });
        }
        MirrorException.ThrowIfFailed(grown.Error, grown.Message);
        if (refused.Keys.FirstOrDefault() is { } first)
        {
            throw new MirrorException(
                ErrorCode.PolicyViolation,
                $"The source's {first}={configs[first]} is not applied. {refused[first]} "
                    + $"To keep a value of your own, set one here that differs from {applied[first]}."
            );
        }

        Task<TopicReply> ChangeAsync(IReadOnlyList<ConfigChange> some) =>
            services.Grains.EnsureTopicAsync(name, local.TopicId, local.Partitions.Count, some);
    }
}
