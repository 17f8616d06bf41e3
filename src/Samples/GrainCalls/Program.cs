using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Client;
using StreamCoord.Grains;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Error);
builder.UseOrleansClient(client => client.UseStreamCoord(builder.Configuration["Gateway"] ?? "127.0.0.1:30000"));
using IHost host = builder.Build();
await host.StartAsync();
IClusterClient grains = host.Services.GetRequiredService<IClusterClient>();

// The cashier continues where it stopped in the last run.
ITopic orders = grains.GetGrain<ITopic>("grain-orders");
await orders.Create(partitionCount: 1);
await orders.ProduceAll([new("ada", "2 apples"), new("bob", "5 pears")]);
IPartition partition = grains.GetPartition("grain-orders", 0);
RecordPage page = await partition.Consume(await partition.GetCommitted("cashier") ?? 0);
foreach (StoredRecord order in page.Records)
{
    Console.WriteLine($"{order.KeyText} has ordered {order.ValueText}.");
}
await partition.Commit("cashier", page.Next);

IZNode color = grains.GetGrain<IZNode>("/samples/grains/color");
var changes = new Changes();
IZNodeWatcher watcher = grains.CreateObjectReference<IZNodeWatcher>(changes);
await color.Watch(watcher);
await color.Create("blue");
await color.Set("green", (await color.Get()).Version);
await color.Delete();
for (int i = 0; i < 3; i++)
{
    ZNodeEvent change = await changes.Queue.Reader.ReadAsync();
    Console.WriteLine($"{change.Kind}: {change.Path}");
}
await color.Unwatch(watcher);
await host.StopAsync();

/// <summary>Queues what the watch reports.</summary>
internal sealed class Changes : IZNodeWatcher
{
    public Channel<ZNodeEvent> Queue { get; } = Channel.CreateUnbounded<ZNodeEvent>();

    public Task OnChange(ZNodeEvent change) => Queue.Writer.WriteAsync(change).AsTask();
}
