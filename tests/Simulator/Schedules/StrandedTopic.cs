using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Schedules;

/// <summary>
/// Deletes a topic whose only replica is on a machine that is down, and creates it again on another. The deleted topic waits for an undo,
/// and must not hold up the transactions on its successor. Needs a healthy cluster, and the caller starts the machine again.
/// </summary>
internal sealed class StrandedTopic(Cluster cluster)
{
    private const string Name = "stranded";

    private readonly KafkaClient _client = new(cluster, Name);

    public async Task RunAsync()
    {
        Task running = UseAsync();
        await cluster.World.UntilAsync(() => running.IsCompleted ? null : $"{_client} is held up. Last: {_client.LastAttempt}");
        await running;
    }

    private async Task UseAsync()
    {
        Machine[] machines = [.. cluster.Machines];
        cluster.World.Random.Shuffle(machines);
        Guid first = await CreateAsync(machines[0], other: Guid.Empty);
        machines[0].IsAway = true;
        await machines[0].StopAsync();
        machines[0].Kill();
        await _client.AskAsync<DeleteTopicsResponse>(
            Route.AnyBroker,
            new DeleteTopicsRequest { Topics = [new() { TopicId = first }], TimeoutMs = 30_000 },
            6,
            each => each.Responses[0].ErrorCode,
            ErrorCode.UnknownTopicId
        );
        Guid second = await CreateAsync(machines[1], other: first);
        // The first transaction's markers hold up only the next.
        for (int value = 0; value < 2; value++)
        {
            (ProducerSession session, var partition) = (await _client.InitProducerAsync(Name), new Route.Leader(Name, 0));
            await _client.AskAsync<ProduceResponse>(
                partition,
                session.Next(cluster.World, partition, value, second),
                13,
                each => Requests.Retrying(Requests.ErrorOf(each), ErrorCode.UnknownTopicId),
                Requests.Fenced
            );
            await _client.EndTransactionAsync(Name, session, commits: true, raisesEpoch: true);
        }
        machines[0].IsAway = false;
    }

    private async Task<Guid> CreateAsync(Machine only, Guid other)
    {
        var wanted = new CreateTopicsRequest.CreatableTopic
        {
            Name = Name,
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new() { PartitionIndex = 0, BrokerIds = [only.Number] }],
            Configs =
            [
                new() { Name = TopicConfigs.UndoMs, Value = "86400000" },
                new() { Name = TopicConfigs.MinInsyncReplicas, Value = "1" },
            ],
        };
        while (true)
        {
            await _client.AskAsync<CreateTopicsResponse>(
                Route.AnyBroker,
                new CreateTopicsRequest { Topics = [wanted] },
                7,
                each => Requests.Retrying(each.Topics[0].ErrorCode, ErrorCode.InvalidReplicaAssignment, ErrorCode.InvalidConfig),
                ErrorCode.TopicAlreadyExists
            );
            if ((await _client.DescribeAsync(Name)).TopicId is var id && id != other)
            {
                return id;
            }
            await _client.BackOffAsync(Route.AnyBroker);
        }
    }
}
