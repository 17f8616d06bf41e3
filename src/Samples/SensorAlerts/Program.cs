using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using SampleHosting;
using SensorAlerts;
using StreamCoord.Client;
using StreamCoord.Processing;

HostApplicationBuilder builder = Host.CreateApplicationBuilder(args);
SensorOptions options = builder.Configuration.Get<SensorOptions>() ?? new SensorOptions();
if (!await builder.TryAddClientAsync())
{
    return 1;
}
builder.UseOrleans(silo => silo.UseLocalhostClustering(options.SiloPort, gatewayPort: 0));
builder.AddTopics(partitions: 2, Alerts.Sensors, Alerts.Readings, Alerts.Topic);
builder.Services.AddStreamCoordProcessing("sensor-alerts", Alerts.Describe());
builder.Services.AddSingleton<AlertPrinter>().AddConsumer<Alert, AlertPrinter>("sensor-alerts-printer", Alerts.Topic);
if (options.Simulate)
{
    builder.Services.AddHostedService<SimulatedSensors>();
}
await builder.Build().RunAsync();
return 0;
