using StreamCoord.Client.Calls;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Client.Keys;

/// <summary>Makes the grain calls of a <see cref="KeyFinder"/>, one for each query. Stateless.</summary>
internal class KeyCalls(GrainCalls calls)
{
    /// <summary>Returns the topic's partition count, as it is after the call began.</summary>
    /// <exception cref="StreamCoordException">The topic does not exist, or has no key index.</exception>
    public virtual async ValueTask<int> CountPartitionsAsync(string topic, CancellationToken cancellationToken) =>
        CountOf(await DescribeAsync(topic, cancellationToken).ConfigureAwait(false));

    /// <summary>Runs a query.</summary>
    /// <exception cref="StreamCoordException">The partition refused it.</exception>
    public virtual async ValueTask<KeyResult> ReadAsync(TopicPartition partition, KeyQuery query, CancellationToken cancellationToken) =>
        ResultOf(await SendAsync(GrainOf(partition), [query], cancellationToken).ConfigureAwait(false), 0);

    protected IPartitionKeysGrain GrainOf(TopicPartition partition) =>
        TopicName.Check(partition.Topic) is { } problem ? throw new StreamCoordException(ErrorCode.InvalidTopicException, problem)
        : partition.Partition < 0
            ? throw new StreamCoordException(
                ErrorCode.UnknownTopicOrPartition,
                $"Topic '{partition.Topic}' has no partition {partition.Partition}. Partitions are numbered from 0."
            )
        : calls.Grains.GetGrain<IPartitionKeysGrain>(partition.ToString());

    protected Task<KeysReply> SendAsync(IPartitionKeysGrain grain, KeyQuery[] queries, CancellationToken cancellationToken) =>
        calls.AskAsync(_ => grain.ReadKeys(new KeysRequest(queries)), reply => reply.Error, cancellationToken);

    protected Task<TopicReply> DescribeAsync(string topic, CancellationToken cancellationToken) =>
        TopicName.Check(topic) is { } problem
            ? Task.FromResult(TopicReply.Refused(ErrorCode.InvalidTopicException, problem))
            : calls.AskAsync(grains => grains.GetGrain<ITopicGrain>(topic).Describe(), reply => reply.Error, cancellationToken);

    protected static int CountOf(TopicReply reply)
    {
        GrainCalls.Require(reply.Error, reply.Message);
        TopicDescription topic = reply.Topic!;
        return TopicConfigs.HasKeyIndex(reply.EffectiveConfigs ?? topic.Configs)
            ? topic.Partitions.Count
            : throw new StreamCoordException(ErrorCode.InvalidRequest, TopicConfigs.DescribeMissingKeyIndex(topic.Name));
    }

    protected static KeyResult ResultOf(KeysReply reply, int index)
    {
        GrainCalls.Require(reply.Error, reply.Message);
        return reply.Results[index];
    }
}
