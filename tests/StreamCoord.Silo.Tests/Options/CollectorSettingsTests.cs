using Microsoft.Extensions.Configuration;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Tests.Options;

[RunsIn(TestTier.Fast)]
public sealed class CollectorSettingsTests
{
    [Fact]
    public void TheSettingsOfASignal_TakePrecedence_AndItsEndpointGetsNoPath()
    {
        IConfiguration settings = Of(
            "ENDPOINT=http://all.example/otlp/",
            "PROTOCOL=http/protobuf",
            "HEADERS=a=1",
            "METRICS_ENDPOINT=http://metrics.example/in",
            "METRICS_HEADERS=b=2",
            "METRICS_TIMEOUT=500",
            "METRICS_COMPRESSION=gzip"
        );

        Assert.Equal(
            new(new Uri("http://metrics.example/in"), UsesHttp: true, "b=2", 500, UsesGzip: true),
            CollectorSettings.Read(settings, CollectorSettings.Metrics)
        );
        Assert.Equal(
            new(new Uri("http://all.example/otlp/v1/traces"), UsesHttp: true, "a=1", 10_000, UsesGzip: false),
            CollectorSettings.Read(settings, CollectorSettings.Traces)
        );
    }

    [Fact]
    public void ACollectorOfMetrics_GetsNoTraces() =>
        Assert.Null(CollectorSettings.Read(Of("METRICS_ENDPOINT=http://metrics.example"), CollectorSettings.Traces));

    [Fact]
    public void AnAddressThatIsNoUrl_IsRefusedByItsKey() =>
        Assert.StartsWith(
            "OTEL_EXPORTER_OTLP_METRICS_ENDPOINT is 'collector:4317'",
            Assert
                .Throws<StartRefusedException>(() =>
                    CollectorSettings.Read(Of("METRICS_ENDPOINT=collector:4317"), CollectorSettings.Metrics)
                )
                .Message,
            StringComparison.Ordinal
        );

    private static IConfiguration Of(params string[] settings) =>
        new ConfigurationBuilder().AddCommandLine([.. settings.Select(setting => $"OTEL_EXPORTER_OTLP_{setting}")]).Build();
}
