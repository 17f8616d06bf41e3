using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Overwrites keys in transactions of short-lived producers, while the topic is compacted. A new consumer must reach the end, and find each
/// key's last committed value. The topic must also refuse records without a key, even at a silo that has just started.
/// </summary>
internal sealed class CompactedTopic(Cluster cluster) : Workload(cluster, "compacted", pauseMs: 150)
{
    // The values that each key may have. A commit whose producer was fenced may have taken effect.
    private readonly Dictionary<long, HashSet<long?>> _allowed = [];
    private int _compactedCount;
    private int _refusalCount;
    private double _createdMs;

    public override IEnumerable<(string Name, int Count)> Activity =>
        [("compacted records", _compactedCount), ("refused records", _refusalCount)];

    private Route.Leader Partition => new(Name, 0);

    public override Task CheckRestoredAsync(KafkaClient restored, double beganMs) =>
        _createdMs < beganMs ? new PartitionReader(restored, Partition).ReadAllAsync() : Task.CompletedTask;

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(
            Name,
            partitionCount: 1,
            (TopicConfigs.CleanupPolicy, "compact"),
            (TopicConfigs.SegmentMs, "1000"),
            (TopicConfigs.DeleteRetentionMs, "1000")
        );
        _createdMs = World.NowMs;
        var careless = new KafkaClient(Client.Cluster, $"{Name} without keys");
        World.Every(100, () => World.Spawn(() => SendWithoutKeyAsync(careless)));
    }

    protected override async Task RunRoundAsync()
    {
        (string id, long value, bool commits) = ($"{Name}-{RoundCount / 5}", RoundCount, World.Chance(70));
        ProducerSession session = await Client.InitProducerAsync(id);
        // In the old flow, the marker has the batch's epoch. Compaction then keeps a producer's last batch, but without its records.
        bool raisesEpoch = World.Chance(30);
        if (!raisesEpoch && !await Client.TryAddPartitionAsync(id, session, Partition))
        {
            return;
        }
        _allowed.TryAdd(value % 10, [null]);
        (_, ErrorCode error) = await Client.AskAsync<ProduceResponse>(
            Partition,
            session.Next(World, Partition, value),
            (short)(raisesEpoch ? 12 : 11),
            Requests.ErrorOf,
            Requests.Fenced
        );
        commits &= error == ErrorCode.None;
        error = await Client.EndTransactionAsync(id, session, commits, raisesEpoch);
        Client.Note($"value {value} of producer {session.Id} {(commits ? "commits" : "aborts")}: {error}");
        if (commits)
        {
            _compactedCount++;
            _allowed[value % 10] = error == ErrorCode.None ? [value] : [value, .. _allowed[value % 10]];
        }
    }

    protected override async Task CheckAsync()
    {
        List<long> values = await new PartitionReader(Client, Partition).ReadAllAsync();
        _compactedCount -= values.Count;
        foreach ((long key, HashSet<long?> allowed) in _allowed)
        {
            long? last = values.Cast<long?>().LastOrDefault(value => value % 10 == key);
            Client.Require(allowed.Contains(last), $"Key {key} has the value '{last}' instead of '{allowed.First()}'.");
        }
    }

    private async Task SendWithoutKeyAsync(KafkaClient client)
    {
        ProduceRequest batch = new ProducerSession(transactionalId: null, id: -1, epoch: -1).Next(World, Partition, value: -1);
        if (await client.TryAskAsync<ProduceResponse>(Route.AnyBroker, batch, 11) is { } response)
        {
            client.Require(Requests.ErrorOf(response) != 0, "A compacted topic has accepted a record without a key.");
            _refusalCount += (ErrorCode)Requests.ErrorOf(response) == ErrorCode.InvalidRecord ? 1 : 0;
        }
    }
}
