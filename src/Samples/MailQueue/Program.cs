using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using SampleHosting;
using StreamCoord.Client;
using StreamCoord.Shares;

const string Topic = "sample-mails";
const string Group = "sample-mailers";

using IHost? host = await SampleHost.TryStartAsync(args);
if (host is null)
{
    return 1;
}
var client = host.Services.GetRequiredService<StreamCoordClient>();
if (args.Contains("--Copy"))
{
    await WorkAsync(crashes: args[^1] == "one");
    return 0;
}

await PrepareAsync();
await using SampleCopy one = SampleCopy.Start("one", args);
Console.WriteLine($"'one' {await one.AwaitLineAsync("crashes")}");
await using SampleCopy two = SampleCopy.Start("two", args);
for (int answers = 0; answers < 4; answers++)
{
    Console.WriteLine($"'two' {await two.AwaitLineAsync("has")}");
}
Console.WriteLine($"Unfinished: {(await client.Queue(Topic).DescribeAsync(Group)).Sum(partition => partition.Depth)}.");
return 0;

async Task PrepareAsync()
{
    await client
        .Queue(Topic)
        .CreateAsync(
            Group,
            new() { Partitions = 1, Configs = { [ShareConfigs.LockDurationMs] = "15000", [ShareConfigs.BackoffMode] = "off" } }
        );
    await using Producer producer = client.CreateProducer();
    foreach (string address in new[] { "sales@example.com", "busy@example.com", "nowhere" })
    {
        await producer.ProduceAsync(Topic, OutgoingRecord.Of(null, address));
    }
}

async Task WorkAsync(bool crashes)
{
    await foreach (QueueJob job in client.Queue(Topic).ConsumeAsync(Group))
    {
        if (crashes)
        {
            Console.WriteLine($"crashes while it holds {job.Record.ValueText}");
            Process.GetCurrentProcess().Kill();
        }
        (string outcome, Task<bool> answer) = (job.Record.ValueText, job.DeliveryCount) switch
        {
            ("nowhere", _) => ("rejected", job.RejectAsync("This is not an address.")),
            ("busy@example.com", 1) => ("postponed", job.RetryAsync(TimeSpan.FromSeconds(2))),
            _ => ("sent", job.CompleteAsync()),
        };
        Console.WriteLine($"has {(await answer ? outcome : "lost")} {job.Record.ValueText} on delivery {job.DeliveryCount}");
    }
}
