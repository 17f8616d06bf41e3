using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using SampleHosting;
using StreamCoord.Client;

namespace SiloMonitor;

/// <summary>Scrapes a silo's Prometheus metrics every second and writes the rates to a topic.</summary>
internal sealed class MetricsCollector(StreamCoordClient client, IConfiguration configuration, TimeProvider time) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        Uri silo = (configuration.Get<SampleOptions>() ?? new SampleOptions()).Http;
        using var http = new HttpClient { BaseAddress = silo };
        Topic<string, Measurement> measurements = client.Topic<string, Measurement>(Measurement.Topic);
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds(1), time);
        (Dictionary<string, double> before, long since) = (await ReadAsync(http, stoppingToken), time.GetTimestamp());
        while (await pace.WaitForNextTickAsync(stoppingToken))
        {
            Dictionary<string, double> now = await ReadAsync(http, stoppingToken);
            double seconds = time.GetElapsedTime(since).TotalSeconds;
            double flushes = Difference("streamcoord_log_flush_duration_seconds_count");
            var measurement = new Measurement(
                Difference("streamcoord_log_appended_records_total") / seconds,
                Difference("streamcoord_log_appended_bytes_total") / seconds,
                flushes == 0 ? 0 : 1_000 * Difference("streamcoord_log_flush_duration_seconds_sum") / flushes
            );
            await measurements.ProduceAsync(silo.Authority, measurement, stoppingToken);
            (before, since) = (now, time.GetTimestamp());

            double Difference(string metric) => now.GetValueOrDefault(metric) - before.GetValueOrDefault(metric);
        }
    }

    // A line is a name, labels in braces, and a number.
    private static async Task<Dictionary<string, double>> ReadAsync(HttpClient http, CancellationToken stop)
    {
        string text = await http.GetStringAsync(new Uri("/metrics", UriKind.Relative), stop);
        return text.Split('\n')
            .Where(line =>
                line.StartsWith("streamcoord_log_", StringComparison.Ordinal) && !line.Contains("_bucket{", StringComparison.Ordinal)
            )
            .GroupBy(
                line => line[..line.IndexOfAny(['{', ' '])],
                line => double.Parse(line[(line.LastIndexOf(' ') + 1)..], CultureInfo.InvariantCulture)
            )
            .ToDictionary(metric => metric.Key, metric => metric.Sum());
    }
}
