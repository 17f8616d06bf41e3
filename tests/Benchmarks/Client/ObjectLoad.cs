using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Client;

/// <summary>Compares typed records with JSON that is serialized by hand, in alternating rounds.</summary>
internal static class ObjectLoad
{
    private const int Count = 400_000;
    private const int Rounds = 15;

    private static readonly Order Sample = new(Guid.NewGuid(), "customer@example.com", 3, 19.99m, DateTimeOffset.UnixEpoch);

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        using IHost host = await ClientHost.StartAsync(directory.Path);
        Topic<string, Order> orders = host.Client().Topic<string, Order>("orders");
        await using (Producer producer = host.Client().CreateProducer())
        {
            await CompareAsync(
                "Produce",
                () => ProduceAsync(producer, orders.Name, ByHand),
                () => ProduceAsync(producer, orders.Name, orders.Serialize)
            );
        }
        var options = new ConsumerOptions { Partitions = [new(orders.Name, 0)], OffsetReset = OffsetReset.Earliest };
        await CompareAsync(
            "Consume",
            () =>
                ConsumeAsync(
                    host.Client().CreateConsumer(options),
                    consumer => consumer.ReadAsync(),
                    record => (record.KeyText, JsonSerializer.Deserialize<Order>(record.Value!.Value.Span, JsonSerializerOptions.Web))
                ),
            () =>
                ConsumeAsync(
                    host.Client().CreateConsumer(options),
                    consumer => consumer.ReadAsync(orders),
                    record => (record.Key, record.Value)
                )
        );
        await host.StopAsync();
    }

    private static OutgoingRecord ByHand(string key, Order order) =>
        OutgoingRecord.Of(Encoding.UTF8.GetBytes(key), JsonSerializer.SerializeToUtf8Bytes(order, JsonSerializerOptions.Web));

    private static async Task CompareAsync(string name, Func<Task> byHand, Func<Task> typed)
    {
        List<(double ByHand, double Typed)> rates = [];
        for (int round = 0; round < Rounds; round++)
        {
            rates.Add((await RateAsync(byHand), await RateAsync(typed)));
        }
        Console.WriteLine(
            $"{name}: {Median(each => each.ByHand):N0}/s by hand, {Median(each => each.Typed):N0}/s typed; "
                + $"median of the pairs {Median(each => each.Typed / each.ByHand):P0}"
        );

        double Median(Func<(double ByHand, double Typed), double> of) => rates.Select(of).Order().ElementAt(Rounds / 2);
    }

    private static async Task<double> RateAsync(Func<Task> run)
    {
        var watch = Stopwatch.StartNew();
        await run();
        return Count / watch.Elapsed.TotalSeconds;
    }

    private static async Task ProduceAsync(Producer producer, string topic, Func<string, Order, OutgoingRecord> serialize)
    {
        Delivery last = default;
        for (int i = 0; i < Count; i++)
        {
            last = await producer.SendAsync(topic, serialize("customer 7", Sample));
        }
        await last.WaitAsync();
    }

    private static async Task ConsumeAsync<T>(Consumer consumer, Func<Consumer, IAsyncEnumerable<T>> read, Func<T, (string?, Order?)> open)
    {
        await using (consumer)
        {
            int count = 0;
            await foreach (T record in read(consumer))
            {
                if (open(record) is (not null, not null) && ++count == Count)
                {
                    return;
                }
            }
        }
    }

    private sealed record Order(Guid Id, string Customer, int Quantity, decimal Price, DateTimeOffset At);
}
