using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Simulator.Kafka;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Writes rising numbers to two partitions in turn, each after the last was acknowledged. A backup is one point in time, so it must have
/// all numbers up to some last one.
/// </summary>
internal sealed class OrderedWriter(Cluster cluster) : Workload(cluster, "ordered", pauseMs: 50)
{
    private readonly List<double> _acknowledgedMs = [];
    private ProducerSession _session = null!;
    private int _restoredCount;

    public override IEnumerable<(string Name, int Count)> Activity => [("restored records", _restoredCount)];

    public override async Task CheckRestoredAsync(KafkaClient restored, double beganMs)
    {
        int countMin = _acknowledgedMs.Count(ms => ms < beganMs);
        _restoredCount = countMin > 0 ? await RequireFirstAsync(restored, countMin) : 0;
    }

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(Name, partitionCount: 2, Client.DrawTiering());
        _session = await Client.InitProducerAsync(transactionalId: null);
    }

    protected override async Task RunRoundAsync()
    {
        var partition = new Route.Leader(Name, RoundCount % 2);
        await Client.AskAsync<ProduceResponse>(partition, _session.Next(World, partition, RoundCount), 11, Requests.ErrorOf);
        _acknowledgedMs.Add(World.NowMs);
    }

    protected override Task CheckAsync() => RequireFirstAsync(Client, RoundCount);

    private async Task<int> RequireFirstAsync(KafkaClient client, int countMin)
    {
        List<long> read = await new PartitionReader(client, new(Name, 0)).ReadAllAsync();
        read.AddRange(await new PartitionReader(client, new(Name, 1)).ReadAllAsync());
        RequireRecords([.. Enumerable.Range(0, Math.Max(countMin, read.Count))], [.. read.Order()]);
        return read.Count;
    }
}
