using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Security;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Shares;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Shares;

/// <summary>
/// Sets up what the dead letters of a consumer group need (ADR 0071). The silo does so, because an app may lack the rights. Thread-safe.
/// </summary>
internal sealed class ConsumerLetters(
    IGrainFactory grains,
    ISharePartitions shares,
    CoordinatorLocator coordinators,
    ReturningAcls acls,
    TimeProvider time
)
{
    // A topic that has just been created may not have a leader yet.
    private readonly Retry _retry = new(time, TimeSpan.FromSeconds(5), PauseMs: 100);

    /// <summary>Returns null if there is no such consumer group. Closes the letters' topic, and starts their reader.</summary>
    public async Task<LetterSource?> FindAsync(string groupId)
    {
        if (ShareIds.Check(ShareIds.LetterReaderOf(groupId)) is not null || await FindTopicsAsync(groupId) is not { } sources)
        {
            return null;
        }
        string name = LetterTopics.Dead(groupId);
        SharedTopic? topic = await shares.FindTopicAsync(name);
        if (topic is not null)
        {
            await CloseAsync(groupId, sources);
            GroupReply started = await _retry.IdempotentAsync(() => StartReaderAsync(groupId), reply => reply.Error.IsRetriable());
            OperationRefusedException.ThrowIfFailed(started.Error, started.Message);
        }
        return new(groupId, name, topic, IsQueue: false);
    }

    /// <summary>Finds the letters of a group that was deleted, so that they can still be listed and purged.</summary>
    public async Task<LetterSource?> FindLeftBehindAsync(string groupId) =>
        (await grains.GetGrain<IShareGroupGrain>(ShareIds.LetterReaderOf(groupId)).Describe()).Error == ErrorCode.None
        && await shares.FindTopicAsync(LetterTopics.Dead(groupId)) is { } topic
            ? new(groupId, topic.Name, topic, IsQueue: false)
            : null;

    /// <summary>Keeps the letters as private as the topics that the group reads.</summary>
    public Task CloseAsync(string groupId, IEnumerable<string> topics) =>
        acls.CloseCopyAsync(
            LetterTopics.Dead(groupId),
            topics.Where(topic => !LetterTopics.MayBeRedriven(topic)),
            isNamedAfterGroup: true,
            isWrittenByReaders: true
        );

    /// <summary>Starts the letters' reader. Retention waits for it, because an operator may have created the topic with a limit.</summary>
    public async Task<GroupReply> StartReaderAsync(string groupId)
    {
        string reader = ShareIds.LetterReaderOf(groupId);
        GroupReply started = await QueueSetup.StartAsync(grains, reader, LetterTopics.Dead(groupId));
        if (started.Error != ErrorCode.None || shares.SettingsOf(reader).DelaysRetention)
        {
            return started;
        }
        IGroupConfigGrain configs = grains.GetGrain<IGroupConfigGrain>(reader);
        GroupConfigReply reply = await configs.Describe();
        if (reply.Error == ErrorCode.None && !reply.Configs.ContainsKey(ShareConfigs.RetentionWaits))
        {
            reply = await GroupChanges.AlterAsync(configs, [new(ShareConfigs.RetentionWaits, "true")], call => call());
        }
        return new(reply.Error, reply.Message);
    }

    /// <summary>Creates the topic for the letters that are put back. Returns why none from that topic can be, or null.</summary>
    public async Task<string?> PrepareRedriveAsync(string groupId, string topic)
    {
        GroupReply handled = await coordinators.FindLed(grains, groupId).FindHandler(topic);
        OperationRefusedException.ThrowIfFailed(handled.Error.IsRetriable() ? handled.Error : ErrorCode.None, handled.Message);
        if (handled.Error != ErrorCode.None)
        {
            return handled.Message;
        }
        string name = LetterTopics.Redriven(groupId, topic);
        await acls.CloseCopyAsync(name, [topic], isNamedAfterGroup: true);
        ITopicGrain target = grains.GetGrain<ITopicGrain>(name);
        TopicReply reply = await target.Describe();
        if (reply.Error == ErrorCode.UnknownTopicOrPartition)
        {
            reply = await target.Create(new(1, null, LetterTopics.Configs, ValidateOnly: false));
            reply = reply.Error == ErrorCode.TopicAlreadyExists ? await target.Describe() : reply;
        }
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        await StartAtEndAsync(groupId, new(name, 0), reply.Topic!.TopicId);
        return null;
    }

    // With an offset, the group reads the letters whatever its reset policy is, and they count as its lag. An offset that exists stays.
    private async Task StartAtEndAsync(string groupId, TopicPartition partition, TopicId topicId)
    {
        OffsetReply end = await _retry.IdempotentAsync(
            () => grains.GetGrain<IPartitionGrain>(partition.ToString()).FindOffset(OffsetTimestamps.Latest),
            found => found.Error.IsRetriable()
        );
        OperationRefusedException.ThrowIfFailed(end.Error, end.Message);
        OffsetToCommit start = new(partition, end.Offset, LeaderEpoch.Unknown, null) { TopicId = topicId };
        OffsetsReply stored = await _retry.IdempotentAsync(
            () => coordinators.FindLed(grains, groupId).ReturnOffsets(new(CommitOffsetsRequest.NoGeneration, "", null, -1, [start])),
            found => ErrorOf(found).IsRetriable()
        );
        OperationRefusedException.ThrowIfFailed(ErrorOf(stored), stored.Message);

        static ErrorCode ErrorOf(OffsetsReply reply) => reply.Partitions is [var only] ? only.Error : reply.Error;
    }

    // Returns the topics that the members read, or null if there is no such group.
    private async Task<string[]?> FindTopicsAsync(string groupId)
    {
        ConsumerGroupDescription group = await grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(groupId)).DescribeConsumers();
        OperationRefusedException.ThrowIfFailed(group.Error == ErrorCode.GroupIdNotFound ? ErrorCode.None : group.Error, group.Message);
        // A restored or mirrored group has only its offsets until a member joins.
        return group.Error == ErrorCode.None ? [.. group.Members.SelectMany(member => member.TopicNames).Distinct()]
            : (await grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(groupId)).Describe()).Error == ErrorCode.None ? []
            : null;
    }
}
