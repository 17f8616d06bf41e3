using System.Collections.Concurrent;
using Confluent.Kafka;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Conformance.Tests.Kafka.Librdkafka;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka.Apache;

/// <summary>Tests kafka-client-metrics.sh, and the metrics that Java's clients push.</summary>
public sealed class JavaMetricsTests(SharedSilo shared, KafkaPrograms kafka) : NeedsKafka
{
    [Fact]
    public async Task TheTool_SubscribesToAConsumer_WhichReportsItsRebalance()
    {
        string name = await shared.CreateTopicAsync();
        await RunAsync(
            $"kafka-client-metrics --alter --name {name} --metrics org.apache.kafka.consumer. --interval 200 --match client_id={name}"
        );

        Assert.Contains(name, await RunAsync("kafka-client-metrics --list"));
        Assert.Contains("interval.ms=200", await RunAsync($"kafka-client-metrics --describe --name {name}"));

        Task consuming = RunAsync(
            $"kafka-console-consumer --topic {name} --from-beginning --max-messages 1 --command-property client.id={name}"
        );
        await Poll.UntilAsync(async () => consuming.IsCompleted || (await FindAsync(name))?.Latencies.ContainsKey("rebalance") == true);
        await shared.ProduceAsync(name, 0, 1);
        await consuming;

        ClientSummary client = (await FindAsync(name))!;
        Assert.Equal("apache-kafka-java", client.Software);
        Assert.Contains("rebalance", client.Latencies);

        await RunAsync($"kafka-client-metrics --delete --name {name}");
        Assert.DoesNotContain(name, await RunAsync("kafka-client-metrics --list"));
    }

    [Fact]
    public async Task Librdkafka_PrintsNothingWithoutMetrics_AndFollowsWhenSomeAreAdded()
    {
        string name = await shared.CreateTopicAsync();
        await RunAsync($"kafka-client-metrics --alter --name {name} --interval 200 --match client_id={name}");
        ConcurrentQueue<string> log = [];
        using IProducer<Null, int> producer = new ProducerBuilder<Null, int>(
            new ProducerConfig { BootstrapServers = shared.Servers, ClientId = name }
        )
            .SetLogHandler((_, message) => log.Enqueue(message.Message))
            .Build();
        await producer.SendAsync(new KafkaPartition(name, 0), new Message<Null, int>());
        Assert.Contains(name, await RunAsync("kafka-client-metrics --list"));
        Assert.Empty(log);

        await RunAsync($"kafka-client-metrics --alter --name {name} --metrics *");

        await Poll.UntilAsync(async () => await FindAsync(name) is not null);
    }

    private Task<string[]> RunAsync(string command) => kafka.ToolAsync(shared.Servers, command);

    private async Task<ClientSummary?> FindAsync(string clientId) =>
        (
            await shared.Silo.Http.GetFromJsonAsync("/v1/clients", ApiJson.Of<Page<ClientSummary>>(), TestContext.Current.CancellationToken)
        )!.Items.SingleOrDefault(client => client.ClientId == clientId);
}
