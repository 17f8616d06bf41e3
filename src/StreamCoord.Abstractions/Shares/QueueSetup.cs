using System.Globalization;
using StreamCoord.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Shares;

/// <summary>
/// Creates a queue with the caller's own rights. The group counts as existing once it has its start, so a creation that was
/// interrupted earlier can be repeated. Stateless.
/// </summary>
internal static class QueueSetup
{
    // A dead letter has more headers than its job, and may compress less well.
    private const int LetterBytesExtra = 64 * 1024;

    private static readonly Dictionary<string, string> Retaining = new()
    {
        [ShareConfigs.OffsetReset] = "earliest",
        [ShareConfigs.RetentionWaits] = "true",
    };

    /// <summary>The configs in which a new queue differs from a plain share group, apart from its dead letter topic.</summary>
    public static IReadOnlyDictionary<string, string> Safe { get; } =
        new Dictionary<string, string>(Retaining)
        {
            [ShareConfigs.Isolation] = "read_committed",
            [ShareConfigs.BackoffMode] = "exponential",
            [ShareConfigs.CopiesRecords] = "true",
        };

    /// <summary>Creates a queue. Returns <see cref="ErrorCode.DuplicateResource"/> and changes nothing if the share group exists.</summary>
    public static Task<GroupReply> CreateAsync(IGrainFactory grains, QueueDefinition queue) =>
        CreateAsync(grains, queue, TimeProvider.System, CancellationToken.None);

    /// <summary>A caller that stops waiting must cancel, or the remaining steps could undo a later change of the queue.</summary>
    internal static async Task<GroupReply> CreateAsync(
        IGrainFactory grains,
        QueueDefinition queue,
        TimeProvider time,
        CancellationToken stop
    )
    {
        if (await CheckGroupAsync(grains, queue).ConfigureAwait(false) is { Error: not ErrorCode.None } obstacle)
        {
            return obstacle;
        }
        GroupConfigReply present = await grains.GetGrain<IGroupConfigGrain>(queue.Name).Describe().ConfigureAwait(false);
        queue = queue with { Configs = queue.Configs.UnionBy(present.Configs, config => config.Key).ToDictionary() };
        Dictionary<string, string> configs = queue
            .Configs.UnionBy(Safe.Append(new(ShareConfigs.DeadLetterTopic, queue.DeadLetterTopic)), config => config.Key)
            .ToDictionary();
        Dictionary<string, string> ofLetters = configs
            .Where(config => config.Key is ShareConfigs.RetentionWaits or ShareConfigs.RetainedBytesMax or ShareConfigs.Overflow)
            .UnionBy(Retaining, config => config.Key)
            .ToDictionary();
        string reader = ShareIds.LetterReaderOf(queue.Name);
        Func<Task<GroupReply>>[] steps =
        [
            () => Task.FromResult(present.Error == ErrorCode.None ? CheckTopics(queue) : new(present.Error, present.Message)),
            // The dead letter topic is checked once it exists.
            () => ConfigureAsync(queue.Name, configs.Where(each => each.Key != ShareConfigs.DeadLetterTopic), validateOnly: true),
            () => CreateTopicsAsync(grains, queue),
            // First, so that retention waits for every letter that the queue can write.
            () => ConfigureAsync(reader, ofLetters),
            () => ConfigureAsync(queue.Name, configs),
            () => StartAsync(grains, reader, queue.DeadLetterTopic),
            () => StartAsync(grains, queue.Name, queue.Topic),
            // A silo asks again which topics retention must wait for when a configuration is written, and otherwise after 10 s.
            () => ConfigureAsync(queue.Name, configs.Where(each => each.Key == ShareConfigs.RetentionWaits)),
        ];
        // A topic that has just been created may not have a leader yet.
        var retry = new Retry(time, TimeSpan.FromSeconds(5), PauseMs: 100) { LeavesContext = true };
        foreach (Func<Task<GroupReply>> step in steps)
        {
            if (
                await retry
                    .IdempotentAsync(() => step().WaitOrAbandonAsync(stop), reply => reply.Error.IsRetriable(), stop: stop)
                    .ConfigureAwait(false) is
                { Error: not ErrorCode.None } refusal
            )
            {
                return refusal.Error.IsRetriable()
                    ? refusal with
                    {
                        Message = $"Queue '{queue.Name}' is not complete. Create it again. {refusal.Message}",
                    }
                    : refusal;
            }
        }
        return GroupReply.Done;

        async Task<GroupReply> ConfigureAsync(string groupId, IEnumerable<KeyValuePair<string, string>> values, bool validateOnly = false)
        {
            IGroupConfigGrain group = grains.GetGrain<IGroupConfigGrain>(groupId);
            ConfigChange[] changes = [.. values.Select(config => new ConfigChange(config.Key, config.Value))];
            GroupConfigReply reply = await (
                validateOnly
                    ? group.Alter(changes, validateOnly)
                    : GroupChanges.AlterAsync(group, changes, call => call().WaitOrAbandonAsync(stop))
            ).ConfigureAwait(false);
            return new(reply.Error, reply.Message);
        }
    }

    /// <summary>Gives a group its start in a topic unless it has one, by taking no records.</summary>
    public static async Task<GroupReply> StartAsync(IGrainFactory grains, string groupId, string topic)
    {
        TakeReply reply = await grains
            .GetGrain<IQueueGrain>(groupId)
            .Take(topic, new TakeRequest($"{Guid.NewGuid()}", RecordsMax: 0, BytesMax: 0, WaitMs: 0) { StartsAtEarliest = true })
            .ConfigureAwait(false);
        return new(reply.Error, reply.Message);
    }

    private static GroupReply CheckTopics(QueueDefinition queue) =>
        (TopicName.Check(queue.Topic) ?? TopicName.Check(queue.DeadLetterTopic)) is { } problem ? new(ErrorCode.InvalidRequest, problem)
        : queue.DeadLetterTopic == queue.Topic ? new(ErrorCode.InvalidRequest, $"Dead letters need another topic than '{queue.Topic}'.")
        : GroupReply.Done;

    private static async Task<GroupReply> CheckGroupAsync(IGrainFactory grains, QueueDefinition queue)
    {
        if (ShareIds.Check(queue.Name) is { } problem)
        {
            return new(ErrorCode.InvalidRequest, problem);
        }
        ShareProgressReply progress = await grains.GetGrain<IShareGroupGrain>(queue.Name).DescribeProgress().ConfigureAwait(false);
        if (progress.Error != ErrorCode.GroupIdNotFound)
        {
            return progress.Partitions is [var read, ..] && !queue.Adopts
                ? new(
                    ErrorCode.DuplicateResource,
                    $"The share group '{queue.Name}' exists, and reads '{read.Partition.Topic}'. Use another name, or adopt that group."
                )
                : new(progress.Error, progress.Message);
        }
        IConsumerGroupGrain consumers = grains.GetGrain<IConsumerGroupGrain>(queue.Name);
        return (await consumers.FetchOffsets(null).ConfigureAwait(false)).Offsets is []
            ? GroupReply.Done
            : new(ErrorCode.InconsistentGroupProtocol, $"'{queue.Name}' is a consumer group. Use another name for the queue.");
    }

    private static async Task<GroupReply> CreateTopicsAsync(IGrainFactory grains, QueueDefinition queue)
    {
        TopicReply jobs = await EnsureTopicAsync(grains, queue.Topic, queue.Partitions, queue, []).ConfigureAwait(false);
        return await CreateLetterTopicAsync(grains, queue, jobs).ConfigureAwait(false);
    }

    /// <summary>Creates a queue's dead letter topic unless it exists, with room for the largest of these jobs.</summary>
    internal static async Task<GroupReply> CreateLetterTopicAsync(IGrainFactory grains, QueueDefinition queue, TopicReply jobs)
    {
        if (jobs.Topic is null)
        {
            return new(jobs.Error, jobs.Message);
        }
        long jobBytesMax = TopicConfigs.Number(jobs.EffectiveConfigs ?? jobs.Topic.Configs, TopicConfigs.MaxMessageBytes);
        Dictionary<string, string> configs = new()
        {
            [TopicConfigs.AcceptsDeadLetters] = "true",
            [TopicConfigs.CleanupPolicy] = "delete",
            [TopicConfigs.MaxMessageBytes] = int.CreateSaturating((2 * jobBytesMax) + LetterBytesExtra)
                .ToString(CultureInfo.InvariantCulture),
        };
        TopicReply letters = await EnsureTopicAsync(grains, queue.DeadLetterTopic, 1, queue, configs).ConfigureAwait(false);
        return new(letters.Error, letters.Message);
    }

    // Described first, so that a topic that exists needs no right to create it.
    private static async Task<TopicReply> EnsureTopicAsync(
        IGrainFactory grains,
        string name,
        int? partitions,
        QueueDefinition queue,
        Dictionary<string, string> configs
    )
    {
        ITopicGrain topic = grains.GetGrain<ITopicGrain>(name);
        TopicReply reply = await topic.Describe().ConfigureAwait(false);
        if (reply.Error != ErrorCode.UnknownTopicOrPartition)
        {
            return reply;
        }
        reply = await topic.Create(new(partitions, queue.ReplicationFactor, configs, ValidateOnly: false)).ConfigureAwait(false);
        return reply.Error is ErrorCode.None or ErrorCode.TopicAlreadyExists ? await topic.Describe().ConfigureAwait(false) : reply;
    }
}
