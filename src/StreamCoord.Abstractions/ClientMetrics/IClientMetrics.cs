namespace StreamCoord.ClientMetrics;

/// <summary>
/// Receives the metrics of Kafka clients (KIP-714), and forwards them to the OpenTelemetry collector. A client can use any silo for each
/// request. One per silo; thread-safe.
/// </summary>
internal interface IClientMetrics
{
    /// <summary>Returns what a client is to push. The result is null if the client has asked before its interval is over.</summary>
    Task<PushOrder?> SubscribeAsync(ClientInstance client);

    /// <summary>Accepts or refuses a push. It neither waits for the collector, nor keeps the payload's memory.</summary>
    Task<ErrorCode> PushAsync(ClientInstance client, MetricsPush push);

    /// <summary>Lists the recent clients that have a subscription. Throws if a live silo does not respond.</summary>
    Task<IReadOnlyList<ClientReport>> ListAsync();
}
