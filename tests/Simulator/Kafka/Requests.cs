using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Kafka;

/// <summary>The requests that several workloads make.</summary>
internal static class Requests
{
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
        // These two mean that silos are away: too few run, or their capabilities are not known yet.
        return client.AskAsync<CreateTopicsResponse>(
            Route.AnyBroker,
            new CreateTopicsRequest { Topics = [wanted] },
            7,
            response => Retrying(response.Topics[0].ErrorCode, ErrorCode.InvalidReplicationFactor, ErrorCode.InvalidConfig),
            ErrorCode.TopicAlreadyExists
        );
    }

    public static async Task<MetadataResponse.MetadataResponseTopic> DescribeAsync(this KafkaClient client, string topic)
    {
        var request = new MetadataRequest { Topics = [new() { Name = topic }] };
        return (await client.AskAsync<MetadataResponse>(Route.AnyBroker, request, 12, each => each.Topics[0].ErrorCode)).Response.Topics[0];
    }

    public static async Task<ProducerSession> InitProducerAsync(this KafkaClient client, string? transactionalId)
    {
        var request = new InitProducerIdRequest { TransactionalId = transactionalId, TransactionTimeoutMs = 10_000 };
        Route route = transactionalId is null ? Route.AnyBroker : Route.Transaction(transactionalId);
        (InitProducerIdResponse response, _) = await client.AskAsync<InitProducerIdResponse>(route, request, 5, each => each.ErrorCode);
        return new ProducerSession(transactionalId, response.ProducerId, response.ProducerEpoch);
    }

    /// <summary>Commits an offset of partition 0 without being a member.</summary>
    public static Task CommitAsync(this KafkaClient client, string group, Guid topicId, long offset) =>
        client.AskAsync<OffsetCommitResponse>(
            Route.Group(group),
            new OffsetCommitRequest
            {
                GroupId = group,
                Topics = [new() { TopicId = topicId, Partitions = [new() { CommittedOffset = offset }] }],
            },
            10,
            response => Retrying(response.Topics[0].Partitions[0].ErrorCode, ErrorCode.UnknownTopicId)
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

    /// <summary>Lets a request also retry these errors.</summary>
    public static short Retrying(short error, params ErrorCode[] transient) =>
        transient.Contains((ErrorCode)error) ? (short)ErrorCode.RequestTimedOut : error;

    public static short ErrorOf(ProduceResponse response) => response.Responses[0].PartitionResponses[0].ErrorCode;
}
