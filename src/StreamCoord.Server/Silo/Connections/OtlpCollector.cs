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
    private const int ResponseBytesMax = 64 * 1024;

    private readonly Lazy<Connection> _connection = new(() => new Connection(settings));

    public string Address => settings.Endpoint.Authority;

    public async Task<byte[]> ExportAsync(ReadOnlyMemory<byte> request)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(settings.TimeoutMs), time);
        try
        {
            return await (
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
                timeout.IsCancellationRequested ? $"It has not responded within {settings.TimeoutMs} ms." : $"{cause.TrimEnd('.')}.",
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
            (_http.Timeout, _http.MaxResponseContentBufferSize) = (Timeout.InfiniteTimeSpan, ResponseBytesMax);
            _channel = settings.UsesHttp
                ? null
                : GrpcChannel.ForAddress(
                    settings.Endpoint,
                    new GrpcChannelOptions { HttpClient = _http, MaxReceiveMessageSize = ResponseBytesMax }
                );
            foreach ((string name, string value) in settings.Headers)
            {
                _http.DefaultRequestHeaders.TryAddWithoutValidation(name, value);
            }
        }

        public async Task<byte[]> CallAsync(ReadOnlyMemory<byte> request, CancellationToken limit)
        {
            using AsyncUnaryCall<byte[]> call = _channel!
                .CreateCallInvoker()
                .AsyncUnaryCall(Export, null, new CallOptions(cancellationToken: limit), request.ToArray());
            return await call;
        }

        public async Task<byte[]> PostAsync(ReadOnlyMemory<byte> request, CancellationToken limit)
        {
            using var message = new HttpRequestMessage(HttpMethod.Post, _settings.Endpoint)
            {
                Content = new ReadOnlyMemoryContent(request) { Headers = { ContentType = new("application/x-protobuf") } },
            };
            using HttpResponseMessage response = await _http.SendAsync(message, limit);
            return response.IsSuccessStatusCode
                ? await response.Content.ReadAsByteArrayAsync(limit)
                : throw new IOException($"It responds with status {(int)response.StatusCode}.");
        }

        public void Dispose()
        {
            _channel?.Dispose();
            _http.Dispose();
        }
    }
}
