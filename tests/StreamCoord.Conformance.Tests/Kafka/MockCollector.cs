using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace StreamCoord.Conformance.Tests.Kafka;

/// <summary>An OpenTelemetry collector on loopback that keeps the metrics sent with its API key. Thread-safe.</summary>
internal sealed class MockCollector : IAsyncDisposable
{
    private const string GrpcPath = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";

    private readonly ConcurrentQueue<string> _requests = [];
    private readonly WebApplication _web;
    private readonly string _protocol;
    private volatile bool _refuses;
    private volatile bool _rejectsPoints;

    private MockCollector(string protocol)
    {
        _protocol = protocol;
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel =>
                kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = IsGrpc ? HttpProtocols.Http2 : HttpProtocols.Http1)
            );
        _web = builder.Build();
        _web.Run(ServeAsync);
    }

    /// <summary>OpenTelemetry's settings for this collector.</summary>
    public Dictionary<string, string?> Settings =>
        new()
        {
            ["OTEL_EXPORTER_OTLP_ENDPOINT"] = _web.Urls.Single(),
            ["OTEL_EXPORTER_OTLP_PROTOCOL"] = _protocol,
            ["OTEL_METRIC_EXPORT_INTERVAL"] = "500",
            ["OTEL_EXPORTER_OTLP_HEADERS"] = "api-key=open%20sesame",
        };

    /// <summary>The same settings, for metrics only.</summary>
    public Dictionary<string, string?> MetricsSettings =>
        new(Settings.ToDictionary(each => each.Key.Replace("OTLP_", "OTLP_METRICS_", StringComparison.Ordinal), each => each.Value))
        {
            ["OTEL_EXPORTER_OTLP_METRICS_ENDPOINT"] = _web.Urls.Single() + (IsGrpc ? "" : "/v1/metrics"),
        };

    private bool IsGrpc => _protocol == "grpc";

    /// <param name="protocol">grpc or http/protobuf.</param>
    public static async Task<MockCollector> StartAsync(string protocol)
    {
        var collector = new MockCollector(protocol);
        await collector._web.StartAsync(TestContext.Current.CancellationToken);
        return collector;
    }

    public void Refuse(bool refuses) => _refuses = refuses;

    /// <summary>Makes it respond with a partial success.</summary>
    public void RejectPoints() => _rejectsPoints = true;

    /// <summary>Whether one request had a metric whose name contains the text, and all these short string attributes.</summary>
    public bool Has(string metric, params (string Key, string Value)[] attributes) =>
        _requests.Any(request =>
            attributes
                .Select(each =>
                    $"\n{(char)each.Key.Length}{each.Key}\u0012{(char)(each.Value.Length + 2)}\n{(char)each.Value.Length}{each.Value}"
                )
                .Append(metric)
                .All(part => request.Contains(part, StringComparison.Ordinal))
        );

    public ValueTask DisposeAsync() => _web.DisposeAsync();

    private async Task ServeAsync(HttpContext context)
    {
        using var body = new StreamReader(context.Request.Body, Encoding.Latin1, detectEncodingFromByteOrderMarks: false);
        string request = await body.ReadToEndAsync(context.RequestAborted);
        bool accepts = !_refuses && context.Request.Headers["api-key"] == "open sesame";
        if (accepts && context.Request.Path == (IsGrpc ? GrpcPath : "/v1/metrics"))
        {
            _requests.Enqueue(request);
        }
        byte[] response = _rejectsPoints ? [0x0a, 2, 0x08, 1] : [];
        if (!IsGrpc)
        {
            context.Response.StatusCode = accepts ? StatusCodes.Status200OK : StatusCodes.Status403Forbidden;
            await context.Response.Body.WriteAsync(response, context.RequestAborted);
            return;
        }
        context.Response.ContentType = "application/grpc";
        context.Response.AppendTrailer("grpc-status", accepts ? "0" : "7");
        // A message follows its flag and length.
        byte[] framed = accepts ? [0, 0, 0, 0, (byte)response.Length, .. response] : [];
        await context.Response.Body.WriteAsync(framed, context.RequestAborted);
    }
}
