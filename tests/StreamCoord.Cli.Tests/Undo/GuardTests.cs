using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.TestSupport;

namespace StreamCoord.Cli.Tests.Undo;

public sealed class GuardTests(UndoSite fixture) : IClassFixture<UndoSite>
{
    private Site Site => fixture.Site;

    [Fact]
    public async Task AProtectedTopic_RefusesWhateverDeletesRecords_UntilItsProtectionIsTurnedOff()
    {
        await Site.RunAsync("topics create ledger -c streamcoord.protected=true -c streamcoord.table=append");
        await Site.WriteAsync("ledger", "a");
        string[] refused =
        [
            "topics delete ledger",
            "topics delete-records ledger --before latest",
            "topics alter ledger -c retention.ms=1",
            "topics alter ledger -c retention.bytes=1000000",
            "topics alter ledger -c cleanup.policy=compact",
            "topics alter ledger -c streamcoord.delete.finished.jobs=true",
            "topics alter ledger -c streamcoord.protected=false -c retention.ms=1",
            "topics alter ledger --delete-config streamcoord.protected",
            "tables delete ledger",
        ];

        foreach (string line in refused)
        {
            Assert.Contains("Topic 'ledger' is protected", await Site.RefusalOfAsync(line), StringComparison.Ordinal);
        }
        await Site.RunAsync("""znodes set /config/topics/ledger {"version":1,"config":{"retention.ms":"1"}}""");
        await RequestByZNodeAsync("ledger");

        Assert.Contains("retention.ms=604800000", await Site.RunAsync("topics describe ledger"), StringComparison.Ordinal);
        Assert.Contains("min.compaction.lag.ms=0", await Site.RunAsync("topics describe ledger"), StringComparison.Ordinal);
        Assert.Equal("0:a", await Site.ReadAsync("ledger"));
        await Site.RunAsync("topics alter ledger -c retention.ms=-1");
        await Site.RunAsync("topics alter ledger -c streamcoord.protected=false");
        await Site.RunAsync("topics delete ledger");
    }

    [Fact]
    public async Task DeleteTopicEnable_HoldsForEveryProtocol()
    {
        using IAdminClient admin = new AdminClientBuilder(new AdminClientConfig { BootstrapServers = Site.Kafka }).Build();
        await Site.RunAsync("topics create stays");
        await SetAsync("false");

        DeleteTopicsException refusal = await Assert.ThrowsAsync<DeleteTopicsException>(() => admin.DeleteTopicsAsync(["stays"]));
        Assert.Equal((int)ErrorCode.TopicDeletionDisabled, (int)refusal.Results[0].Error.Code);
        Assert.Contains("Topic deletion is disabled", await Site.RefusalOfAsync("topics delete stays"), StringComparison.Ordinal);
        await RequestByZNodeAsync("stays");

        await SetAsync("true");
        await admin.DeleteTopicsAsync(["stays"]);

        Task SetAsync(string value) => Site.RunAsync($"cluster config --set delete.topic.enable={value}");
    }

    private async Task RequestByZNodeAsync(string topic)
    {
        await Site.RunAsync($"znodes create /admin/delete_topics/{topic}");
        await Poll.ForAsync(() => Site.RunAsync("znodes ls /admin/delete_topics"), left => !left.Contains(topic, StringComparison.Ordinal));
    }
}
