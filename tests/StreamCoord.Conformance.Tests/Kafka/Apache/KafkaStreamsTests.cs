using StreamCoord.Conformance.Tests.Kafka.Librdkafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Tests a Kafka Streams application and kafka-streams-groups.sh. The cluster's tests also kill instances and silos.</summary>
public sealed class KafkaStreamsTests(SharedSilo shared, KafkaPrograms kafka) : NeedsKafka
{
    [Fact]
    public async Task AnApplication_MovesFromTheClassicProtocol_AndIsManagedWithKafkasTool()
    {
        string id = await shared.CreateTopicAsync(partitions: 2);
        using var app = new WordCounter(shared.Servers, id);
        app.Start("one", "classic", "session.timeout.ms=6000", "heartbeat.interval.ms=1000");
        app.Send(100);
        await kafka.ToolAsync(shared.Servers, $"kafka-topics --create --if-not-exists --topic {id}-out");
        await app.AwaitCountsAsync();
        await app.EndAsync("one", kills: false);
        await Poll.UntilAsync(async () => (await GetAsync(id)).Contains("\"Empty\""));

        app.Start("one", "streams");
        app.Send(100);
        await app.AwaitCountsAsync();
        app.AssertExact();

        Assert.Contains($"{id} Stable", await RunAsync("--list --state"));
        Assert.Contains($"{id} {id} 1 0", await RunAsync($"--describe --group {id}"));
        Assert.Contains("ACTIVE: 0:[0,1]; 1:[0,1];", (await RunAsync($"--describe --members --group {id}"))[^1]);
        await app.EndAsync("one", kills: false);
        await Poll.UntilAsync(async () => (await GetAsync(id)).Contains("\"Empty\""), limit: RealTime.Limit(seconds: 90));

        Assert.Contains($"{id} {id} 0 0", await RunAsync($"--reset-offsets --group {id} --all-input-topics --to-earliest --execute"));
        await RunAsync($"--delete --delete-all-internal-topics --group {id}");

        string[] topics = await kafka.ToolAsync(shared.Servers, "kafka-topics --list");
        Assert.Equal([$"{id}-out"], topics.Where(topic => topic.StartsWith($"{id}-", StringComparison.Ordinal)));
        Assert.DoesNotContain(id, await RunAsync("--list"));
    }

    private Task<string> GetAsync(string id) => shared.Silo.Http.GetStringAsync($"/v1/groups/{id}", TestContext.Current.CancellationToken);

    private Task<string[]> RunAsync(string options) => kafka.ToolAsync(shared.Servers, $"kafka-streams-groups {options}");
}
