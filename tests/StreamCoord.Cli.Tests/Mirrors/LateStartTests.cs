using StreamCoord.Partitions;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>Resyncs a copy that begins after its source.</summary>
public sealed class LateStartTests(TwoSites sites) : MirrorTest(sites)
{
    [Theory]
    [InlineData("1 2 3 4 5 6 7")]
    [InlineData("1,2,3,4,5,6,7")]
    [InlineData("1 2")]
    public async Task ARecreatedSource_IsCopiedInFull(string batches)
    {
        await Source.WriteAsync(Name, "a b c d e");
        await Source.Partition(Name).DeleteRecords(new(4));
        await StartAsync("f");
        await Target.RunAsync($"topics alter {Name} -c streamcoord.undo.ms=3600000 -c segment.ms=7654321");
        await Source.RunAsync($"topics delete {Name} --yes");
        await Source.RunAsync($"topics create {Name}");
        await Source.WriteAsync(Name, batches);
        await AwaitStatusAsync("is stopped");

        await MoveAsync("resync");
        await MoveAsync("sync");

        Assert.Equal(await Source.ReadAsync(Name), await Target.ReadAsync(Name));
        Assert.Equal("0:e 1:f", await Target.ReadAsync($"{Name}.unmirrored"));
        string described = await Target.RunAsync($"topics describe {Name}");
        Assert.All(["undo.ms=3600000", "segment.ms=7654321", $"mirror={Name}"], config => Assert.Contains(config, described));
    }

    [Fact]
    public async Task ACopyThatKeepsRecordsInAnotherPartition_IsRefusedWithItsRemedy()
    {
        await Source.RunAsync($"topics alter {Name} --partitions 2");
        await Source.RunAsync($"produce {Name} --partition 1", "shared\n");
        await StartAsync("a b");
        await Target.RunAsync($"mirror promote {Name} --topic {Name} {Patient}");
        await Target.WriteAsync(Name, "mine");
        PartitionDescription log = await Target.Partition(Name).Describe();
        await Target.Partition(Name).DeleteRecords(log.LogEndOffset);

        Assert.Contains("streamcoord.undo.ms=0", await Target.RefusalOfAsync($"mirror resync {Name} --topic {Name} {Patient} --yes"));

        Assert.Equal("0:shared", await Target.ReadAsync(Name, partition: 1));
        await Target.RunAsync($"topics alter {Name} -c streamcoord.undo.ms=0");
        await Target.RunAsync($"topics delete {Name} --yes");
        await Poll.UntilAsync(async () => !(await MoveAsync("sync")).Contains("stopped"));
        await MoveAsync("sync");
        Assert.Equal("0:a 1:b", await Target.ReadAsync(Name));
    }
}
