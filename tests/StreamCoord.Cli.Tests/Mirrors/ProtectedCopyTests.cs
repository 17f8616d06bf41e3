using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>Nothing that happens at the source removes a protected copy's records before its own retention does.</summary>
public sealed class ProtectedCopyTests(TwoSites sites) : MirrorTest(sites)
{
    [Fact]
    public async Task RecordsThatTheSourceDeletes_Stay_UntilTheirRetentionEnds()
    {
        await StartAsync("a");
        await Target.RunAsync($"topics alter {Name} -c segment.bytes=100 -c retention.bytes=150 --yes");
        await ProtectAsync("true");
        await Source.WriteAsync(Name, "b c d e");
        await MoveAsync("sync");

        await Source.Partition(Name).DeleteRecords(new(4));
        await Source.WriteAsync(Name, "f");
        await MoveAsync("sync");

        // Three batches are the least that keeps 150 bytes.
        await Poll.UntilAsync(async () =>
        {
            await Target.Partition(Name).Maintain();
            return (await Target.Partition(Name).Describe()).LogStartOffset.Value >= 3;
        });
        Assert.Equal("3:d 4:e 5:f", await Target.ReadAsync(Name));
        await ProtectAsync("false");
        await Poll.UntilAsync(async () => (await Target.Partition(Name).Describe()).LogStartOffset.Value == 4);
    }

    [Fact]
    public async Task ACopyThatTheSourceHasOvertaken_Waits()
    {
        await using var relay = new KafkaRelay(Source.Kafka);
        await StartAsync("a", relay.Address);
        await ProtectAsync("true");

        relay.IsCut = true;
        await Source.WriteAsync(Name, "b c");
        await Source.Partition(Name).DeleteRecords(new(2));
        relay.IsCut = false;

        await AwaitStatusAsync("is protected");
        Assert.Equal("0:a", await Target.ReadAsync(Name));
        await ProtectAsync("false");
        await MoveAsync("sync");
        Assert.Equal("2:c", await Target.ReadAsync(Name));
    }

    [Fact]
    public async Task AResync_TruncatesNothing()
    {
        await Target.RunAsync($"topics create {Name} -c streamcoord.protected=true");
        await Target.WriteAsync(Name, "mine");
        await Source.WriteAsync(Name, "theirs");
        await CreateAsync();
        await AwaitStatusAsync("mirror resync");

        await Target.TryAsync($"mirror resync {Name} --timeout 1 --yes");

        await AwaitStatusAsync("is protected");
        Assert.Equal("0:mine", await Target.ReadAsync(Name));
        await ProtectAsync("false");
        await MoveAsync("sync");
        Assert.Equal("0:theirs", await Target.ReadAsync(Name));
    }

    [Fact]
    public async Task ARefusedSetting_HoldsUpNothingElse_AndItsRemedyWorks()
    {
        await StartAsync("a");
        await ProtectAsync("true");

        await Source.RunAsync($"topics alter {Name} -c retention.ms=86400000 -c max.message.bytes=5000000 --yes");
        await Source.RunAsync($"topics alter {Name} --partitions 2");
        await Source.RunAsync($"produce {Name} --partition 1", "new\n");

        Assert.Contains("set one here that differs from 3600000000", await MoveAsync("sync"));
        Assert.Equal("0:new", await Target.ReadAsync(Name, partition: 1));
        Assert.Contains("max.message.bytes=5000000", await Target.RunAsync($"topics describe {Name}"));
        await Target.RunAsync($"topics alter {Name} -c retention.ms=3600000001 --yes");
        Assert.DoesNotContain("Problems", await MoveAsync("promote"));
    }

    [Theory]
    [InlineData(null, "true")]
    [InlineData("false", "false")]
    public async Task TheSourcesProtection_BeginsAtThePromotion(string? own, string promoted)
    {
        await Source.RunAsync($"topics alter {Name} -c streamcoord.protected=true");
        await StartAsync("a");
        Assert.DoesNotContain("streamcoord.protected", await Target.RunAsync($"topics describe {Name}"));
        await (own is null ? Task.CompletedTask : ProtectAsync(own));

        await MoveAsync("failover");

        Assert.Contains($"streamcoord.protected={promoted}", await Target.RunAsync($"topics describe {Name}"));
    }

    private Task<string> ProtectAsync(string value) => Target.RunAsync($"topics alter {Name} -c streamcoord.protected={value}");
}
