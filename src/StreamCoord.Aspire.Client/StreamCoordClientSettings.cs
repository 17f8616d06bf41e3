namespace StreamCoord.Aspire.Client;

/// <summary>The settings of the client integration, read from the <c>Aspire:StreamCoord</c> configuration section.</summary>
public sealed class StreamCoordClientSettings
{
    /// <summary>Whether to leave out the health check.</summary>
    public bool DisableHealthChecks { get; set; }

    /// <summary>Whether to leave out the metrics of the client's requests and connections.</summary>
    public bool DisableMetrics { get; set; }

    /// <summary>Whether to leave out the spans of sent and processed records.</summary>
    public bool DisableTracing { get; set; }
}
