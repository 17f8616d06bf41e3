using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Memory;

namespace StreamCoord.Gateway.Kafka.Dispatch;

/// <summary>The header and connection state of a request. Immutable.</summary>
/// <param name="ApiKey">The API.</param>
/// <param name="Version">The API version.</param>
/// <param name="CorrelationId">The id that matches the response to the request.</param>
/// <param name="ClientId">The client id, or null.</param>
/// <param name="Client">The client's identity and permissions.</param>
/// <param name="Throttle">The request's quota usage.</param>
/// <param name="Answers">The connection's memory budget for large responses.</param>
/// <param name="Stopping">
/// Canceled when the connection closes or the silo stops. Waiting requests then respond with the data they have.
/// </param>
internal sealed record KafkaRequestContext(
    short ApiKey,
    short Version,
    int CorrelationId,
    string? ClientId,
    ClientSession Client,
    RequestThrottle Throttle,
    ByteBudget Answers,
    CancellationToken Stopping
)
{
    /// <summary>The client's address.</summary>
    public string ClientHost => Client.Host;

    /// <summary>The client's permissions.</summary>
    public IAccess Access => Client.Access;

    /// <summary>Whether the connection can send <see cref="Partitions.FileRecords"/>.</summary>
    public bool SendsFiles { get; init; }
}
