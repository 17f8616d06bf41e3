using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Partitions;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.ZNodes;

namespace StreamCoord.Testing.Tests;

public sealed class TestClockTests
{
    private readonly TestClock _clock = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Advance_FiresOnlyTheTimersThatAreDue()
    {
        Task soon = Task.Delay(TimeSpan.FromHours(1), _clock, Stop);
        Task later = Task.Delay(TimeSpan.FromHours(3), _clock, Stop);

        _clock.Advance(TimeSpan.FromHours(2));
        await soon;
        Assert.False(later.IsCompleted);

        _clock.Advance(TimeSpan.FromHours(1));
        await later;
    }

    [TimedFact(seconds: 50)]
    public async Task Advance_ExpiresRecordsAndTtlZNodes_AndTheServerKeepsServing()
    {
        await using StreamCoordServer server = await new StreamCoordServerBuilder()
            .WithClock(_clock)
            .WithTopic("old")
            .WithRecords("old", ("k", "v"))
            .StartAsync(TestContext.Current.CancellationToken);
        ICoordination tree = server.Services.GetRequiredService<ICoordination>();
        var create = new CreateOperation("/ttl", null, AclEntry.Open, CreateMode.PersistentWithTtl, 3_600_000);
        Assert.True((await tree.RequestAsync(ZNodeCaller.Anonymous, create)).IsOk);
        IPartitionGrain partition = server
            .Services.GetRequiredService<IGrainFactory>()
            .GetGrain<IPartitionGrain>(new TopicPartition("old", 0).ToString());

        _clock.Advance(TimeSpan.FromDays(8));

        await Poll.UntilAsync(async () => (await partition.Describe()).LogStartOffset.Value > 0);
        await Poll.UntilAsync(async () => !(await tree.RequestAsync(ZNodeCaller.Anonymous, new ExistsOperation("/ttl"))).IsOk);
        Assert.Equal(1, await server.ProduceAsync("old", "new"));
    }
}
