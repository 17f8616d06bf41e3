using StreamCoord.Simulator.Kafka;
using StreamCoord.Tables;
using StreamCoord.Topics;

namespace StreamCoord.Simulator.Workloads;

/// <summary>Writes to a topic with a table and a short retention. The table must get one row for each record, and keep its files.</summary>
internal sealed class TableReader(Cluster cluster) : Workload(cluster, "table", pauseMs: 300)
{
    private readonly long[] _ends = [0, 0];
    private readonly Dictionary<(int Partition, long Offset), long> _acknowledged = [];
    private Guid _topicId;
    private double _createdMs;

    public override IEnumerable<(string Name, int Count)> Activity => [("table rows", (int)_ends.Sum())];

    public override Task CheckRestoredAsync(KafkaClient restored, double beganMs) =>
        _createdMs < beganMs ? CheckAsync(restored) : Task.CompletedTask;

    protected override async Task PrepareAsync()
    {
        await Client.CreateTopicAsync(
            Name,
            _ends.Length,
            (TopicConfigs.Table, TableModes.Append),
            (TopicConfigs.RetentionMs, "1000"),
            (TopicConfigs.SegmentMs, "1000")
        );
        (_topicId, _createdMs) = ((await Client.DescribeAsync(Name)).TopicId, World.NowMs);
    }

    protected override async Task RunRoundAsync()
    {
        int partition = World.Random.Next(_ends.Length);
        _ends[partition] = await Client.ProduceAsync(new(Name, partition), _topicId, RoundCount) + 1;
        _acknowledged[(partition, _ends[partition] - 1)] = RoundCount;
        if (World.Chance(10) && await Client.TryCallAsync<ITables, long?>(CountFreshRowsAsync) is { } rows)
        {
            Client.Require(rows >= _ends.Sum(), $"A table that is called fresh has {rows} rows for {_ends.Sum()} records.");
        }
    }

    protected override Task CheckAsync() => CheckAsync(Client);

    private async Task<long?> CountFreshRowsAsync(ITables tables) =>
        await tables.LoadAsync(Name, isErrors: false, CancellationToken.None) is { IsFresh: true }
            ? await tables.CountRowsAsync(Name)
            : null;

    private async Task CheckAsync(KafkaClient client)
    {
        await client.CallUntilAsync<ITables, long?>(CountFreshRowsAsync, _ => true);
        long[] ends = [await client.FindEndAsync(new(Name, 0)), await client.FindEndAsync(new(Name, 1))];
        long records = ends.Sum();
        TableStatus table = (await client.CallUntilAsync((ITables tables) => tables.DescribeAsync(Name), each => each!.LagOffsets == 0))!;
        client.Require(table.Rows + table.BadRecords == records && table.Gaps is [], $"The topic has had {records} records: {table}.");
        TableCheck check = (await client.CallUntilAsync((ITables tables) => tables.VerifyAsync(Name, CancellationToken.None), _ => true))!;
        client.Require(check.Problems is [], string.Join(' ', check.Problems));
        // A silo that is cut off serves an older commit, and says so.
        (TableRow[] rows, _) = await client.CallUntilAsync((ITables tables) => TableQuery.RunAsync(tables, Name), each => each.IsFresh);
        IEnumerable<(int, long)> places = ends.SelectMany(
            (end, partition) => Enumerable.Range(0, (int)end).Select(at => (partition, (long)at))
        );
        client.Require(
            rows.Select(row => (row.Partition, row.Offset)).Order().SequenceEqual(places),
            $"The table lacks or repeats records below the offsets {string.Join(" and ", ends)}."
        );
        TableRow? wrong = Array.Find(rows, row => _acknowledged.GetValueOrDefault((row.Partition, row.Offset), row.Value) != row.Value);
        client.Require(wrong is null, $"The table has {wrong}, but the record has another value.");
    }
}
