using StreamCoord.Client;
using StreamCoord.Simulator.Kafka;
using StreamCoord.TestSupport.Histories;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Apps;

/// <summary>Sends each key with <c>key-absent</c> to several partitions at once. The topic must get at most one record of it.</summary>
internal sealed class KeyCreator(Cluster cluster) : AppWorkload(cluster, "absent", pauseMs: 400)
{
    private const int PartitionCount = 3;

    private readonly List<Write> _writes = [];
    private int _conflictCount;

    public override IEnumerable<(string Name, int Count)> Activity => [("keys refused for another partition", _conflictCount)];

    protected override Task PrepareAsync() => Client.CreateTopicAsync(Name, PartitionCount, (TopicConfigs.KeyIndex, "true"));

    protected override Task RunRoundAsync() =>
        RepeatAsync(async app =>
        {
            await using Producer producer = app.Client.CreateProducer(new() { DeliveryTimeoutMs = 10_000 });
            string key = NewValue();
            await Task.WhenAll(Enumerable.Range(0, PartitionCount).Select(partition => CreateAsync(app, producer, key, partition)));
        });

    protected override async Task CheckAsync()
    {
        List<(string? Key, string? Value)> stored = [];
        for (int partition = 0; partition < PartitionCount; partition++)
        {
            OutgoingRecord last = OutgoingRecord.Of(NewValue(), (string?)null) with { Partition = partition };
            await RepeatAsync(app => app.Client.CreateProducer().ProduceAsync(Name, last).AsTask());
            stored.AddRange(await ReadAsync(Name, record => (record.KeyText, record.ValueText), partition));
        }
        stored.RemoveAll(record => record.Value is null);
        Require(
            from each in stored.CountBy(record => record.Key!)
            where each.Value > 1
            select $"The key '{each.Key}' was created {each.Value} times."
        );
        Require(WriteCheck.Run(_writes, [.. stored.Select(record => record.Value!)]));
    }

    private async Task CreateAsync(App app, Producer producer, string key, int partition)
    {
        await app.DelayAsync(World.Between(0, World.Pick(1, 10, 100)));
        var write = new Write(NewValue());
        _writes.Add(write);
        try
        {
            await producer.ProduceAsync(
                Name,
                OutgoingRecord.Of(key, write.Values[0]) with
                {
                    Partition = partition,
                },
                AppendCondition.KeyAbsent
            );
            write.Outcome = Outcome.Done;
        }
        catch (AppendConflictException)
        {
            write.Outcome = Outcome.Refused;
            _conflictCount++;
        }
    }
}
