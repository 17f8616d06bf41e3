using Confluent.Kafka;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Tests;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kafka.Librdkafka;

/// <summary>Tests the metrics that librdkafka pushes.</summary>
public sealed class ClientMetricsTests(SharedSilo shared)
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task AProducer_IsListed_WithItsSoftwareAndLatencies()
    {
        string name = await shared.CreateTopicAsync();
        await RunAsync(shared.Silo, "subscribe", name, "--interval", "100ms", "--match", $"client_id={name}");
        using IProducer<Null, int> producer = Producer(shared.Silo, name);

        await Poll.UntilAsync(async () =>
        {
            await producer.SendAsync(new KafkaPartition(name, 0), new Message<Null, int>());
            return await FindAsync(name) is { } client && client.Latencies.ContainsKey("request") && client.Latencies.ContainsKey("queue");
        });

        Assert.Matches(
            $@"{name} +ANONYMOUS +127\.0\.0\.1 +confluent-kafka-dotnet +2\.\S+ +[\d.]+/[\d.]+ ",
            await RunAsync(shared.Silo, "list")
        );
        Assert.Matches($@"{name} +100 +client_id={name} +\*", await RunAsync(shared.Silo, "subscriptions"));
        await RunAsync(shared.Silo, "unsubscribe", name);
        await Poll.UntilAsync(async () => await FindAsync(name) is null);
    }

    [Fact, RunsIn(TestTier.Soak)]
    public async Task AConsumer_ReportsItsFetchesAndCommits()
    {
        string name = await shared.CreateTopicAsync();
        await RunAsync(shared.Silo, "subscribe", name, "--interval", "100ms", "--match", $"client_id={name}");
        var config = new ConsumerConfig
        {
            BootstrapServers = shared.Servers,
            ClientId = name,
            GroupId = name,
            GroupProtocol = GroupProtocol.Consumer,
        };
        using IConsumer<Ignore, Ignore> consumer = new ConsumerBuilder<Ignore, Ignore>(config).Build();
        consumer.Assign(new KafkaPartitionOffset(name, 0, 0));

        await Poll.UntilAsync(async () =>
        {
            consumer.Commit([new KafkaPartitionOffset(name, 0, 0)]);
            return await FindAsync(name) is { } client && client.Latencies.ContainsKey("fetch") && client.Latencies.ContainsKey("commit");
        });
    }

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData("grpc", false)]
    [InlineData("http/protobuf", false)]
    [InlineData("grpc", true)]
    [InlineData("http/protobuf", true)]
    public async Task TheCollector_GetsLabelledMetrics_AndIsAProblemWhileItRefuses(string protocol, bool isOnlyForMetrics)
    {
        await using MockCollector collector = await MockCollector.StartAsync(protocol);
        using var directory = new TemporaryDirectory();
        string settings = directory.Combine("silo.json");
        await File.WriteAllTextAsync(
            settings,
            System.Text.Json.JsonSerializer.Serialize(isOnlyForMetrics ? collector.MetricsSettings : collector.Settings),
            Stop
        );
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Combine("data"), "--config", settings);
        await RunAsync(silo, "subscribe", "all", "--interval", "100ms");
        using IProducer<Null, int> producer = Producer(silo, "shop");
        await producer.SendAsync(new KafkaPartition("orders", 0), new Message<Null, int>());

        await Poll.UntilAsync(() =>
            collector.Has("org.apache.kafka.producer.", ("client_id", "shop"), ("principal", "User:ANONYMOUS"), ("node_id", "1"))
        );
        await Poll.UntilAsync(() => collector.Has("streamcoord.clients.pushes", ("service.name", "streamcoord")));
        await Poll.UntilAsync(() => collector.Has("streamcoord.topic.appended", ("service.name", "streamcoord"), ("topic", "orders")));

        collector.Refuse(true);
        await Poll.UntilAsync(HasProblemAsync);
        await Poll.UntilAsync(async () =>
            (await silo.Http.GetStringAsync("/metrics", Stop)).Contains("outcome=\"dropped\"", StringComparison.Ordinal)
        );
        collector.Refuse(false);
        await Poll.UntilAsync(async () => !await HasProblemAsync());
        collector.RejectPoints();
        await Poll.UntilAsync(HasProblemAsync);

        async Task<bool> HasProblemAsync()
        {
            using HttpResponseMessage response = await silo.Http.GetAsync("/health/problems?scope=silo", Stop);
            return (await response.Content.ReadAsStringAsync(Stop)).Contains("collector", StringComparison.Ordinal);
        }
    }

    private static IProducer<Null, int> Producer(SiloProcess silo, string clientId) =>
        new ProducerBuilder<Null, int>(new ProducerConfig { BootstrapServers = silo.Kafka, ClientId = clientId }).Build();

    private static async Task<string> RunAsync(SiloProcess silo, params string[] arguments) =>
        (await Tool.RunAsync(["clients", .. arguments, "--url", $"{silo.Http.BaseAddress}"])).Done().Out;

    private async Task<ClientSummary?> FindAsync(string clientId) =>
        (await shared.Silo.Http.GetFromJsonAsync("/v1/clients", ApiJson.Of<Page<ClientSummary>>(), Stop))!.Items.SingleOrDefault(client =>
            client.ClientId == clientId
        );
}
