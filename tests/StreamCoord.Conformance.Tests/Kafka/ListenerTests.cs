using System.Text.Json;
using Confluent.Kafka;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.InProcess;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Conformance.Tests.Kafka;

/// <summary>With two listeners, clients get the addresses of the listener that they connected to.</summary>
public sealed class ListenerTests
{
    [Fact]
    public async Task EachListener_HasItsOwnAddressAndSecurity()
    {
        using var directory = new TemporaryDirectory();
        await using ITestSilo silo = await InProcessSilo.StartAsync(
            directory.Path,
            "--StreamCoord:Kafka:Listeners=INTERNAL://127.0.0.1:0,EXTERNAL://127.0.0.1:0",
            "--StreamCoord:Kafka:ListenerSecurityProtocolMap=INTERNAL:PLAINTEXT,EXTERNAL:SASL_PLAINTEXT",
            "--StreamCoord:Kafka:SaslUsers=alice:secret"
        );
        using JsonDocument endpoints = JsonDocument.Parse(
            await File.ReadAllTextAsync(directory.Combine("endpoints.json"), TestContext.Current.CancellationToken)
        );
        Dictionary<string, string> listeners = endpoints
            .RootElement.GetProperty("kafka_listeners")
            .GetString()!
            .Split(',')
            .Select(listener => listener.Split("://"))
            .ToDictionary(parts => parts[0], parts => parts[1]);
        var inside = new ClientConfig { BootstrapServers = listeners["INTERNAL"] };
        var outside = new ClientConfig
        {
            BootstrapServers = listeners["EXTERNAL"],
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            SaslMechanism = SaslMechanism.Plain,
            SaslUsername = "alice",
            SaslPassword = "secret",
        };

        using IProducer<Null, string> producer = new ProducerBuilder<Null, string>(inside).SetLogHandler((_, _) => { }).Build();
        await producer.ProduceAsync("shared", new Message<Null, string> { Value = "from inside" }, TestContext.Current.CancellationToken);
        using IConsumer<Ignore, string> consumer = new ConsumerBuilder<Ignore, string>(
            new ConsumerConfig(outside) { GroupId = "outside", AutoOffsetReset = AutoOffsetReset.Earliest }
        )
            .SetLogHandler((_, _) => { })
            .Build();
        consumer.Subscribe("shared");
        Assert.Equal("from inside", consumer.Consume(RealTime.Limit(seconds: 30)).Message.Value);
        consumer.Close();

        Assert.Equal(listeners["INTERNAL"], AddressFor(inside));
        Assert.Equal(listeners["EXTERNAL"], AddressFor(outside));
        Assert.NotEqual(listeners["INTERNAL"], listeners["EXTERNAL"]);
    }

    private static string AddressFor(ClientConfig client)
    {
        using IAdminClient admin = new AdminClientBuilder(client).SetLogHandler((_, _) => { }).Build();
        BrokerMetadata broker = Assert.Single(admin.GetMetadata(RealTime.Limit(seconds: 30)).Brokers);
        return $"{broker.Host}:{broker.Port}";
    }
}
