using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using StreamCoord.Grains.ClientMetrics;
using StreamCoord.Silo.Connections;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <summary>Metrics and traces of the silo.</summary>
internal static class Telemetry
{
    private const string QueuesMeter = "StreamCoord.Queues";
    private const string RequestsMeter = "Microsoft.AspNetCore.Hosting";

    /// <summary>
    /// The cardinality limit per instrument. Memory is allocated at the first measurement; with OpenTelemetry's default of 2,000 all
    /// instruments would take 30 MB.
    /// </summary>
    private const int LabelCombinationsMax = 100;

    private static readonly string[] Meters =
    [
        "StreamCoord.*",
        FamiliarMetrics.MeterName,
        "Microsoft.Orleans",
        "System.Runtime",
        RequestsMeter,
        "Microsoft.AspNetCore.Server.Kestrel",
    ];

    private static readonly string[] Sources =
    [
        "StreamCoord.*",
        "Microsoft.Orleans.Application",
        "Microsoft.Orleans.Lifecycle",
        "Microsoft.Orleans.Storage",
    ];

    /// <summary>
    /// Collects metrics for <c>GET /metrics</c>. If <c>OTEL_EXPORTER_OTLP_ENDPOINT</c> is set, also exports metrics, traces and the
    /// metrics of Kafka clients to that collector. Otherwise tracing is off.
    /// </summary>
    /// <exception cref="StartRefusedException">The collector address is not a URL.</exception>
    public static void AddTelemetry(this WebApplicationBuilder builder, IConfiguration configuration, ClusterIdentity identity)
    {
        builder.Services.AddSingleton<FamiliarMetrics>();
        OpenTelemetryBuilder telemetry = builder
            .Services.AddOpenTelemetry()
            .ConfigureResource(resource => resource.AddService("streamcoord", serviceInstanceId: identity.NodeId.ToString()))
            .WithMetrics(metrics => metrics.AddMeter(Meters).AddView(Bound).AddView(FamiliarMetrics.Rename).AddPrometheusExporter());
        if (CollectorSettings.Read(configuration) is { } collector)
        {
            // The exporter reads its settings from the application's configuration, which is otherwise empty.
            builder.Configuration.AddInMemoryCollection(
                configuration.AsEnumerable().Where(setting => setting.Key.StartsWith("OTEL_", StringComparison.OrdinalIgnoreCase))
            );
            SendToCollector(telemetry);
            builder.Services.ForwardClientMetrics(collector);
        }
    }

    /// <summary>Sends the metrics that Kafka clients push to a collector.</summary>
    public static void ForwardClientMetrics(this IServiceCollection services, CollectorSettings collector) =>
        services.AddSingleton(collector).AddSingleton<IMetricsCollector, OtlpCollector>();

    // HTTP request metrics are exempt, because they are labelled by path, method and status.
    private static MetricStreamConfiguration? Bound(Instrument instrument) =>
        instrument.Meter.Name is RequestsMeter or QueuesMeter
            ? null
            : new MetricStreamConfiguration { CardinalityLimit = LabelCombinationsMax };

    /// <summary>A separate method, so that the exporter's assemblies are loaded only when needed.</summary>
    private static void SendToCollector(OpenTelemetryBuilder telemetry)
    {
        telemetry
            .WithMetrics(metrics => metrics.AddOtlpExporter())
            .WithTracing(traces => traces.AddSource(Sources).AddAspNetCoreInstrumentation().AddOtlpExporter());
    }
}
