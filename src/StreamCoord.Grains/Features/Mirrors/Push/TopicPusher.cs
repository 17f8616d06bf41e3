using StreamCoord.Events;
using StreamCoord.Grains.Jobs;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Mirrors;

/// <inheritdoc cref="ITopicPusher"/>
/// <remarks>Keeps no state between steps, so any silo can serve each of them.</remarks>
internal sealed class TopicPusher(IGrainFactory grains, RemoteClusters remotes, IEventLog events, TimeProvider time, Attempts attempts)
    : ITopicPusher
{
    private const int ConcurrentMax = 8;

    private static readonly TimeSpan StepTime = TimeSpan.FromSeconds(1);

    public async Task<PushProgress> PushAsync(PushRequest request, CancellationToken cancellationToken)
    {
        TopicDescription source = await FindSourceAsync(request);
        PartitionPush[] partitions = await Task.WhenAll(
            source.Partitions.Select(each => PlanAsync(request, source.TopicId, each.Partition))
        );
        try
        {
            using KafkaCluster target = remotes.Open(request.Target, ClusterRole.Target);
            RemoteTopic topic = await FindTargetAsync(target, request.TargetTopic, partitions.Length, cancellationToken);
            RemoteProducer producer = await RemoteProducer.OpenAsync(target, topic, cancellationToken);
            if (request.To is [])
            {
                events.Changed("Pushed", SubjectKinds.Topic, request.Topic, after: $"{request.TargetTopic} at {request.Target.Servers}");
            }
            string? problem = await CopyAsync(partitions, producer, cancellationToken);
            return new PushProgress(
                partitions.Sum(each => each.Records),
                [.. partitions.Select(each => each.Next.Value)],
                [.. partitions.Select(each => each.To.Value)],
                problem,
                [.. partitions.SelectMany(each => each.Warnings).Distinct()]
            )
            {
                TopicId = source.TopicId,
            };
        }
        catch (KafkaClientException failure)
        {
            throw new MirrorException(ErrorCode.InvalidRequest, failure.Message);
        }
    }

    private static void Require(bool holds, string problem) =>
        MirrorException.ThrowIfFailed(holds ? ErrorCode.None : ErrorCode.InvalidRequest, problem);

    private static async Task<RemoteTopic> FindTargetAsync(KafkaCluster target, string name, int partitionCount, CancellationToken stop)
    {
        RemoteTopic? topic = (await target.ReadMetadataAsync([name], stop)).Topics.GetValueOrDefault(name);
        Require(
            topic?.Error != ErrorCode.TopicAuthorizationFailed,
            $"The target does not let the user write to topic '{name}'. Allow it there."
        );
        Require(topic?.Partitions.Count > 0, $"The target has no topic '{name}'. Create it there with {partitionCount} partition(s).");
        Require(
            topic!.Partitions.Count >= partitionCount,
            $"The target's topic '{name}' has {topic.Partitions.Count} partition(s). Raise that to {partitionCount}, as here."
        );
        return topic;
    }

    private async Task<TopicDescription> FindSourceAsync(PushRequest request)
    {
        Require(!TopicName.IsInternal(request.Topic), $"Topic '{request.Topic}' is internal, and has no meaning in another cluster.");
        TopicReply reply = await grains.GetGrain<ITopicGrain>(request.Topic).Describe();
        MirrorException.ThrowIfFailed(reply.Error, reply.Message);
        PartitionPush.RequireTopic(request.TopicId, reply.Topic!.TopicId);
        int count = reply.Topic.Partitions.Count;
        Require(
            request.From.Count <= count && request.To.Count <= count,
            $"Topic '{request.Topic}' has {count} partition(s). Give at most one offset for each."
        );
        return reply.Topic;
    }

    private async Task<PartitionPush> PlanAsync(PushRequest request, TopicId topicId, int index)
    {
        IPartitionGrain leader = grains.GetGrain<IPartitionGrain>(new TopicPartition(request.Topic, index).ToString());
        PartitionDescription log = await leader.Describe();
        MirrorException.ThrowIfFailed(log.Error, log.Message);
        Offset from = index < request.From.Count ? new(request.From[index]) : log.LogStartOffset;
        Offset to = index < request.To.Count ? new(request.To[index]) : log.HighWatermark;
        Require(
            Offset.Zero <= from && from <= to && to <= log.LogEndOffset,
            $"Partition {index} ends at offset {log.HighWatermark}, so it cannot be copied from {from} to {to}. Correct the offsets."
        );
        return new PartitionPush(topicId, index, leader, from, to);
    }

    // Returns the first problem. The partitions that are in flight then still finish their read, so that their offsets are exact.
    private async Task<string?> CopyAsync(PartitionPush[] partitions, RemoteProducer producer, CancellationToken stop)
    {
        long since = time.GetTimestamp();
        List<string> problems;
        PartitionPush[] next;
        do
        {
            next = [.. partitions.Where(each => each.Next < each.To).Take(ConcurrentMax)];
            problems = await attempts.TryEachAsync(next, each => $"Partition {each.Index}", each => each.StepAsync(producer, stop));
        } while (next is not [] && problems is [] && time.GetElapsedTime(since) < StepTime);
        return problems.FirstOrDefault();
    }
}
