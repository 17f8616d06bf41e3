using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Creates, uses, grows and deletes a topic, again and again. No topic may inherit records or offsets, or lose its own.</summary>
internal sealed class RecreatedTopic(Cluster cluster) : Workload(cluster, "recreated", pauseMs: 300)
{
    public override IEnumerable<(string Name, int Count)> Activity => [("deleted topics", RoundCount)];

    public override bool CreatesTopics => true;

    private ReusedTopicName Topic => field ??= new(Client, Name);

    protected override async Task RunRoundAsync()
    {
        await Topic.CreateAsync();
        await RequireOffsetAsync(-1);
        await Client.CommitAsync(Name, Topic.Id, RoundCount);
        var partition = new Route.Leader(Name, World.Chance(30) ? await GrowAsync() : 0);
        await Client.ProduceAsync(partition, Topic.Id, RoundCount);
        await World.DelayAsync(World.Between(0, 3_000));
        RequireRecords([RoundCount], await new PartitionReader(Client, partition).ReadAllAsync());
        await RequireOffsetAsync(RoundCount);
        await Topic.DeleteAsync();
    }

    // Returns the new partition.
    private async Task<int> GrowAsync()
    {
        var request = new CreatePartitionsRequest
        {
            Topics =
            [
                new()
                {
                    Name = Name,
                    Count = 2,
                    Assignments = null,
                },
            ],
            TimeoutMs = 30_000,
        };
        await Client.AskAsync<CreatePartitionsResponse>(
            Route.AnyBroker,
            request,
            3,
            each => Requests.Retrying(each.Results[0].ErrorCode, ErrorCode.InvalidReplicationFactor, ErrorCode.ReassignmentInProgress),
            ErrorCode.InvalidPartitions
        );
        return 1;
    }

    private async Task RequireOffsetAsync(long expected)
    {
        long offset = await Client.FetchOffsetAsync(Name, Name);
        Client.Require(offset == expected, $"Topic number {RoundCount} has the committed offset {offset} instead of {expected}.");
    }
}
