using Confluent.Kafka;
using StreamCoord.Server;

namespace StreamCoord.Testing.Tests.Docs;

/// <summary>The sample of docs/testing.md: a Kafka test without a container.</summary>
public sealed class OrderTests
{
    [Fact]
    public async Task AnOrder_ReachesItsConsumer()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using var broker = await StreamCoordServer.StartAsync(cancellationToken: stop);
        string servers = broker.BootstrapServers;

        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = servers }).Build();
        await producer.ProduceAsync("orders", new() { Value = "2 apples" }, stop);

        var config = new ConsumerConfig
        {
            BootstrapServers = servers,
            GroupId = "billing",
            AutoOffsetReset = AutoOffsetReset.Earliest,
        };
        using var consumer = new ConsumerBuilder<Null, string>(config).Build();
        consumer.Subscribe("orders");
        Assert.Equal("2 apples", consumer.Consume(stop).Message.Value);
    }
}
