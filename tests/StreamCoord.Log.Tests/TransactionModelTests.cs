using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>
/// Mixes random transactions from several producers with plain records, crashes, restarts, retention and compaction. A
/// <c>read_committed</c> view must match the model. A failed run prints its seed; set STREAMCOORD_TEST_SEED to repeat it.
/// </summary>
[RunsIn(TestTier.Soak)]
public sealed class TransactionModelTests
{
    private const int Steps = 150;

    private static readonly int Runs = TestSeed.Repetitions(60);

    [Theory]
    [InlineData("delete", "1")]
    [InlineData("delete", "9223372036854775807")]
    [InlineData("compact", "1")]
    public async Task RandomTransactions_AgreeWithAList(string cleanupPolicy, string flushMessages)
    {
        int first = TestSeed.Next();
        for (int seed = first; seed < first + Runs; seed++)
        {
            try
            {
                await RunAsync(seed, cleanupPolicy, flushMessages);
            }
            catch (Exception exception)
            {
                Assert.Fail($"seed {seed}: {exception}");
            }
        }
    }

    private static async Task RunAsync(int seed, string cleanupPolicy, string flushMessages)
    {
        var random = new Random(seed);
        await using LogHarness harness = await LogHarness.StartAsync(
            configs:
            [
                ("cleanup.policy", cleanupPolicy),
                ("flush.messages", flushMessages),
                ("segment.bytes", "900"),
                ("index.interval.bytes", "100"),
                ("segment.ms", "60000"),
                ("retention.ms", "-1"),
                ("delete.retention.ms", "100000"),
                ("min.cleanable.dirty.ratio", "0.1"),
                ("file.delete.delay.ms", "1000"),
            ]
        );
        var model = new TransactionModel(harness, random);
        for (int step = 0; step < Steps; step++)
        {
            await model.StepAsync();
            await model.CheckAsync();
        }
    }
}
