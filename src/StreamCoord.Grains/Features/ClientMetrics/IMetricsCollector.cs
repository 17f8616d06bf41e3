namespace StreamCoord.Grains.ClientMetrics;

/// <summary>An OpenTelemetry collector. The host registers one if it is configured. Thread-safe.</summary>
internal interface IMetricsCollector
{
    /// <summary>Its host and port, for messages.</summary>
    string Address { get; }

    /// <summary>Sends an encoded ExportMetricsServiceRequest, once and within a time limit. Returns the encoded response.</summary>
    /// <exception cref="IOException">The collector has not accepted it.</exception>
    Task<byte[]> ExportAsync(ReadOnlyMemory<byte> request);
}
