using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Testing;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Consumers;

/// <summary>Apps that pause for longer than Kafka keeps their offsets.</summary>
public sealed class IdleOffsetTests
{
    private static readonly TimeSpan Round = TimeSpan.FromMinutes(10);

    private readonly TestClock _time = new();

    [Fact]
    public async Task AnOffset_StaysAsLongAsItsRecord()
    {
        await using Site site = await Site.StartAsync(new() { TimeProvider = _time });
        await site.RunAsync("topics create orders -c retention.ms=-1");
        await site.WriteAsync("orders", "a b c");
        await site.CommitAsync("behind", "orders", 0);
        await site.CommitAsync("paused", "orders", 1);
        await site.Server.Client.Topics.DeleteRecordsAsync(new("orders", 0), new(1), TestContext.Current.CancellationToken);

        _time.Advance(TimeSpan.FromDays(8));

        await AwaitExpiryAsync(site, "behind");
        Assert.Equal(1, await site.OffsetAsync("paused", "orders"));
    }

    private Task AwaitExpiryAsync(Site site, string group) =>
        Poll.UntilAsync(async () =>
        {
            _time.Advance(Round);
            return await site.OffsetAsync(group, "orders") == -1;
        });
}
