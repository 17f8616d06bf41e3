using System.Collections.Immutable;
using StreamCoord.Log.Tests.Keys;

namespace StreamCoord.Log.Tests.Faults;

/// <summary>What a log has acknowledged. Each value is written at one offset.</summary>
internal sealed record LogPromise
{
    public ImmutableList<(long Offset, string Key, string Value)> Kept { get; init; } = [];

    /// <summary>The values that were truncated or aborted.</summary>
    public ImmutableList<string> Gone { get; init; } = [];

    public (long Min, long Max) Start { get; init; }

    public override string ToString() => $"{string.Concat(Kept)} {string.Concat(Gone)} {Start}";

    public async Task CheckAsync(PartitionLog log)
    {
        Assert.InRange(log.StartOffset.Value, Start.Min, Start.Max);
        List<(long Offset, TestRecord Record)> read = await CommittedScan.ReadAsync(log, maxBytes: 1_000);
        foreach ((long offset, string key, string value) in Kept.Where(each => each.Offset >= log.StartOffset.Value))
        {
            bool isReplaced = log.Config.Compacts && read.Exists(each => each.Offset > offset && each.Record.Key == key);
            Assert.True(
                isReplaced || read.Exists(each => each.Offset == offset && each.Record.Value == value),
                $"Offset {offset} is lost."
            );
        }
        Assert.DoesNotContain(read, each => Gone.Contains(each.Record.Value!));
        Assert.Empty((await log.Lookups.VerifyAsync()).Damage);
        Assert.Null(log.Health.DamagedFrom);
        foreach (var records in read.GroupBy(each => each.Record.Key!).Where(_ => log.Config.IndexesKeys))
        {
            await log.SettleAsync();
            Assert.Equal(records.Select(each => (each.Offset, each.Record.Value)), await log.HistoryAsync(records.Key));
        }
    }
}
