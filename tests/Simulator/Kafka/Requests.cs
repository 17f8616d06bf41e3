using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Features;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Kafka;

/// <summary>The requests that several workloads make.</summary>
internal static class Requests
{
    public const sbyte TopicResource = 2;
    public const sbyte GroupResource = 32;

    /// <summary>The errors of a producer whose transaction has timed out, or whose earlier InitProducerId has arrived late.</summary>
    public static ErrorCode[] Fenced { get; } =
    [ErrorCode.ProducerFenced, ErrorCode.InvalidProducerEpoch, ErrorCode.InvalidTxnState, ErrorCode.TransactionAbortable];

    /// <summary>Creates a topic, unless an earlier attempt has.</summary>
    public static Task CreateTopicAsync(
        this KafkaClient client,
        string topic,
        int partitionCount,
        params (string Name, string Value)[] configs
    )
    {
        Setup setup = client.Cluster.Setup;
        (string Name, string Value)[] all =
        [
            .. configs,
            (TopicConfigs.MinInsyncReplicas, $"{setup.InSyncMin}"),
            (TopicConfigs.CommitRule, setup.CommitsOnMajority ? CommitRules.Majority : CommitRules.InSync),
        ];
        var wanted = new CreateTopicsRequest.CreatableTopic
        {
            Name = topic,
            NumPartitions = partitionCount,
            ReplicationFactor = (short)setup.ReplicationFactor,
            Configs = [.. all.Select(config => new CreateTopicsRequest.CreatableTopicConfig { Name = config.Name, Value = config.Value })],
        };
        // Too few silos may be running.
        return client.AskAsync<CreateTopicsResponse>(
            Route.AnyBroker,
            new CreateTopicsRequest { Topics = [wanted] },
            7,
            response => Retrying(response.Topics[0].ErrorCode, ErrorCode.InvalidReplicationFactor),
            ErrorCode.TopicAlreadyExists
        );
    }

    /// <summary>Has a topic created as a producer does, by asking for it.</summary>
    public static Task AutoCreateTopicAsync(this KafkaClient client, string topic) =>
        client.AskAsync<MetadataResponse>(Route.AnyBroker, Describe(topic, mayCreate: true), 12, response =>
            Retrying(response.Topics[0].ErrorCode, ErrorCode.InvalidReplicationFactor)
        );

    public static MetadataRequest Describe(string topic, bool mayCreate = false) =>
        new() { Topics = [new() { Name = topic }], AllowAutoTopicCreation = mayCreate };

    /// <summary>In a cluster with a tier, mostly returns the settings that move a topic's records there within seconds.</summary>
    public static (string Name, string Value)[] DrawTiering(this KafkaClient client) =>
        client.Cluster.Setup.Feature == FeatureKind.Tier && client.World.Chance(70)
            ? [(TopicConfigs.RemoteStorageEnable, "true"), (TopicConfigs.LocalRetentionMs, "2000"), (TopicConfigs.SegmentMs, "3000")]
            : [];

    public static async Task<MetadataResponse.MetadataResponseTopic> DescribeAsync(this KafkaClient client, string topic)
    {
        MetadataRequest request = Describe(topic);
        return (await client.AskAsync<MetadataResponse>(Route.AnyBroker, request, 12, each => each.Topics[0].ErrorCode)).Response.Topics[0];
    }

    public static async Task<ProducerSession> InitProducerAsync(this KafkaClient client, string? transactionalId, Route? route = null)
    {
        var request = new InitProducerIdRequest { TransactionalId = transactionalId, TransactionTimeoutMs = 10_000 };
        route ??= transactionalId is null ? Route.AnyBroker : Route.Transaction(transactionalId);
        (InitProducerIdResponse response, _) = await client.AskAsync<InitProducerIdResponse>(route, request, 5, each => each.ErrorCode);
        return new ProducerSession(transactionalId, response.ProducerId, response.ProducerEpoch);
    }

    /// <summary>Commits an offset of partition 0 without being a member.</summary>
    public static Task<(OffsetCommitResponse Response, ErrorCode Error)> CommitAsync(
        this KafkaClient client,
        string group,
        Guid topicId,
        long offset,
        params ErrorCode[] expected
    ) =>
        client.AskAsync<OffsetCommitResponse>(
            Route.Group(group),
            new OffsetCommitRequest
            {
                GroupId = group,
                Topics = [new() { TopicId = topicId, Partitions = [new() { CommittedOffset = offset }] }],
            },
            10,
            response => Retrying(response.Topics[0].Partitions[0].ErrorCode, ErrorCode.UnknownTopicId),
            expected
        );

    /// <summary>Waits until no transaction has a pending offset for the partition. Returns -1 if it has no committed one.</summary>
    public static async Task<long> FetchOffsetAsync(this KafkaClient client, string group, string topic, int partition = 0)
    {
        var request = new OffsetFetchRequest
        {
            GroupId = group,
            Topics = [new() { Name = topic, PartitionIndexes = [partition] }],
            RequireStable = true,
        };
        (OffsetFetchResponse response, _) = await client.AskAsync<OffsetFetchResponse>(Route.Group(group), request, 7, each =>
            each.ErrorCode != 0 ? each.ErrorCode : each.Topics[0].Partitions[0].ErrorCode
        );
        return response.Topics[0].Partitions[0].CommittedOffset;
    }

    /// <summary>Returns the record's offset. The request names the topic's id, so a late attempt reaches no successor.</summary>
    public static async Task<long> ProduceAsync(this KafkaClient client, Route.Leader partition, Guid topicId, long value)
    {
        ProduceRequest batch = (await client.InitProducerAsync(transactionalId: null)).Next(client.World, partition, value, topicId);
        (ProduceResponse response, _) = await client.AskAsync<ProduceResponse>(partition, batch, 13, each =>
            Retrying(ErrorOf(each), ErrorCode.UnknownTopicId)
        );
        return response.Responses[0].PartitionResponses[0].BaseOffset;
    }

    /// <summary>Returns the high watermark.</summary>
    public static async Task<long> FindEndAsync(this KafkaClient client, Route.Leader partition)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = partition.Topic, Partitions = [new() { PartitionIndex = partition.Partition, Timestamp = -1 }] }],
        };
        (ListOffsetsResponse response, _) = await client.AskAsync<ListOffsetsResponse>(partition, request, 7, each =>
            each.Topics[0].Partitions[0].ErrorCode
        );
        return response.Topics[0].Partitions[0].Offset;
    }

    /// <summary>Adds a partition to a transaction of the old flow. Returns false if the producer is fenced.</summary>
    public static async Task<bool> TryAddPartitionAsync(this KafkaClient client, string id, ProducerSession session, Route.Leader partition)
    {
        var add = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = id,
            V3AndBelowProducerId = session.Id,
            V3AndBelowProducerEpoch = session.Epoch,
            V3AndBelowTopics = [new() { Name = partition.Topic, Partitions = [partition.Partition] }],
        };
        (_, ErrorCode error) = await client.AskAsync<AddPartitionsToTxnResponse>(
            Route.Transaction(id),
            add,
            3,
            each => each.ResultsByTopicV3AndBelow[0].ResultsByPartition[0].PartitionErrorCode,
            Fenced
        );
        return error == ErrorCode.None;
    }

    /// <summary>Commits or aborts. Returns one of <see cref="Fenced"/> if the outcome is unknown.</summary>
    public static async Task<ErrorCode> EndTransactionAsync(
        this KafkaClient client,
        string id,
        ProducerSession session,
        bool commits,
        bool raisesEpoch
    )
    {
        var end = new EndTxnRequest
        {
            TransactionalId = id,
            ProducerId = session.Id,
            ProducerEpoch = session.Epoch,
            Committed = commits,
        };
        return (
            await client.AskAsync<EndTxnResponse>(Route.Transaction(id), end, (short)(raisesEpoch ? 5 : 4), each => each.ErrorCode, Fenced)
        ).Error;
    }

    /// <summary>Builds the request that sets a topic's or group's setting or, with null, removes it.</summary>
    public static IncrementalAlterConfigsRequest Configure(sbyte resource, string name, string setting, string? value) =>
        new()
        {
            Resources =
            [
                new()
                {
                    ResourceType = resource,
                    ResourceName = name,
                    Configs =
                    [
                        new()
                        {
                            Name = setting,
                            Value = value,
                            ConfigOperation = (sbyte)(value is null ? 1 : 0),
                        },
                    ],
                },
            ],
        };

    /// <summary>Lets a request also retry these errors.</summary>
    public static short Retrying(short error, params ErrorCode[] transient) =>
        transient.Contains((ErrorCode)error) ? (short)ErrorCode.RequestTimedOut : error;

    public static short ErrorOf(ProduceResponse response) => response.Responses[0].PartitionResponses[0].ErrorCode;
}
