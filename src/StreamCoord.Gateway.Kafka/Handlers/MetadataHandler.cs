using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Topics;
using ResponseTopic = StreamCoord.Protocol.Kafka.Messages.MetadataResponse.MetadataResponseTopic;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Returns broker and topic metadata, and auto-creates topics requested by name if that is allowed.</summary>
internal sealed class MetadataHandler(
    IGrainFactory grains,
    ClusterIdentity identity,
    IBrokers brokers,
    HeardTopics heard,
    TopicIdLookup ids
) : ApiHandler<MetadataRequest, MetadataResponse>
{
    private const short FirstVersionWithAutoCreation = 4;
    private const short FirstVersionWithListenerErrors = 6;

    /// <inheritdoc/>
    protected override async Task<MetadataResponse> HandleAsync(MetadataRequest request, KafkaRequestContext context)
    {
        bool isAll = request.Topics is null || (context.Version == 0 && request.Topics.Count == 0);
        // A running worker must not bring back the topic that was deleted under it.
        bool mayCreate =
            (context.Version < FirstVersionWithAutoCreation || request.AllowAutoTopicCreation) && !context.Client.IsShareConsumer;
        var reachable = new ListenerBrokers(brokers, context.Client.Listener);
        ResponseTopic[] topics = isAll
            ? await ListAsync(context, reachable)
            : await Task.WhenAll(request.Topics!.Select(topic => FindAsync(topic, mayCreate, context, reachable)));
        if (request.IncludeTopicAuthorizedOperations)
        {
            foreach (ResponseTopic topic in topics.Where(topic => topic.ErrorCode == 0))
            {
                topic.TopicAuthorizedOperations = context.Access.Operations(AclResourceType.Topic, topic.Name!);
            }
        }
        return new MetadataResponse
        {
            Brokers =
            [
                .. reachable.Listed.Select(broker => new MetadataResponse.MetadataResponseBroker
                {
                    NodeId = broker.NodeId.Value,
                    Host = broker.Host,
                    Port = broker.Port,
                    Rack = broker.Rack,
                }),
            ],
            ClusterId = identity.ClusterId,
            ControllerId = (reachable.Controller ?? identity.NodeId).Value,
            ClusterAuthorizedOperations = request.IncludeClusterAuthorizedOperations ? context.Access.ClusterOperations() : int.MinValue,
            Topics = topics,
        };
    }

    private async Task<ResponseTopic[]> ListAsync(KafkaRequestContext context, ListenerBrokers reachable) =>
        [
            .. (await TopicListing.ListAsync(grains, heard, context.Access)).Select(topic =>
                Answer(topic.Name, topic.Reply, context, reachable)
            ),
        ];

    private async Task<ResponseTopic> FindAsync(
        MetadataRequest.MetadataRequestTopic wanted,
        bool mayCreate,
        KafkaRequestContext context,
        ListenerBrokers reachable
    )
    {
        IAccess access = context.Access;
        // Some clients send an empty name with the topic id.
        if (wanted.TopicId != Guid.Empty || wanted.Name is not { } name)
        {
            return await FindAsync(wanted.TopicId, context, reachable);
        }
        if (TopicName.Check(name) is not null)
        {
            return Refuse(name, default, ErrorCode.InvalidTopicException);
        }
        if (!access.AllowsTopic(AclOperation.Describe, name))
        {
            return Refuse(name, default, ErrorCode.TopicAuthorizationFailed);
        }
        ITopicGrain topic = grains.GetGrain<ITopicGrain>(name);
        bool mayMake = access.Quiet.AllowsCluster(AclOperation.Create) || access.Quiet.AllowsTopic(AclOperation.Create, name);
        TopicReply reply = await heard.FindAsync(name, () =>
            TopicLookup.ReadAsync(() => mayCreate && mayMake ? topic.DescribeOrCreate() : topic.Describe())
        );
        if (reply.Error == ErrorCode.UnknownTopicOrPartition && mayCreate && !mayMake)
        {
            return Refuse(name, default, ErrorCode.TopicAuthorizationFailed);
        }
        return Answer(name, reply, context, reachable);
    }

    private async Task<ResponseTopic> FindAsync(Guid topicId, KafkaRequestContext context, ListenerBrokers reachable)
    {
        if (!(await ids.FindNamesAsync([topicId])).TryGetValue(topicId, out string? name))
        {
            return Refuse(null, topicId, ErrorCode.UnknownTopicId);
        }
        if (!context.Access.AllowsTopic(AclOperation.Describe, name))
        {
            return Refuse(null, topicId, ErrorCode.TopicAuthorizationFailed);
        }
        TopicReply reply = await heard.FindAsync(name, () => TopicLookup.FindAsync(grains, name));
        return reply.Topic is { } topic && topic.TopicId.Value == topicId
            ? Describe(topic, context, reachable)
            : Refuse(null, topicId, ErrorCode.UnknownTopicId);
    }

    private static ResponseTopic Answer(string name, TopicReply reply, KafkaRequestContext context, ListenerBrokers reachable) =>
        reply.Topic is { } topic ? Describe(topic, context, reachable) : Refuse(name, default, reply.Error);

    private static ResponseTopic Refuse(string? name, Guid topicId, ErrorCode error) =>
        new()
        {
            Name = name,
            TopicId = topicId,
            ErrorCode = (short)error,
        };

    private static ResponseTopic Describe(TopicDescription topic, KafkaRequestContext context, ListenerBrokers reachable)
    {
        return new()
        {
            Name = topic.Name,
            TopicId = topic.TopicId.Value,
            IsInternal = TopicName.IsInternal(topic.Name),
            Partitions = [.. topic.Partitions.Select(partition => Describe(partition.Partition, ViewOf(partition)))],
        };

        PartitionView ViewOf(PartitionAssignment partition) =>
            context.Version >= FirstVersionWithListenerErrors
                ? PartitionView.Through(partition, reachable)
                : PartitionView.Of(partition, reachable, hidesOffline: context.Version == 0);
    }

    private static MetadataResponse.MetadataResponsePartition Describe(int partition, PartitionView view) =>
        new()
        {
            PartitionIndex = partition,
            ErrorCode = (short)view.Error,
            LeaderId = view.LeaderId,
            LeaderEpoch = view.LeaderEpoch,
            ReplicaNodes = view.Replicas,
            IsrNodes = view.InSync,
            OfflineReplicas = view.Offline,
        };
}
