using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests;

/// <summary>
/// Checks random operations on a log against a list model, a third of the runs with a write-ahead log. A failed run prints its seed; set
/// STREAMCOORD_TEST_SEED to repeat it.
/// </summary>
[RunsIn(TestTier.Soak)]
public sealed class PartitionLogModelTests
{
    private const int Steps = 120;

    private static readonly int Runs = TestSeed.Repetitions(60);

    [Theory]
    [InlineData("delete", "1")]
    [InlineData("delete", "9223372036854775807")]
    [InlineData("compact", "1")]
    [InlineData("compact,delete", "3")]
    public async Task RandomOperations_AgreeWithAList(string cleanupPolicy, string flushMessages)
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
        bool hasWal = seed % 3 == 0;
        await using LogHarness harness = await LogHarness.StartAsync(
            options: new LogOptions
            {
                AppendThreads = 1,
                ReadThreads = 1,
                MaintenanceBytesPerSecond = 0,
                WalBytes = hasWal ? 32 * 1024 : 0,
                WalFlushesMin = 1,
            },
            configs:
            [
                ("cleanup.policy", cleanupPolicy),
                ("flush.messages", flushMessages),
                ("segment.bytes", "700"),
                ("index.interval.bytes", "100"),
                ("segment.ms", "60000"),
                ("retention.ms", "300000"),
                ("delete.retention.ms", "100000"),
                ("min.cleanable.dirty.ratio", "0.1"),
                ("file.delete.delay.ms", "1000"),
            ]
        );
        var model = new LogModel(harness, random) { HasWal = hasWal };
        for (int step = 0; step < Steps; step++)
        {
            await model.StepAsync();
            await model.CheckAsync();
        }
    }
}
