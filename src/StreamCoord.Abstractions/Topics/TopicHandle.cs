using StreamCoord.Partitions;

namespace StreamCoord.Topics;

/// <summary>
/// Changes one topic, and never the next one of its name. Grains are keyed by names, and a call that got no response can arrive much
/// later. So each call carries the topic's id, and the grain refuses another one with <see cref="ErrorCode.UnknownTopicOrPartition"/>.
/// </summary>
/// <remarks>The id travels in the request context, which an older silo ignores. It would fail a call of a new method.</remarks>
/// <param name="grains">The grain factory.</param>
/// <param name="name">The topic's name.</param>
/// <param name="id">Its id. The default means that no topic has this name yet.</param>
#pragma warning disable RS0030 // The one place for these calls.
internal sealed class TopicHandle(IGrainFactory grains, string name, TopicId id)
{
    // Older silos check this key for deletions.
    private const string IdKey = "streamcoord.deleted-topic";
    private const string ConfigKey = "streamcoord.topic-config";

    public TopicHandle(IGrainFactory grains, TopicDescription topic)
        : this(grains, topic.Name, topic.TopicId) { }

    /// <summary>Names no id, for a caller that may not describe the topic and so cannot learn it.</summary>
    public bool IsByName { get; init; }

    private ITopicGrain Topic => grains.GetGrain<ITopicGrain>(name);

    /// <summary>In a grain: false if the caller has named another topic than this one.</summary>
    public static bool IsMeant(TopicId present) => RequestContext.Get(IdKey) is not Guid meant || meant == present.Value;

    /// <summary>In a grain: false if the caller has checked its changes against another version of the configuration.</summary>
    public static bool IsConfigMeant(Zxid present) =>
        RequestContext.Get(ConfigKey) is not long meant || meant is 0 || meant == present.Value;

    /// <summary>
    /// Alters the configuration of the topic that has this name now. A late duplicate would undo later changes, such as the end of a short
    /// retention. So the changes are validated first, and applied only to the version that they were validated against.
    /// </summary>
    /// <param name="grains">The grain factory.</param>
    /// <param name="name">The topic's name.</param>
    /// <param name="changes">The changes.</param>
    /// <param name="validateOnly">Validates the changes without applying them.</param>
    /// <param name="ask">Makes each call, and may retry it. By default, a call is made once.</param>
    public static async Task<TopicReply> AlterConfigsAsync(
        IGrainFactory grains,
        string name,
        IReadOnlyList<ConfigChange> changes,
        bool validateOnly,
        Func<Func<Task<TopicReply>>, Task<TopicReply>>? ask = null
    )
    {
        ask ??= call => call();
        ITopicGrain topic = grains.GetGrain<ITopicGrain>(name);
        // A round is repeated only if another change has succeeded.
        for (TopicId? meant = null; ; )
        {
            TopicReply valid = await AlterAsync(meant, Zxid.Zero, isDry: true).ConfigureAwait(false);
            if (validateOnly || valid.Error != ErrorCode.None)
            {
                return valid;
            }
            meant = valid.Topic?.TopicId;
            TopicReply reply = await AlterAsync(meant, valid.ConfigZxid, isDry: false).ConfigureAwait(false);
            if (reply.Error != ErrorCode.InvalidUpdateVersion)
            {
                return reply;
            }
        }

        Task<TopicReply> AlterAsync(TopicId? meant, Zxid config, bool isDry) =>
            ask(() => CallAsync(meant, config, () => topic.AlterConfigs(changes, isDry)));
    }

    /// <inheritdoc cref="ITopicGrain.Delete"/>
    public Task<TopicReply> DeleteAsync() => CallAsync(Topic.Delete);

    /// <inheritdoc cref="ITopicGrain.SetPartitionCount"/>
    public Task<TopicReply> SetPartitionCountAsync(
        int partitionCount,
        bool validateOnly = false,
        IReadOnlyList<IReadOnlyList<NodeId>>? assignments = null
    ) => CallAsync(() => Topic.SetPartitionCount(partitionCount, validateOnly, assignments));

    /// <inheritdoc cref="ITopicGrain.MoveReplicas"/>
    public Task<TopicReply> MoveReplicasAsync(int partition, IReadOnlyList<NodeId>? target, bool keepsFactor) =>
        CallAsync(() => Topic.MoveReplicas(partition, target, keepsFactor));

    /// <inheritdoc cref="ITopicGrain.ElectPreferredLeader"/>
    public Task<TopicReply> ElectPreferredLeaderAsync(int partition) => CallAsync(() => Topic.ElectPreferredLeader(partition));

    /// <summary>
    /// Deletes the records before an offset. <see cref="Offset.None"/> is replaced with the high watermark first, so that a late call
    /// spares newer records. A caller that retries must do that itself, once.
    /// </summary>
    public async Task<DeleteRecordsReply> DeleteRecordsAsync(int partition, Offset before)
    {
        IPartitionGrain leader = grains.GetGrain<IPartitionGrain>(new TopicPartition(name, partition).ToString());
        if (before == Offset.None)
        {
            PartitionDescription log = await leader.Describe().ConfigureAwait(false);
            if (log.Error != ErrorCode.None)
            {
                return new DeleteRecordsReply(log.Error, log.Message, Offset.None);
            }
            before = log.HighWatermark;
        }
        return await CallAsync(() => leader.DeleteRecords(before)).ConfigureAwait(false);
    }

    /// <summary>Makes a call of another interface of the topic's grain.</summary>
    public Task<T> CallAsync<T>(Func<Task<T>> call) => CallAsync(IsByName ? null : id, Zxid.Zero, call);

    // Async, so that the context does not reach the caller's later calls.
    private static async Task<T> CallAsync<T>(TopicId? meant, Zxid config, Func<Task<T>> call)
    {
        RequestContext.Remove(IdKey);
        if (meant is { } topicId)
        {
            RequestContext.Set(IdKey, topicId.Value);
        }
        RequestContext.Set(ConfigKey, config.Value);
        return await call().ConfigureAwait(false);
    }
}
#pragma warning restore RS0030
