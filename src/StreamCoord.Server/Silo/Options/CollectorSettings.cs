using System.Globalization;

namespace StreamCoord.Silo.Options;

/// <summary>The OpenTelemetry collector of one signal, as OpenTelemetry's own settings name it. Immutable.</summary>
/// <param name="Endpoint">Its address, which over HTTP includes the signal's path.</param>
/// <param name="UsesHttp">Whether the protocol is http/protobuf instead of gRPC.</param>
/// <param name="HeaderList">The <see cref="Headers"/> as they are configured.</param>
/// <param name="TimeoutMs">The limit of a request.</param>
/// <param name="UsesGzip">Whether the silo's own telemetry is compressed.</param>
internal sealed record CollectorSettings(Uri Endpoint, bool UsesHttp, string? HeaderList, int TimeoutMs, bool UsesGzip)
{
    public const string Metrics = "metrics";
    public const string Traces = "traces";

    private const string Prefix = "OTEL_EXPORTER_OTLP_";
    private const string EndpointName = "ENDPOINT";
    private const int TimeoutMsDefault = 10_000;

    /// <summary>What each request carries, such as an API key.</summary>
    public IEnumerable<(string Name, string Value)> Headers =>
        from header in (HeaderList ?? "").Split(',')
        let parts = header.Split('=', 2, StringSplitOptions.TrimEntries)
        where parts is [not "", _]
        select (parts[0], Uri.UnescapeDataString(parts[1]));

    /// <summary>Returns null if no collector is configured for the signal.</summary>
    /// <exception cref="StartRefusedException">The address is not a URL.</exception>
    public static CollectorSettings? Read(IConfiguration configuration, string signal) =>
        Find(configuration, signal, EndpointName) is { Value.Length: > 0 } address
            ? TryRead(configuration, signal)
                ?? throw new StartRefusedException(
                    $"{address.Key} is '{address.Value}': expected the URL of a collector, such as http://localhost:4317."
                )
            : null;

    /// <summary>Also returns null if the address is not a URL.</summary>
    public static CollectorSettings? TryRead(IConfiguration configuration, string signal)
    {
        IConfigurationSection address = Find(configuration, signal, EndpointName);
        if (!Uri.TryCreate(address.Value, UriKind.Absolute, out Uri? endpoint) || endpoint.Scheme is not ("http" or "https"))
        {
            return null;
        }
        bool usesHttp = ValueOf("PROTOCOL") == "http/protobuf";
        return new CollectorSettings(
            usesHttp && address.Key == Prefix + EndpointName ? WithPath(endpoint, $"/v1/{signal}") : endpoint,
            usesHttp,
            ValueOf("HEADERS"),
            int.TryParse(ValueOf("TIMEOUT"), CultureInfo.InvariantCulture, out int timeoutMs) && timeoutMs > 0
                ? timeoutMs
                : TimeoutMsDefault,
            "gzip".Equals(ValueOf("COMPRESSION"), StringComparison.OrdinalIgnoreCase)
        );

        string? ValueOf(string name) => Find(configuration, signal, name).Value?.Trim();
    }

    private static IConfigurationSection Find(IConfiguration configuration, string signal, string name) =>
        configuration.GetSection($"{Prefix}{signal.ToUpperInvariant()}_{name}") is { Value.Length: > 0 } own
            ? own
            : configuration.GetSection(Prefix + name);

    private static Uri WithPath(Uri endpoint, string path) =>
        endpoint.AbsoluteUri.TrimEnd('/') is var url && url.EndsWith(path, StringComparison.Ordinal) ? endpoint : new Uri(url + path);
}
