using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

[RunsIn(TestTier.Soak)]
public sealed class AbsentReplicaTests
{
    [Fact]
    public async Task ATombstone_Stays_UntilAnAbsentReplicaHasIt()
    {
        await using var cluster = new LocalCluster();
        cluster.Settings["Log:CompactionIntervalMs"] = "100";
        await cluster.StartAsync(1, 2, 3);
        await cluster.AwaitHealthyAsync(1);
        var site = new Site(cluster.Server(1));
        await site.RunAsync(
            "topics create keys -p 1 -c cleanup.policy=compact -c delete.retention.ms=0 -c segment.ms=1 -c min.cleanable.dirty.ratio=0"
        );
        await site.WriteAsync("keys", "a");
        await cluster.StopAsync(3);
        using var tombstone = new RecordBatchBuilder();
        tombstone.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), "a"u8.ToArray(), null);
        await Poll.ForAsync(() => site.Partition("keys").Append(new(tombstone.Build(), RequiredAcks.All)), reply => reply.Message is null);

        // One pass would give the tombstone its time, and the next would drop it.
        foreach (string value in (string[])["b1", "b2", "b3"])
        {
            await site.WriteAsync("keys", value);
            await CompactUntilAsync(read => !read.Contains(value));
        }
        Assert.StartsWith("1: ", await site.ReadAsync("keys"));

        await cluster.StartAsync(3);
        await CompactUntilAsync(read => !read.StartsWith("1: ", StringComparison.Ordinal));

        Task CompactUntilAsync(Func<string, bool> condition) =>
            Poll.ForAsync(
                async () =>
                {
                    await site.WriteAsync("keys", "b");
                    return await site.ReadAsync("keys");
                },
                condition
            );
    }
}
