using StreamCoord.Client;
using StreamCoord.Simulator.Kafka;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Apps;

/// <summary>
/// Makes the calls that the client never retries, because they would act twice: it creates sequential znodes, sends without idempotence,
/// and creates and grows topics. Each must act at most once, and must not be refused because of itself.
/// </summary>
internal sealed class OneTimeCaller(Cluster cluster) : AppWorkload(cluster, "once", pauseMs: 200)
{
    private const string Root = "/once";

    private readonly List<Write> _creates = [];
    private readonly List<long> _delivered = [];
    private long _lastValue;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("sequential creates", _creates.Count), ("sends without idempotence", _delivered.Count)];

    public override bool CreatesTopics => true;

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, partitionCount: 1);
        await RepeatAsync(async app => await (await OpenSessionAsync(app)).EnsurePathAsync(Root));
    }

    protected override async Task RunRoundAsync()
    {
        await RepeatAsync(CreateZNodeAsync);
        await RepeatAsync(SendAsync);
        if (World.Chance(10))
        {
            string topic = NewValue();
            await TryAsync(app => CreateTopicAsync(app.Client.Topics, topic));
            await RepeatAsync(app => app.Client.Topics.DeleteAsync(topic));
        }
    }

    protected override async Task CheckAsync()
    {
        IReadOnlyList<string> children = [];
        await RepeatAsync(async app =>
        {
            ZNodeSession session = await OpenSessionAsync(app);
            await session.SyncAsync();
            children = await session.GetChildrenAsync(Root);
        });
        Require(WriteCheck.Run(_creates, [.. children.Select(child => child.Split('_')[0])]));

        List<long> stored = await new PartitionReader(Client, new Route.Leader(Name, 0)).ReadAllAsync();
        Require(_delivered.Except(stored).Select(value => $"The acknowledged record {value} is lost."));
        Require(from each in stored.CountBy(value => value) where each.Value > 1 select $"Record {each.Key} is stored {each.Value} times.");
    }

    private async Task CreateZNodeAsync(App app)
    {
        ZNodeSession session = await OpenSessionAsync(app);
        var write = new Write(NewValue());
        _creates.Add(write);
        await session.CreateAsync($"{Root}/{write.Values[0]}_", mode: CreateMode.PersistentSequential);
        write.Outcome = Outcome.Done;
    }

    private async Task SendAsync(App app)
    {
        await using Producer producer = app.Client.CreateProducer(new() { IsIdempotent = false, DeliveryTimeoutMs = 8_000 });
        long value = ++_lastValue;
        await producer.ProduceAsync(Name, new OutgoingRecord { Value = BitConverter.GetBytes(value) });
        _delivered.Add(value);
    }

    private async Task CreateTopicAsync(TopicAdmin topics, string topic)
    {
        try
        {
            await topics.CreateAsync(topic, partitionCount: 1, replicationFactor: 3);
            await topics.SetPartitionCountAsync(topic, 2);
        }
        catch (StreamCoordException refusal) when (refusal.Code is ErrorCode.TopicAlreadyExists or ErrorCode.InvalidPartitions)
        {
            World.Fail($"A change of the new topic '{topic}' was refused because of itself: {refusal.Message}");
        }
    }
}
