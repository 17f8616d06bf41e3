using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using SampleHosting;
using SiloMonitor;
using StreamCoord.Client;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
if (!await builder.TryAddClientAsync())
{
    return 1;
}
builder.AddTopics(partitions: 1, Measurement.Topic);
builder.Services.AddHostedService<ClusterEvents>();
builder.Services.AddHostedService<MetricsCollector>();
builder.Services.AddConsumer<Measurement, MetricsPrinter>($"sample-monitor-{Guid.NewGuid():N}", Measurement.Topic, options =>
    options.OffsetReset = OffsetReset.Latest
);
await builder.Build().RunAsync();
return 0;
