using StreamCoord.Partitions;

namespace StreamCoord.Log.Tests;

public sealed class TopicTrafficTests
{
    [Fact]
    public async Task Totals_CountClientsButNotReplication_AndLastUntilTheLastLogIsRemoved()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        await harness.AppendAsync(harness.Record("a"), harness.Record("b"));
        await harness.AppendAsync(harness.Record("c"));
        long sizeBytes = harness.Log.Files.KnownSizeBytes!.Value;

        (await harness.Log.Reads.ReadAsync(Offset.Zero, 10_000)).Data.Dispose();
        (await harness.Log.Reads.ReadAsync(new Offset(1), 10_000)).Data.Dispose();
        (await harness.Log.Reads.ReadAsync(new Offset(3), 10_000)).Data.Dispose();
        (await harness.Log.Reads.ReadForReplicaAsync(Offset.Zero, 10_000)).Data.Dispose();
        Assert.Equal(new(3, sizeBytes, 5, 2 * sizeBytes), harness.Manager.Traffic.Of(LogHarness.Topic));

        harness.LogOf(1);
        await harness.Manager.RemoveAsync(LogHarness.Topic, 0);
        Assert.Equal(new(3, sizeBytes, 5, 2 * sizeBytes), harness.Manager.Traffic.Of(LogHarness.Topic));

        await harness.Manager.RemoveAsync(LogHarness.Topic, 1);
        Assert.Equal(default, harness.Manager.Traffic.Of(LogHarness.Topic));
    }

    [Fact]
    public async Task BatchesThatAreSentFromTheirFile_Count()
    {
        await using LogHarness harness = await LogHarness.StartAsync();
        for (int i = 0; i < 10; i++)
        {
            await harness.AppendAsync(harness.Record(new string('v', 10_000)), harness.Record("w"));
        }

        using RecordData data = harness.Log.Reads.TryLocate(new Offset(2), 1_000_000, IsolationLevel.ReadUncommitted)!.Data;

        TrafficTotals totals = harness.Manager.Traffic.Of(LogHarness.Topic);
        Assert.Equal((18, totals.BytesIn / 10 * 9), (totals.RecordsOut, totals.BytesOut));
    }
}
