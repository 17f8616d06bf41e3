using System.Text;
using StreamCoord.Partitions;
using StreamCoord.Records;

namespace StreamCoord.Log.Tests.Keys;

/// <summary>A record with an optional condition, as text so that it can be malformed.</summary>
internal sealed record Keyed(string? Key, string? Value, string? Condition = null, long TimestampMs = 1);

/// <summary>Writes and reads a log by key.</summary>
internal static class KeyedLog
{
    /// <summary>Options with which a few records make runs, and, with a mask, keys collide.</summary>
    public static LogOptions SmallTables(int entries = 4, ulong hashMask = ulong.MaxValue) =>
        new()
        {
            AppendThreads = 1,
            ReadThreads = 1,
            MaintenanceBytesPerSecond = 0,
            KeyTableEntriesMax = entries,
            KeyHashMask = hashMask,
        };

    public static Task<LogHarness> StartAsync(LogOptions? options = null, params (string, string)[] configs) =>
        LogHarness.StartAsync(
            options: options ?? SmallTables(),
            configs: [("streamcoord.key.index", "true"), ("retention.ms", "-1"), .. configs]
        );

    public static RecordData Batch(RecordBatchBuilder builder, params IEnumerable<Keyed> records)
    {
        using (builder)
        {
            foreach (Keyed record in records)
            {
                RecordHeader[] headers = record.Condition is null ? [] : [new(AppendCondition.HeaderName, Bytes(record.Condition))];
                builder.Append(record.TimestampMs, Bytes(record.Key), Bytes(record.Value), headers);
            }
            using RecordData built = builder.Build();
            return new RecordData(built.Bytes.ToArray());
        }
    }

    public static Task<AppendReply> PutAsync(this PartitionLog log, params IEnumerable<Keyed> records) =>
        log.Appends.AppendAsync(Batch(new(), records), RequiredAcks.All);

    /// <summary>Appends as an idempotent producer, which may be in a transaction.</summary>
    public static Task<AppendReply> ProduceAsync(
        this PartitionLog log,
        (long Id, int Sequence, bool IsInTransaction) producer,
        Keyed record
    )
    {
        log.Appends.Transactions.TryAdmit(log.Appends.Transactions.Begin(producer.Id, 0));
        var builder = new RecordBatchBuilder
        {
            ProducerId = producer.Id,
            ProducerEpoch = 0,
            BaseSequence = producer.Sequence,
            IsTransactional = producer.IsInTransaction,
        };
        return log.Appends.AppendAsync(Batch(builder, record), RequiredAcks.All);
    }

    public static Task EndAsync(this PartitionLog log, long producerId, bool isCommit) =>
        log.Appends.AppendMarkerAsync(new ProducerMarker(producerId, 0, isCommit, CoordinatorEpoch: 1));

    /// <summary>Writes one record for each number, with the number as its value, and lets the index keep up.</summary>
    public static async Task FillAsync(this PartitionLog log, int count, int keys)
    {
        for (int i = 0; i < count; i++)
        {
            Assert.Null((await log.PutAsync(new Keyed($"k{i % keys}", $"{i}"))).Message);
            await log.SettleAsync();
        }
    }

    public static Task SettleAsync(this PartitionLog log) => log.Keys.Indexer.WaitUntilIdleAsync();

    public static async Task<KeysReply> AskAsync(this PartitionLog log, params KeyQuery[] queries) =>
        (await log.Keys.ReadAsync(new KeysRequest(queries), TestContext.Current.CancellationToken)).Reply;

    public static async Task<(long Offset, string? Value)?> LatestAsync(this PartitionLog log, string key, long? atMs = null) =>
        await log.FindAsync(KeyQuery.Latest(Bytes(key), atMs), wanted: 1) is [var last] ? last : null;

    public static Task<List<(long Offset, string? Value)>> HistoryAsync(this PartitionLog log, string key, bool isNewestFirst = false) =>
        log.FindAsync(new KeyQuery(Bytes(key)) { RecordsMax = 3, IsNewestFirst = isNewestFirst }, int.MaxValue);

    public static byte[]? Bytes(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);

    private static async Task<List<(long Offset, string? Value)>> FindAsync(this PartitionLog log, KeyQuery query, int wanted)
    {
        List<(long, string?)> found = [];
        do
        {
            KeysReply reply = await log.AskAsync(query);
            Assert.True(reply.Error == ErrorCode.None, reply.Message);
            found.AddRange(TestRecord.Decode(reply.Results[0].Batches).Select(each => (each.Offset, each.Record.Value)));
            query = query with { From = reply.Results[0].Resume };
        } while (query.From is not null && found.Count < wanted);
        return found;
    }
}
