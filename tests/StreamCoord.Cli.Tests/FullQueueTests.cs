using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests;

/// <summary>Tests the producers of a full queue, on a server whose regular retention never runs.</summary>
public sealed class FullQueueTests
{
    [Fact]
    public async Task ARetry_GetsItsFirstResponse_AndARefusedBatchKeepsItsSequenceNumber()
    {
        await using Site site = await StartAsync(data: null);
        await FillAsync(site);

        AppendReply retried = await SendAsync(site, sequence: 1);
        AppendReply[] refused = [await SendAsync(site, sequence: 2), await SendAsync(site, sequence: 3)];

        Assert.Equal((ErrorCode.None, 1), (retried.Error, retried.BaseOffset.Value));
        Assert.All(refused, reply => Assert.Equal(ErrorCode.PolicyViolation, reply.Error));
        Assert.Contains("purge them, which cannot be undone", refused[0].Message, StringComparison.Ordinal);
        await site.RunAsync("queues config q --set share.retention.wait.max.bytes=1000000");
        AppendReply accepted = await Poll.ForAsync(() => SendAsync(site, sequence: 2), reply => reply.Error == ErrorCode.None);
        Assert.Equal(2, accepted.BaseOffset.Value);
    }

    [Fact]
    public async Task AQueue_IsFullAgain_SoonAfterARestart()
    {
        using var data = new TemporaryDirectory();
        await using (Site first = await StartAsync(data.Path))
        {
            await FillAsync(first);
        }

        await using Site site = await StartAsync(data.Path);

        Assert.Equal("0:job 1:job", await site.ReadAsync("jobs"));
        await AwaitFullAsync(site, () => Task.CompletedTask);
        Assert.Equal(ErrorCode.PolicyViolation, (await SendAsync(site, sequence: 2)).Error);
    }

    private static Task<Site> StartAsync(string? data) =>
        Site.StartAsync(new() { DataDirectory = data, Settings = { ["Log:MaintenanceIntervalMs"] = "86400000" } });

    private static async Task FillAsync(Site site)
    {
        await site.RunAsync("queues create q --topic jobs --set share.retention.wait.max.bytes=1");
        await SendAsync(site, sequence: 0);
        await SendAsync(site, sequence: 1);
        await site.RunAsync("topics alter jobs -c retention.ms=1 --yes");
        await AwaitFullAsync(site, site.Partition("jobs").Maintain);
    }

    private static Task AwaitFullAsync(Site site, Func<Task> step) =>
        Poll.UntilAsync(async () =>
        {
            await step();
            return (await site.TryAsync("problems")).Out.Contains("Queue 'q' is full", StringComparison.Ordinal);
        });

    private static async Task<AppendReply> SendAsync(Site site, int sequence)
    {
        using var builder = new RecordBatchBuilder();
        (builder.ProducerId, builder.ProducerEpoch, builder.BaseSequence) = (7, 0, sequence);
        builder.Append(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), "j"u8.ToArray(), "job"u8.ToArray());
        return await site.Partition("jobs").Append(new(builder.Build(), RequiredAcks.All));
    }
}
