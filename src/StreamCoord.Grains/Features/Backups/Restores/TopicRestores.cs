using System.Text;
using StreamCoord.Backups;
using StreamCoord.Events;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Security;
using StreamCoord.Grains.Topics;
using StreamCoord.Partitions;
using StreamCoord.Schemas.Registry;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Backups;

/// <inheritdoc cref="ITopicRestores"/>
/// <remarks>A restore stores nothing but its topic and the <see cref="RestoreMark"/>, so deleting the topic cancels it.</remarks>
internal sealed class TopicRestores(
    IGrainFactory grains,
    ReplicaRegistry replicas,
    IClusterNodes nodes,
    SchemaOptions schemas,
    RestoreSpace space,
    ReturningAcls acls,
    IEventLog events
) : ITopicRestores
{
    private const int PartitionCallsMax = 64;

    public async Task<RestoreProgress> DescribeAsync(string topic) => await MeasureAsync(await FindAsync(topic));

    public async Task<RestoreProgress> BeginAsync(
        string topic,
        string id,
        int partitionCount,
        long sizeBytes,
        IReadOnlyDictionary<string, string> configs,
        (string Topic, IReadOnlyList<string>? Acls) source
    )
    {
        if (RestoreMark.IdOf(configs) is not null)
        {
            throw new OperationRefusedException(
                ErrorCode.InvalidRequest,
                "The backup has only a part of this topic, which was being restored at the time. "
                    + "Name another archive from 'streamcoord backups list'."
            );
        }
        TopicDescription found = (await grains.GetGrain<ITopicGrain>(topic).Describe()).Topic
            ?? await CreateAsync(topic, id, partitionCount, sizeBytes, configs, source);
        return RestoreMark.IdOf(found.Configs) == id && found.Partitions.Count == partitionCount
            ? await MeasureAsync(found)
            : throw Taken(found);
    }

    public async Task AppendAsync(TopicPartition partition, TopicId topicId, Offset from, Memory<byte> batches)
    {
        TopicDescription found = await FindAsync(partition.Topic, topicId);
        if (RestoreMark.IdOf(found.Configs) is null)
        {
            throw Taken(found);
        }
        await CallLeaderAsync(partition, topicId, leader => leader.Append(topicId, from, new RecordData(batches)));
    }

    public async Task FinishAsync(string topic, TopicId topicId, IReadOnlyList<(Offset Start, Offset End)> ranges, long[] committed)
    {
        TopicDescription found = await FindAsync(topic, topicId);
        if (RestoreMark.IdOf(found.Configs) is null)
        {
            return;
        }
        // Checked for all partitions first, because a sealed one cannot take further batches.
        RestoreProgress progress = await MeasureAsync(found);
        if (ranges.Count != progress.Ends.Count || ranges.Zip(progress.Ends).Any(each => each.Second < each.First.End))
        {
            throw new OperationRefusedException(
                ErrorCode.InvalidRequest,
                $"The restore of topic '{topic}' is incomplete. Give an end for each partition, and send all batches below it first."
            );
        }
        await ForEachPartitionAsync(found, partition =>
        {
            (Offset start, Offset end) = ranges[partition.Partition];
            return CallLeaderAsync(partition, topicId, leader => leader.Seal(topicId, start, end, committed));
        });
        // Explains the common refusal: sealing can take long enough for the name to pass to another topic.
        await FindAsync(topic, topicId);
        Require(await grains.EnsureTopicAsync(topic, topicId, partitionCount: 0, new ConfigChange(TopicConfigs.Mirror, null)));
        events.Changed("Restored a backup into", SubjectKinds.Topic, topic, after: $"partitions={ranges.Count}\nrestore={progress.Id}");
    }

    private static OperationRefusedException Taken(TopicDescription topic) =>
        new(ErrorCode.TopicAlreadyExists, RestoreTopicRule.ExplainTaken(topic));

    private static TopicDescription Require(TopicReply reply)
    {
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Topic!;
    }

    private static async Task ForEachPartitionAsync(TopicDescription topic, Func<TopicPartition, Task> call)
    {
        foreach (int[] partitions in Enumerable.Range(0, topic.Partitions.Count).Chunk(PartitionCallsMax))
        {
            await Task.WhenAll(partitions.Select(partition => call(new(topic.Name, partition))));
        }
    }

    private async Task<TopicDescription> FindAsync(string topic, TopicId? topicId = null)
    {
        TopicDescription found = Require(await grains.GetGrain<ITopicGrain>(topic).Describe());
        return topicId is null || found.TopicId == topicId
            ? found
            : throw new OperationRefusedException(
                ErrorCode.UnknownTopicId,
                $"Topic '{topic}' was deleted during its restore. Start again."
            );
    }

    private async Task<TopicDescription> CreateAsync(
        string topic,
        string id,
        int partitionCount,
        long sizeBytes,
        IReadOnlyDictionary<string, string> configs,
        (string Topic, IReadOnlyList<string>? Acls) source
    )
    {
        if (topic == schemas.Topic)
        {
            throw new OperationRefusedException(
                ErrorCode.PolicyViolation,
                $"'{topic}' is the topic of the schema registry. Choose another name with --as."
            );
        }
        await space.RequireAsync(topic, sizeBytes);
        AclRule[]? former = source
            .Acls?.SelectMany(json => AclNode.TryRead(Encoding.UTF8.GetBytes(json ?? "")) ?? AclNode.Unreadable)
            .ToArray();
        await acls.CreateAsync(acls.Plan(source.Topic, former, topic));
        ConfigChange[] changes =
        [
            new(TopicConfigs.Mirror, RestoreMark.Of(id)),
            .. RestoredConfigs.Of(configs).Select(config => new ConfigChange(config.Key, config.Value)),
        ];
        return Require(await grains.EnsureTopicAsync(topic, id: null, partitionCount, changes));
    }

    private async Task<RestoreProgress> MeasureAsync(TopicDescription topic)
    {
        string id = RestoreMark.IdOf(topic.Configs) ?? throw Taken(topic);
        var ends = new Offset[topic.Partitions.Count];
        await ForEachPartitionAsync(topic, async partition =>
        {
            PartitionDescription log = await grains.GetGrain<IPartitionGrain>(partition.ToString()).Describe();
            ends[partition.Partition] =
                log.Error == ErrorCode.None
                    ? log.HighWatermark
                    : throw new OperationRefusedException(ErrorCode.LeaderNotAvailable, log.Message);
        });
        return new RestoreProgress(id, topic.TopicId, ends);
    }

    private async Task CallLeaderAsync(TopicPartition partition, TopicId topicId, Func<ILedRestoreGrain, Task<RestoreRefusal?>> call)
    {
        LeadershipRow row = await replicas.FindRowAsync(topicId, partition.Partition)
            ?? throw new OperationRefusedException(ErrorCode.UnknownTopicOrPartition, $"There is no partition {partition}.");
        NodeId leader = row.LeaderNode ?? row.InSync.Members[0].Node;
        if (!nodes.Running.Contains(leader))
        {
            throw new OperationRefusedException(
                ErrorCode.LeaderNotAvailable,
                $"The restore needs broker {leader}, which is offline. Start it."
            );
        }
        if (await call(grains.GetGrain<ILedRestoreGrain>(NodeKey.Of(leader, partition.ToString()))) is { } refusal)
        {
            throw new OperationRefusedException(refusal.Error, refusal.Message);
        }
    }
}
