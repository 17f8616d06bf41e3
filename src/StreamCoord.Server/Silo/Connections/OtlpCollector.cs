using Grpc.Core;
using Grpc.Net.Client;
using OpenTelemetry.Exporter;
using StreamCoord.Grains.ClientMetrics;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Sends encoded metrics to a collector, which OpenTelemetry's exporter cannot do. Loads its libraries and connects only for the first
/// request. Thread-safe.
/// </summary>
internal sealed class OtlpCollector(CollectorSettings settings, TimeProvider time) : IMetricsCollector, IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly Lazy<Connection> _connection = new(() => new Connection(settings));

    public string Address => settings.Endpoint.Authority;

    public async Task ExportAsync(ReadOnlyMemory<byte> request)
    {
        using var timeout = new CancellationTokenSource(Timeout, time);
        try
        {
            await (
                settings.UsesHttp
                    ? _connection.Value.PostAsync(request, timeout.Token)
                    : _connection.Value.CallAsync(request, timeout.Token)
            );
        }
        catch (Exception failure) when (failure is not IOException)
        {
            // Settings that the libraries refuse, such as the name of a header, must also reach the operator.
            string cause = failure is RpcException { Status: var status }
                ? status.DebugException?.Message ?? $"It responds with {status.StatusCode}: {status.Detail}"
                : failure.Message;
            throw new IOException(
                timeout.IsCancellationRequested ? $"It has not responded within {Timeout.TotalSeconds} s." : $"{cause.TrimEnd('.')}.",
                failure
            );
        }
    }

    public void Dispose()
    {
        if (_connection.IsValueCreated)
        {
            _connection.Value.Dispose();
        }
    }

    private sealed class Connection : IDisposable
    {
        private static readonly Marshaller<byte[]> Bytes = new(bytes => bytes, bytes => bytes);
        private static readonly Method<byte[], byte[]> Export = new(
            MethodType.Unary,
            "opentelemetry.proto.collector.metrics.v1.MetricsService",
            "Export",
            Bytes,
            Bytes
        );

        private readonly CollectorSettings _settings;

        // The exporter's own client, which has the certificates that OpenTelemetry's variables name.
        private readonly HttpClient _http = new OtlpExporterOptions().HttpClientFactory();
        private readonly GrpcChannel? _channel;

        public Connection(CollectorSettings settings)
        {
            _settings = settings;
            _channel = settings.UsesHttp ? null : GrpcChannel.ForAddress(settings.Endpoint, new GrpcChannelOptions { HttpClient = _http });
            foreach ((string name, string value) in settings.Headers)
            {
                _http.DefaultRequestHeaders.TryAddWithoutValidation(name, value);
            }
        }

        public async Task CallAsync(ReadOnlyMemory<byte> request, CancellationToken limit)
        {
            using AsyncUnaryCall<byte[]> call = _channel!
                .CreateCallInvoker()
                .AsyncUnaryCall(Export, null, new CallOptions(cancellationToken: limit), request.ToArray());
            await call;
        }

        public async Task PostAsync(ReadOnlyMemory<byte> request, CancellationToken limit)
        {
            using var message = new HttpRequestMessage(HttpMethod.Post, $"{_settings.Endpoint.AbsoluteUri.TrimEnd('/')}/v1/metrics")
            {
                Content = new ReadOnlyMemoryContent(request) { Headers = { ContentType = new("application/x-protobuf") } },
            };
            using HttpResponseMessage response = await _http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, limit);
            if (!response.IsSuccessStatusCode)
            {
                throw new IOException($"It responds with status {(int)response.StatusCode}.");
            }
        }

        public void Dispose()
        {
            _channel?.Dispose();
            _http.Dispose();
        }
    }
}
