using Confluent.Kafka;
using Confluent.Kafka.Admin;
using StreamCoord.Cli.Tests.Mirrors;
using StreamCoord.Partitions;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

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
            Assert.Contains("Topic 'ledger' is protected", await Site.RefusalOfAsync($"{line} --yes"), StringComparison.Ordinal);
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

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task NoValueOfAnySetting_TakesARecordFromAProtectedTopic(string policy)
    {
        string topic = $"every-{policy}";
        await Site.RunAsync(
            $"topics create {topic} -c streamcoord.protected=true -c cleanup.policy={policy} -c retention.ms=-1 "
                + $"-c min.compaction.lag.ms={long.MaxValue} -c segment.bytes=100"
        );
        await Site.WriteAsync(topic, "a1 a2 a3");
        string records = await Site.ReadAsync(topic);
        ITopicGrain grain = Site.Group<ITopicGrain>(topic);
        int accepted = 0;

        // Accepted values stay, so that later settings meet earlier ones.
        foreach (TopicConfigDefinition config in TopicConfigs.All.Where(config => config.Name != TopicConfigs.Protected))
        {
            foreach (string? value in ValuesOf(config))
            {
                TopicReply reply = await grain.AlterConfigs([new(config.Name, value)], validateOnly: false);
                accepted += reply.Error == ErrorCode.None ? 1 : 0;
                Assert.True(config.Name != TopicConfigs.ZNodesPath || value != "/app" || reply.Error == ErrorCode.PolicyViolation);
            }
            await Site.Partition(topic).Maintain();
            Assert.Equal((config.Name, records), (config.Name, await Site.ReadAsync(topic)));
        }
        Assert.InRange(accepted, TopicConfigs.All.Count, int.MaxValue);

        // The most harmful value comes last.
        static IEnumerable<string?> ValuesOf(TopicConfigDefinition config) =>
            ((string?[])[null, "", .. config.Words, "false", "true", "/app", "1", $"{config.Min}", "0"])
                .Where(value => value is null || config.Check(value) is null)
                .Distinct();
    }

    [Theory]
    [InlineData("skipped", "queues reset skipped skipped --to latest")]
    [InlineData("purged", "queues purge purged --yes")]
    [InlineData("dropped", "queues delete dropped --yes")]
    [InlineData("released", "queues config released --set share.retention.wait.enable=false --yes")]
    public async Task NoOperationOnAQueue_TakesARecordFromAProtectedTopic(string name, string operation)
    {
        await Site.RunAsync($"topics create {name} -c streamcoord.delete.finished.jobs=true -c segment.bytes=100");
        await Site.RunAsync($"topics alter {name} -c streamcoord.protected=true");
        await Site.RunAsync($"queues create {name} --topic {name}");
        await Site.RunAsync($"queues create {name}-ahead --topic {name}");
        await Site.WriteAsync(name, "a b c");
        await Site.RunAsync($"queues reset {name}-ahead {name} --to latest");

        await Site.RunAsync(operation);
        // A change of a configuration makes the silo ask for the queues' positions again.
        await Site.RunAsync($"queues config {name}-ahead --set share.delivery.count.limit=6");
        await Site.Partition(name).Maintain();

        Assert.Equal("0:a 1:b 2:c", await Site.ReadAsync(name));
        await Site.RunAsync($"topics alter {name} -c streamcoord.protected=false");
        await Poll.UntilAsync(async () =>
        {
            await Site.Partition(name).Maintain();
            return (await Site.Partition(name).FindOffset(OffsetTimestamps.Earliest)).Offset.Value > 0;
        });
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
