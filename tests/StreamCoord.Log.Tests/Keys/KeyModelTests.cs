using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests.Keys;

/// <summary>
/// Mixes conditional writes and transactions with crashes, truncation, retention and compaction, while the index is saved and merged in
/// the background. Reads and conditions must agree with a scan of the log. A failed run prints its seed.
/// </summary>
public sealed class KeyModelTests
{
    private static readonly string[] Keys = ["", "a", "b", "c", "d", "e"];

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public Task AFewHistories_AgreeWithAScan(string cleanupPolicy) => RunAsync(cleanupPolicy, runs: 3);

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("delete")]
    [InlineData("compact")]
    public Task ManyHistories_AgreeWithAScan(string cleanupPolicy) => RunAsync(cleanupPolicy, TestSeed.Repetitions(200));

    private static async Task RunAsync(string cleanupPolicy, int runs)
    {
        int first = TestSeed.Next();
        for (int seed = first; seed < first + runs; seed++)
        {
            try
            {
                await RunAsync(new Random(seed), cleanupPolicy);
            }
            catch (Exception exception)
            {
                Assert.Fail($"seed {seed}: {exception}");
            }
        }
    }

    private static async Task RunAsync(Random random, string cleanupPolicy)
    {
        await using LogHarness harness = await KeyedLog.StartAsync(
            KeyedLog.SmallTables(random.Next(2, 12), random.Next(2) == 0 ? 1UL << 63 : ulong.MaxValue),
            ("cleanup.policy", cleanupPolicy),
            ("segment.bytes", "700"),
            ("retention.bytes", "4000"),
            ("delete.retention.ms", "1000"),
            ("min.cleanable.dirty.ratio", "0.1")
        );
        for (int step = 0; step < 120; step++)
        {
            await StepAsync(harness, random, step);
            harness.Time.Advance(TimeSpan.FromMilliseconds(200));
            string key = Keys[random.Next(Keys.Length)];
            List<(long Offset, string? Value)> expected = await ScanAsync(harness.Log, key);
            await WaitForIndexAsync(harness.Log);
            Assert.Equal(expected, await harness.Log.HistoryAsync(key));
            Assert.Equal(expected is [.., var last] ? last : null, await harness.Log.LatestAsync(key));
        }
    }

    private static async Task StepAsync(LogHarness harness, Random random, int step)
    {
        PartitionLog log = harness.Log;
        Keyed Next() => new(Keys[random.Next(Keys.Length)], random.Next(6) == 0 ? null : $"{step}");
        switch (random.Next(20))
        {
            case 0:
                await harness.CrashAsync(random);
                break;
            case 1:
                await (random.Next(2) == 0 ? harness.RestartAsync() : log.Files.CloseAsync());
                break;
            case 2 when !log.Config.Compacts:
                await log.Replication.TruncateAsync(Offset.Max(log.StartOffset, log.EndOffset + -random.Next(15)));
                await harness.LeadAsync();
                foreach (ProducerDescription open in await log.Lookups.ReadProducersAsync())
                {
                    await log.EndAsync(open.ProducerId, isCommit: false);
                }
                break;
            case 3 or 4:
                await log.Maintenance.MaintainAsync();
                break;
            case 5 or 6:
                await log.ProduceAsync((step, 0, true), Next());
                await log.PutAsync(Next());
                await log.EndAsync(step, isCommit: random.Next(2) == 0);
                break;
            case < 13:
                var builder = new RecordBatchBuilder { Codec = (CompressionCodec)random.Next(5) };
                await log.Appends.AppendAsync(
                    KeyedLog.Batch(builder, Enumerable.Range(0, random.Next(1, 6)).Select(_ => Next())),
                    RequiredAcks.All
                );
                break;
            default:
                await WriteOnAConditionAsync(log, Next(), random);
                break;
        }
    }

    private static async Task WriteOnAConditionAsync(PartitionLog log, Keyed record, Random random)
    {
        List<(long Offset, string? Value)> history = await ScanAsync(log, record.Key!);
        (long last, string? value) = history is [.., var newest] ? newest : (-1, null);
        long expected = history.Count == 0 || random.Next(3) == 0 ? -1 : history[^random.Next(1, Math.Min(history.Count, 2) + 1)].Offset;
        await WaitForIndexAsync(log);

        AppendReply reply = await log.PutAsync(record with { Condition = expected < 0 ? "key-absent" : $"key-offset={expected}" });

        bool holds = expected < 0 ? value is null : expected == last;
        Assert.Equal(holds ? (ErrorCode.None, null) : (ErrorCode.PolicyViolation, last), (reply.Error, reply.Conflicts?[0].Current.Value));
    }

    // Waits only if it must, so that most steps race with the background work.
    private static async Task WaitForIndexAsync(PartitionLog log) =>
        await ((await log.Keys.DescribeAsync()).LagOffsets > 0 ? log.SettleAsync() : Task.CompletedTask);

    private static async Task<List<(long Offset, string? Value)>> ScanAsync(PartitionLog log, string key) =>
        [
            .. (await CommittedScan.ReadAsync(log, 100_000))
                .Where(each => each.Record.Key == key)
                .Select(each => (each.Offset, each.Record.Value)),
        ];
}
