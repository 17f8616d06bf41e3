using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Mirrors;

/// <summary>A queue that reads a copy keeps its unfinished jobs, whatever the source deletes.</summary>
[RunsIn(TestTier.Soak)]
public sealed class QueuedCopyTests(TwoSites sites) : MirrorTest(sites)
{
    [Fact]
    public async Task JobsThatTheSourceDeletes_Stay_UntilTheyAreFinished()
    {
        await StartAsync("a b");
        await Target.RunAsync($"queues create {Name} --topic {Name}");

        await Source.Partition(Name).DeleteRecords(new(2));
        await WriteAndSyncAsync("c");
        await WriteAndSyncAsync("d");

        Assert.Equal("0:a 1:b 2:c 3:d", await Target.ReadAsync(Name));
        await FinishOneAsync();
        await Poll.UntilAsync(async () => (await Target.Partition(Name).Describe()).LogStartOffset.Value == 1);
    }

    [Fact]
    public async Task ACopyThatTheSourceHasOvertaken_WaitsForItsJobs()
    {
        await using var relay = new KafkaRelay(Source.Kafka);
        await StartAsync("a", relay.Address);
        await Target.RunAsync($"queues create {Name} --topic {Name}");

        relay.IsCut = true;
        await Source.WriteAsync(Name, "b c");
        await Source.Partition(Name).DeleteRecords(new(2));
        relay.IsCut = false;

        await AwaitStatusAsync("A queue has unfinished jobs");
        await FinishOneAsync();
        await MoveAsync("sync");
        Assert.Equal("2:c", await Target.ReadAsync(Name));
    }

    [Fact]
    public async Task AFullQueue_PausesTheCopy()
    {
        await StartAsync("a");
        await Target.RunAsync($"topics alter {Name} -c segment.bytes=100 -c retention.ms=1 --yes");
        await Target.RunAsync($"queues create {Name} --topic {Name} --set share.retention.wait.max.bytes=1");
        await WriteAndSyncAsync("b");
        await Source.Partition(Name).DeleteRecords(new(2));
        await Poll.UntilAsync(async () =>
        {
            await Target.Partition(Name).Maintain();
            return (await Target.TryAsync("problems")).Out.Contains($"Queue '{Name}' is full");
        });

        await Source.WriteAsync(Name, "c");

        await AwaitStatusAsync("is full");
        Assert.Equal("0:a 1:b", await Target.ReadAsync(Name));
        await Target.RunAsync($"queues config {Name} --set share.retention.wait.max.bytes=1000000");
        await Target.Partition(Name).Maintain();
        await MoveAsync("sync");
        Assert.Equal("0:a 1:b 2:c", await Target.ReadAsync(Name));
    }

    [Fact]
    public async Task JobsThatAResyncRemoves_AreAProblem()
    {
        await StartAsync("a b");
        await Target.RunAsync($"queues create {Name} --topic {Name}");
        await Target.TryAsync("problems");
        await Source.RunAsync($"topics delete {Name} --yes");
        await Source.RunAsync($"topics create {Name}");
        await AwaitStatusAsync("deleted and created again");

        await MoveAsync("resync");

        string problem = $"removed up to 2 unfinished job(s) of a queue. They are in the topic '{Name}.unmirrored'";
        await Poll.ForAsync(() => Target.TryAsync("problems"), list => list.Out.Contains(problem));
    }

    private async Task WriteAndSyncAsync(string batches)
    {
        await Source.WriteAsync(Name, batches);
        await MoveAsync("sync");
    }

    private async Task FinishOneAsync() =>
        await Target.RunAsync($"queues complete {Name} {(await Target.RunAsync($"queues take {Name} {Name} -n 1")).Split('\t')[0]}");
}
