using Microsoft.Extensions.Hosting;
using StreamCoord.Client;

namespace SensorAlerts;

/// <summary>Simulates three sensors that report a randomly drifting temperature twice a second.</summary>
internal sealed class SimulatedSensors(StreamCoordClient client, TimeProvider time) : BackgroundService
{
    private static readonly Dictionary<string, Sensor> Sensors = new()
    {
        ["boiler"] = new Sensor("cellar", 80),
        ["oven"] = new Sensor("kitchen", 220),
        ["server"] = new Sensor("attic", 35),
    };

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Topic<string, Sensor> sensors = client.Topic<string, Sensor>(Alerts.Sensors);
        Topic<string, Reading> readings = client.Topic<string, Reading>(Alerts.Readings);
        foreach ((string name, Sensor sensor) in Sensors)
        {
            await sensors.ProduceAsync(name, sensor, stoppingToken);
        }
        var random = new Random(Seed: 1);
        Dictionary<string, double> celsius = Sensors.ToDictionary(sensor => sensor.Key, sensor => sensor.Value.LimitCelsius + 1);
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(500), time);
        while (await pace.WaitForNextTickAsync(stoppingToken))
        {
            foreach (string name in Sensors.Keys)
            {
                // It stays near its limit, so alerts come and go.
                celsius[name] += random.NextDouble() - 0.5 + (Sensors[name].LimitCelsius - 1 - celsius[name]) / 50;
                await readings.ProduceAsync(name, new Reading(celsius[name]), stoppingToken);
            }
        }
    }
}
