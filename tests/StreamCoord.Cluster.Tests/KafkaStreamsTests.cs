using System.Net;
using System.Text.Json;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.Conformance.Tests.Kafka.Apache;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cluster.Tests;

/// <summary>A real Kafka Streams application in a streams group. Needs KAFKA_HOME.</summary>
public sealed class KafkaStreamsTests(PostgreSqlServer server)
{
    private const string App = "counter";

    [Fact]
    public async Task Counts_AreExact_WhenInstancesAndEverySiloAreKilled()
    {
        KafkaDistribution.Find();
        var random = new Random(TestSeed.Next());
        await using TestCluster cluster = await TestCluster.StartAsync(
            server,
            TestCluster.SelectedStore ?? StoreKind.Quorum,
            // For the application's internal topics. Over PostgreSQL, the default is 1.
            "--StreamCoord:Topics:DefaultReplicationFactor=3",
            "--StreamCoord:StreamsGroups:SessionTimeoutMs=12000",
            "--StreamCoord:StreamsGroups:SessionTimeoutMsMin=12000",
            "--StreamCoord:StreamsGroups:HeartbeatIntervalMs=1000",
            "--StreamCoord:StreamsGroups:HeartbeatIntervalMsMin=1000",
            "--StreamCoord:StreamsGroups:StandbyReplicas=1"
        );
        await cluster.CreateTopicAsync(App, 4);
        await cluster.CreateTopicAsync($"{App}-out", 1);
        using var app = new WordCounter(string.Join(',', cluster.Nodes.Select(node => node.Kafka)), App);
        string[] instances = ["one", "two"];
        Array.ForEach(instances, Start);
        await AwaitStandbysAsync(cluster);

        // One of the silos coordinates the group. Each kill comes while records are in flight.
        foreach (ClusterNode node in cluster.Nodes)
        {
            string instance = instances[random.Next(instances.Length)];
            app.Send(20_000);
            await app.AwaitCountsAsync(more: random.Next(1, 2_000));
            await node.KillAsync();
            app.Send(20_000);
            await app.AwaitCountsAsync(more: random.Next(1, 2_000));
            await app.EndAsync(instance, kills: true);
            node.Start();
            Start(instance);
            await cluster.AwaitWholeAsync();
        }

        await app.AwaitCountsAsync();
        await AwaitStandbysAsync(cluster);
        app.Send(1_000);
        await app.AwaitCountsAsync();
        app.AssertExact();

        void Start(string name) => app.Start(name, "streams", "num.stream.threads=2", "transaction.timeout.ms=20000");
    }

    private static Task<HttpAnswer> AwaitStandbysAsync(TestCluster cluster) =>
        Poll.ForAsync(
            () => cluster.SendUntilAsync(HttpMethod.Get, $"/v1/groups/{App}/tasks", null, HttpStatusCode.OK),
            tasks => tasks.Json.GetProperty("items").EnumerateArray().Count(HasStandby) == 4,
            RealTime.Limit(seconds: 120)
        );

    private static bool HasStandby(JsonElement task) =>
        task.GetProperty("standbys").GetArrayLength() == 1 && task.GetProperty("moving_to").ValueKind == JsonValueKind.Null;
}
