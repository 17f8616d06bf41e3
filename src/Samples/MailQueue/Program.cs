using MailQueue;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using SampleHosting;
using StreamCoord.Client;
using StreamCoord.Shares;

const string Topic = "sample-mails";
const string Group = "sample-mailers";

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
if (!await builder.TryAddClientAsync())
{
    return 1;
}
if (args.Contains("--Copy"))
{
    builder.Services.AddSingleton(Console.Out).AddQueueWorker<SendMail, Mailer>(Group, Topic);
    await builder.Build().RunAsync();
    return 0;
}
using IHost host = builder.Build();
await host.StartAsync();
var client = host.Services.GetRequiredService<StreamCoordClient>();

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
    Topic<Guid, SendMail> mails = client.Topic<Guid, SendMail>(Topic);
    foreach (string address in new[] { "sales@example.com", "busy@example.com", "nowhere" })
    {
        await mails.ProduceAsync(Guid.NewGuid(), new SendMail(address));
    }
}
