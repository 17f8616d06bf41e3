using Accounts;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using SampleHosting;
using StreamCoord;
using StreamCoord.Client;
using StreamCoord.EventSourcing;
using StreamCoord.Records;

const string Topic = "sample-accounts";
string[] owners = ["ada", "bob"];

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
if (!await builder.TryAddClientAsync())
{
    return 1;
}
builder.UseOrleans(silo =>
{
    silo.UseLocalhostClustering(builder.Configuration.GetValue("SiloPort", 11115), gatewayPort: 0);
    silo.AddStreamCoordEventSourcing("accounts", options => options.AddEvent<Booked>().Topic = Topic);
});
using IHost host = builder.Build();
await host.StartAsync();
var client = host.Services.GetRequiredService<StreamCoordClient>();
Topic<string, Booked> bookings = client.Topic<string, Booked>(Topic);
await using (Producer producer = client.CreateProducer())
{
    foreach (string owner in owners)
    {
        IAccountGrain account = host.Services.GetRequiredService<IGrainFactory>().GetGrain<IAccountGrain>(owner);
        await account.TryBook(100);
        bool[] paid = await Task.WhenAll(
            Enumerable.Range(0, 20).Select(i => i % 2 == 0 ? account.TryBook(-10) : TryWithdrawAsync(producer, $"account/{owner}", 10))
        );
        Console.WriteLine($"{owner} deposited 100 euros. Of 20 competing withdrawals of 10 euros, {paid.Count(done => done)} succeeded.");
    }
}
await ProjectAsync();
await host.StopAsync();
return 0;

// A writer without a grain: reads the history, decides, and writes only if nothing has changed.
async Task<bool> TryWithdrawAsync(Producer producer, string key, int amount)
{
    OutgoingRecord withdrawal = bookings.Serialize(key, new Booked(-amount)) with
    {
        Headers = new RecordHeader[] { new(EventHeaders.Type, "Booked"u8.ToArray()) },
    };
    while (true)
    {
        List<TypedRecord<string, Booked>> history = await bookings.ReadKeyAsync(key).ToListAsync();
        if (history.Sum(booking => booking.Value!.Amount) < amount)
        {
            return false;
        }
        try
        {
            await producer.ProduceAsync(Topic, withdrawal, history[^1].Record);
            return true;
        }
        catch (AppendConflictException)
        {
            // Another writer was faster. Decide again.
        }
    }
}

// A projection: an ordinary consumer folds all accounts' events into a report.
async Task ProjectAsync()
{
    Offset end = (await client.Topics.DescribeAsync(new TopicPartition(Topic, 0))).LogEndOffset;
    SortedDictionary<string, (int Balance, int Lowest)> report = [];
    await using Consumer consumer = client.CreateConsumer(new() { Partitions = [new(Topic, 0)], OffsetReset = OffsetReset.Earliest });
    await foreach (TypedRecord<string, Booked> booking in consumer.ReadAsync(bookings))
    {
        (int balance, int lowest) = report.GetValueOrDefault(booking.Key!);
        balance += booking.Value!.Amount;
        report[booking.Key!] = (balance, Math.Min(balance, lowest));
        if (booking.Record.Offset + 1 >= end)
        {
            break;
        }
    }
    foreach ((string key, (int balance, int lowest)) in report)
    {
        Console.WriteLine($"The projection has {balance} euros for {key}, and never had less than {lowest}.");
    }
}
