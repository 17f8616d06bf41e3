using StreamCoord.Partitions;

namespace StreamCoord.Topics;

/// <summary>
/// Changes one topic, and never the next one of its name. Grains are keyed by names, and a call that got no response can arrive much
/// later. So each call carries the topic's id, and the grain refuses another one with <see cref="ErrorCode.UnknownTopicOrPartition"/>.
/// </summary>
/// <remarks>The id travels in the request context.</remarks>
/// <param name="grains">The grain factory.</param>
/// <param name="name">The topic's name.</param>
/// <param name="id">Its id. The default means that no topic has this name yet.</param>
#pragma warning disable RS0030 // The one place for these calls.
internal sealed class TopicHandle(IGrainFactory grains, string name, TopicId id)
{
    // Released clients send this key, for every kind of change.
    private const string IdKey = "streamcoord.deleted-topic";
    private const string CreatedKey = "streamcoord.topic-created";

    public TopicHandle(IGrainFactory grains, TopicDescription topic)
        : this(grains, topic.Name, topic.TopicId) { }

    /// <summary>An undo returns a topic with its id. A deletion names this too, so that a late one spares the returned topic.</summary>
    public Zxid Created { get; init; }

    /// <summary>Names no id, for a caller that may not describe the topic and so cannot learn it. It must not retry.</summary>
    public bool IsByName { get; init; }

    private ITopicGrain Topic => grains.GetGrain<ITopicGrain>(name);

    /// <summary>In a grain: false if the caller has named another topic than this one.</summary>
    public static bool IsMeant(TopicId present) => RequestContext.Get(IdKey) is not Guid meant || meant == present.Value;

    /// <summary>In a grain: false if a deletion was meant for the topic before it returned.</summary>
    public static bool IsMeant(Zxid created) => RequestContext.Get(CreatedKey) is not (long meant and not 0) || meant == created.Value;

    /// <summary>Alters the configuration of the topic that has this name now, as <see cref="ConfigVersion"/> describes.</summary>
    /// <param name="grains">The grain factory.</param>
    /// <param name="name">The topic's name.</param>
    /// <param name="changes">The changes.</param>
    /// <param name="validateOnly">Validates the changes without applying them.</param>
    /// <param name="ask">Makes each call, and may retry it. By default, a call is made once.</param>
    public static Task<TopicReply> AlterConfigsAsync(
        IGrainFactory grains,
        string name,
        IReadOnlyList<ConfigChange> changes,
        bool validateOnly,
        Func<Func<Task<TopicReply>>, Task<TopicReply>>? ask = null
    )
    {
        ITopicGrain topic = grains.GetGrain<ITopicGrain>(name);
        TopicId? meant = null;
        return validateOnly
            ? ConfigVersion.CallAsync(Zxid.Zero, () => AlterAsync(isDry: true))
            : ConfigVersion.AlterAsync(AlterAsync, Read, ask);

        Task<TopicReply> AlterAsync(bool isDry) => CallAsync(meant, () => topic.AlterConfigs(changes, isDry));

        (ErrorCode, Zxid) Read(TopicReply reply)
        {
            meant ??= reply.Topic?.TopicId;
            return (reply.Error, reply.ConfigZxid);
        }
    }

    /// <inheritdoc cref="ITopicGrain.Delete"/>
    public Task<TopicReply> DeleteAsync() =>
        CallAsync(() =>
        {
            RequestContext.Set(CreatedKey, Created.Value);
            return Topic.Delete();
        });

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
        if (before == Offset.None && !IsByName)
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
    public Task<T> CallAsync<T>(Func<Task<T>> call) => CallAsync(IsByName ? null : id, () => ConfigVersion.CallAsync(Zxid.Zero, call));

    /// <summary>Makes a call that names a topic's id, or none.</summary>
    /// <remarks>Async, so that the context does not reach the caller's later calls.</remarks>
    public static async Task<T> CallAsync<T>(TopicId? meant, Func<Task<T>> call)
    {
        RequestContext.Remove(IdKey);
        if (meant is { } topicId)
        {
            RequestContext.Set(IdKey, topicId.Value);
        }
        return await call().ConfigureAwait(false);
    }
}
#pragma warning restore RS0030
