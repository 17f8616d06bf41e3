using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Simulator.Kafka;

/// <summary>Creates and deletes topics of one name. Deletions name the id, so one that arrives late must spare the next topic.</summary>
internal sealed class ReusedTopicName(KafkaClient client, string name, params (string Name, string Value)[] configs)
{
    private readonly HashSet<Guid> _ids = [];

    public Guid Id { get; private set; }

    public async Task CreateAsync()
    {
        while (true)
        {
            await (
                configs is [] && client.World.Chance(50)
                    ? client.AutoCreateTopicAsync(name)
                    : client.CreateTopicAsync(name, partitionCount: 1, configs)
            );
            MetadataRequest request = Requests.Describe(name);
            if (await client.TryAskAsync<MetadataResponse>(Route.AnyBroker, request, 12) is { Topics: [{ ErrorCode: 0 } topic] })
            {
                Id = topic.TopicId;
                if (_ids.Add(Id))
                {
                    client.Note($"the topic has the id {Id:n}");
                    return;
                }
                // This silo has not heard of the deletion yet, or the one that was to delete the topic had not heard of its id.
                await DeleteAsync();
            }
            await client.BackOffAsync(Route.AnyBroker);
        }
    }

    public async Task DeleteAsync()
    {
        var request = new DeleteTopicsRequest { Topics = [new() { TopicId = Id }], TimeoutMs = 30_000 };
        client.RepeatPercent = 30;
        await client.AskAsync<DeleteTopicsResponse>(
            Route.AnyBroker,
            request,
            6,
            each => each.Responses[0].ErrorCode,
            ErrorCode.UnknownTopicId
        );
        client.RepeatPercent = 0;
    }
}
