using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Records;
using StreamCoord.Simulator.Kafka;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Workloads;

/// <summary>
/// Writes keys and deletes them for good, while retention or compaction removes records between two backups. Only the backups are checked.
/// </summary>
internal sealed class ChangingTopic(Cluster cluster, bool compacts) : Workload(cluster, compacts ? "shrinking" : "expiring", pauseMs: 200)
{
    public override IEnumerable<(string Name, int Count)> Activity => [];

    protected override Task PrepareAsync()
    {
        (string, string)[] cleanup = compacts
            ? [(TopicConfigs.CleanupPolicy, "compact"), (TopicConfigs.DeleteRetentionMs, "0")]
            : [(TopicConfigs.RetentionMs, World.Pick("3000", "15000", "-1"))];
        (string, string)[] tiering = compacts ? [] : Client.DrawTiering();
        return Client.CreateTopicAsync(
            Name,
            partitionCount: 2,
            [.. cleanup, .. tiering is [] ? [(TopicConfigs.SegmentMs, World.Pick("300", "2000", "10000"))] : tiering]
        );
    }

    protected override async Task RunRoundAsync()
    {
        var partition = new Route.Leader(Name, RoundCount % 2);
        long nowMs = SimulatedProcess.Origin.ToUnixTimeMilliseconds() + (long)World.NowMs;
        using var builder = new RecordBatchBuilder();
        builder.Append(nowMs, BitConverter.GetBytes(RoundCount), new byte[World.Pick(1, 1, 100, compacts ? 100 : 20_000)]);
        if (World.Chance(50))
        {
            builder.Append(nowMs, BitConverter.GetBytes(RoundCount - (2 * World.Random.Next(1, 20))), null);
        }
        using RecordData batch = builder.Build();
        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TopicData = [new() { Name = Name, PartitionData = [new() { Index = partition.Partition, Records = batch.Bytes.ToArray() }] }],
        };
        await Client.AskAsync<ProduceResponse>(partition, request, 11, Requests.ErrorOf);
    }
}
