using System.Diagnostics.Metrics;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using StreamCoord.Grains.ClientMetrics;
using StreamCoord.Grains.Figures;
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
    /// Collects metrics for <c>GET /metrics</c>. Also exports traces, and its own metrics and those of Kafka clients, if a collector is
    /// configured for that signal. Without one, tracing is off.
    /// </summary>
    /// <exception cref="StartRefusedException">The collector address is not a URL.</exception>
    public static void AddTelemetry(this WebApplicationBuilder builder, IConfiguration configuration, ClusterIdentity identity)
    {
        builder.Services.AddSingleton<FamiliarMetrics>();
        OpenTelemetryBuilder telemetry = builder
            .Services.AddOpenTelemetry()
            .ConfigureResource(resource => Name(resource, identity))
            .WithMetrics(metrics => metrics.AddMeter(Meters).AddView(Bound).AddView(FamiliarMetrics.Rename).AddPrometheusExporter());
        CollectorSettings? ofMetrics = CollectorSettings.Read(configuration, CollectorSettings.Metrics);
        CollectorSettings? ofTraces = CollectorSettings.Read(configuration, CollectorSettings.Traces);
        if ((ofMetrics ?? ofTraces) is not null)
        {
            // The exporter reads its other settings from the application's configuration, which is otherwise empty.
            builder.Configuration.AddInMemoryCollection(
                configuration.AsEnumerable().Where(setting => setting.Key.StartsWith("OTEL_", StringComparison.OrdinalIgnoreCase))
            );
            SendToCollectors(telemetry, ofMetrics, ofTraces);
        }
        if (ofMetrics is not null)
        {
            builder.Services.AddHostedService(_ => new UsageExport(builder.Configuration, identity, ofMetrics));
        }
    }

    /// <summary>Sends the metrics that Kafka clients push to a collector.</summary>
    public static void ForwardClientMetrics(this IServiceCollection services, CollectorSettings collector) =>
        services.AddSingleton(collector).AddSingleton<IMetricsCollector, OtlpCollector>();

    private static void Name(ResourceBuilder resource, ClusterIdentity identity) =>
        resource.AddService("streamcoord", serviceInstanceId: identity.NodeId.ToString());

    // HTTP request metrics are exempt, because they are labelled by path, method and status.
    private static MetricStreamConfiguration? Bound(Instrument instrument) =>
        instrument.Meter.Name switch
        {
            RequestsMeter or QueuesMeter => null,
            // The HTTP gateway's use of the client is counted as its requests.
            Client.ClientMetrics.MeterName => MetricStreamConfiguration.Drop,
            // MetricsEndpoint writes them for each caller, and a collector gets them from a provider of their own.
            UsageMetrics.MeterName => MetricStreamConfiguration.Drop,
            _ => new MetricStreamConfiguration { CardinalityLimit = LabelCombinationsMax },
        };

    /// <summary>A separate method, so that the exporter's assemblies are loaded only when needed.</summary>
    private static void SendToCollectors(OpenTelemetryBuilder telemetry, CollectorSettings? ofMetrics, CollectorSettings? ofTraces)
    {
        if (ofMetrics is not null)
        {
            telemetry.WithMetrics(metrics => metrics.AddOtlpExporter(options => Configure(options, ofMetrics)));
            telemetry.Services.ForwardClientMetrics(ofMetrics);
        }
        if (ofTraces is not null)
        {
            telemetry.WithTracing(traces =>
                traces.AddSource(Sources).AddAspNetCoreInstrumentation().AddOtlpExporter(options => Configure(options, ofTraces))
            );
        }
    }

    // AddOtlpExporter ignores the settings of single signals. UseOtlpExporter reads them, but sends all signals, by default to localhost.
    private static void Configure(OtlpExporterOptions options, CollectorSettings collector)
    {
        (options.Endpoint, options.Headers, options.TimeoutMilliseconds) = (collector.Endpoint, collector.HeaderList, collector.TimeoutMs);
        options.Protocol = collector.UsesHttp ? OtlpExportProtocol.HttpProtobuf : OtlpExportProtocol.Grpc;
        options.Compression = collector.UsesGzip ? OtlpExportCompression.GZip : OtlpExportCompression.None;
    }

    /// <summary>Sends the metrics by topic, group and user to a collector. The main provider would serve them to all.</summary>
    private sealed class UsageExport(IConfiguration settings, ClusterIdentity identity, CollectorSettings collector)
        : IHostedService,
            IDisposable
    {
        private MeterProvider? _provider;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            _provider = Sdk.CreateMeterProviderBuilder()
                .ConfigureServices(services => services.AddSingleton(settings))
                .ConfigureResource(resource => Name(resource, identity))
                .AddMeter(UsageMetrics.MeterName)
                .AddView(_ => new MetricStreamConfiguration { CardinalityLimit = UsageReport.RowsMax })
                .AddOtlpExporter(options => Configure(options, collector))
                .Build();
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public void Dispose() => _provider?.Dispose();
    }
}
