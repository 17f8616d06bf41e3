namespace StreamCoord.Silo.Options;

/// <summary>The OpenTelemetry collector, as OpenTelemetry's own settings name it. Immutable.</summary>
/// <param name="Endpoint">Its base address.</param>
/// <param name="UsesHttp">Whether the protocol is http/protobuf instead of gRPC.</param>
/// <param name="Headers">What each request carries, such as an API key.</param>
internal sealed record CollectorSettings(Uri Endpoint, bool UsesHttp, IReadOnlyList<(string Name, string Value)> Headers)
{
    private const string EndpointKey = "OTEL_EXPORTER_OTLP_ENDPOINT";
    private const string ProtocolKey = "OTEL_EXPORTER_OTLP_PROTOCOL";
    private const string HeadersKey = "OTEL_EXPORTER_OTLP_HEADERS";

    /// <summary>Returns null if no collector is configured.</summary>
    /// <exception cref="StartRefusedException">The address is not a URL.</exception>
    public static CollectorSettings? Read(IConfiguration configuration) =>
        TryRead(configuration)
        ?? (
            configuration[EndpointKey] is { Length: > 0 } text
                ? throw new StartRefusedException(
                    $"{EndpointKey} is '{text}': expected the URL of a collector, such as http://localhost:4317."
                )
                : null
        );

    /// <summary>Also returns null if the address is not a URL.</summary>
    public static CollectorSettings? TryRead(IConfiguration configuration) =>
        Uri.TryCreate(configuration[EndpointKey], UriKind.Absolute, out Uri? endpoint) && endpoint.Scheme is "http" or "https"
            ? new CollectorSettings(
                endpoint,
                configuration[ProtocolKey]?.Trim() == "http/protobuf",
                [
                    .. from header in (configuration[HeadersKey] ?? "").Split(',')
                    let parts = header.Split('=', 2, StringSplitOptions.TrimEntries)
                    where parts is [not "", _]
                    select (parts[0], Uri.UnescapeDataString(parts[1])),
                ]
            )
            : null;
}
