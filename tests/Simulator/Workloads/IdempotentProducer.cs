using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Has several batches in flight, and sends them again after any failure. Each must be in the log once, and in order.</summary>
internal sealed class IdempotentProducer(Cluster cluster) : Workload(cluster, "idempotent", pauseMs: 200)
{
    private readonly List<long> _written = [];
    private ProducerSession? _session;

    public override IEnumerable<(string Name, int Count)> Activity => [("idempotent batches", _written.Count)];

    private Route.Leader Partition => new(Name, 0);

    protected override Task PrepareAsync() => Client.CreateTopicAsync(Name, partitionCount: 1);

    protected override async Task RunRoundAsync()
    {
        // The partition accepts any sequence number from a new producer, so the first batches are the hard case.
        _session = _session is null || World.Chance(70) ? await Client.InitProducerAsync(transactionalId: null) : _session;
        List<ProduceRequest> batches = [];
        for (int count = World.Random.Next(1, 6); count > 0; count--)
        {
            _written.Add(_written.Count);
            batches.Add(_session.Next(World, Partition, _written[^1]));
        }
        while (batches.Count > 0)
        {
            batches.RemoveRange(0, await SendAsync(batches));
            await (batches.Count > 0 ? Client.BackOffAsync(Partition) : Task.CompletedTask);
        }
    }

    protected override async Task CheckAsync() => RequireRecords(_written, await new PartitionReader(Client, Partition).ReadAllAsync());

    // Returns how many are written. Like librdkafka, it takes a batch's acknowledgement for that of all earlier ones.
    private async Task<int> SendAsync(List<ProduceRequest> batches)
    {
        KafkaLink? link = await Client.TryConnectAsync(Partition);
        List<Task<ProduceResponse?>> sent = [];
        Func<Task>? moveBack = link is { IsClosed: false } ? await MaybeMoveAwayAsync(Partition) : null;
        foreach (ProduceRequest batch in batches.TakeWhile(_ => link is { IsClosed: false }))
        {
            sent.Add(link!.AskAsync<ProduceResponse>(batch, 11));
            await World.DelayAsync(World.Between(0, World.Pick(1, 100)));
            await (sent.Count == 1 && moveBack is not null ? moveBack() : Task.CompletedTask);
        }
        ErrorCode[] errors = [.. (await Task.WhenAll(sent)).OfType<ProduceResponse>().Select(each => (ErrorCode)Requests.ErrorOf(each))];
        Client.Note($"{batches.Count} batches: {string.Join(", ", errors)}");
        ErrorCode first = Array.Find(errors, error => error != ErrorCode.None);
        Client.Require(first == ErrorCode.None || KafkaClient.IsRetriable(first), $"The next batch in order is refused with {first}.");
        return Array.LastIndexOf(errors, ErrorCode.None) + 1;
    }
}
