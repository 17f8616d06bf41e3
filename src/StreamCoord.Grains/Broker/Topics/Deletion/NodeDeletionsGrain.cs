using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Topics;

/// <summary>Reaches the deleted topics on a node, which have no name to be reached by. Key: the node.</summary>
[Alias("StreamCoord.INodeDeletionsGrain")]
internal interface INodeDeletionsGrain : IGrainWithStringKey
{
    /// <summary>Hides or shows a topic. Needs neither the tree nor the disk. Late and duplicate calls are harmless.</summary>
    [Alias("Announce")]
    Task Announce(DeletedTopic topic);

    /// <summary>Ends a transaction in a partition that this node leads, which the transaction knows by its former name.</summary>
    [Alias("WriteMarker")]
    Task<MarkerReply> WriteMarker(TopicId topicId, TopicPartition partition, ProducerMarker marker);

    /// <summary>The same while a deletion lasts. Afterwards, a late call could end the producer's next transaction.</summary>
    [Alias("WriteDeferredMarker")]
    Task<MarkerReply> WriteDeferredMarker(string deletionId, int partition, ProducerMarker marker);

    /// <summary>Returns the number of offsets and the local size of this node's replica, or null if it has none.</summary>
    [Alias("Measure")]
    Task<(long Records, long SizeBytes)?> Measure(TopicId topicId, int partition);
}

/// <inheritdoc cref="INodeDeletionsGrain"/>
[Reentrant, NodePlacement, GrainType("node-deletions")]
internal sealed class NodeDeletionsGrain(DeletedTopicCache cache, ReplicaRegistry replicas, LeaderAppends appends, Attempts attempts)
    : Grain,
        INodeDeletionsGrain
{
    public Task Announce(DeletedTopic topic)
    {
        cache.Announce(topic);
        return Task.CompletedTask;
    }

    public async Task<MarkerReply> WriteMarker(TopicId topicId, TopicPartition partition, ProducerMarker marker)
    {
        if (await replicas.FindAsync(topicId, partition.Partition) is not { MayLead: true } replica)
        {
            return new(ErrorCode.NotLeaderOrFollower, $"Node {replicas.Self} does not lead the deleted partition {partition}.");
        }
        return await attempts.TryAsync(() => replica.Leadership.LeadAsync(isNewTerm: false)) is { } failure
            ? new(ErrorCode.NotLeaderOrFollower, failure)
            : await PartitionFailures.GuardAsync(
                partition,
                () => appends.WriteMarkerAsync(partition, replica, marker),
                (error, message) => new MarkerReply(error, message)
            );
    }

    public async Task<MarkerReply> WriteDeferredMarker(string deletionId, int partition, ProducerMarker marker) =>
        cache.Find(deletionId) is { IsKept: true } topic
            ? await WriteMarker(topic.TopicId, new(topic.Name, partition), marker)
            : new(ErrorCode.UnknownTopicOrPartition, "The deleted topic has returned, or was purged.");

    public async Task<(long Records, long SizeBytes)?> Measure(TopicId topicId, int partition)
    {
        if (await replicas.FindAsync(topicId, partition) is not { } replica)
        {
            return null;
        }
        // This opens a log that has not been used since the startup.
        await replica.Leadership.FindEndAsync();
        return (replica.Log.EndOffset - replica.Log.StartOffset, (await replica.Log.Lookups.MeasureAsync()).SizeBytes);
    }
}
