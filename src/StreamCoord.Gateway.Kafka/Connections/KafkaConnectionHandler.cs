using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.Logging;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Memory;
using StreamCoord.Partitions;
using StreamCoord.Sockets;

namespace StreamCoord.Gateway.Kafka.Connections;

/// <summary>The Kestrel connection handler for Kafka listeners.</summary>
internal sealed partial class KafkaConnectionHandler(
    ApiTable apis,
    KafkaSecurity security,
    KafkaGatewayOptions options,
    RequestMemory memory,
    TimeProvider time,
    ILogger<KafkaConnectionHandler> logger,
    ILocalPartitions? partitions = null
) : ConnectionHandler
{
    /// <summary>The listener of a host that has only one.</summary>
    private readonly KafkaEndpoint _only = new(options.Security.Name(), options.Security, "", 0);

    /// <inheritdoc/>
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        string clientHost = ConnectionGate.AddressOf(connection);
        KafkaEndpoint listener = connection.Features.Get<KafkaEndpoint>() ?? _only;
        Task ready = security.ReadyFor(listener);
        // Limited, because a client that gives up is not noticed before the first read.
        await ready
            .WaitAsync(TimeSpan.FromMilliseconds(options.AuthenticateMs), time, connection.ConnectionClosed)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ready.IsCompletedSuccessfully)
        {
            if (!connection.ConnectionClosed.IsCancellationRequested)
            {
                LogNotLoaded(logger, clientHost);
            }
            return;
        }
        if (security.Identify(connection.Features.Get<ITlsConnectionFeature>()?.ClientCertificate, listener.Security) is not { } principal)
        {
            LogNobody(logger, clientHost);
            return;
        }
        // The pipes would only add a copy.
        Stream? direct = connection.Features.Get<ISslStreamFeature>()?.SslStream
            ?? (Stream?)(connection.Transport as PolledConnection)?.Stream;
        using var served = new KafkaConnection(
            direct ?? connection.Transport.Input.AsStream(),
            direct ?? connection.Transport.Output.AsStream(),
            new ClientSession(clientHost, principal, listener, security) { Port = (connection.RemoteEndPoint as IPEndPoint)?.Port ?? 0 },
            apis,
            options,
            memory,
            time,
            logger
        )
        {
            HasPeerClosed = connection is PolledConnection polled ? polled.HasPeerClosed : null,
        };
        CancellationToken draining = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested
            ?? CancellationToken.None;
        // Responses are in order, so one request that hangs would hold up the client. Another silo can serve it.
        await using CancellationTokenRegistration stall = (partitions?.Stalled ?? default).Register(connection.Abort);
        await served.RunAsync(draining, connection.ConnectionClosed);
    }

    [LoggerMessage(
        5112,
        LogLevel.Warning,
        "The Kafka connection from {ClientHost} is closed: no rule in Kafka:PrincipalMappingRules matches its certificate."
    )]
    private static partial void LogNobody(ILogger logger, string clientHost);

    [LoggerMessage(
        5113,
        LogLevel.Warning,
        "The Kafka connection from {ClientHost} is closed: users and ACLs are not loaded. Check /health/ready for the cause."
    )]
    private static partial void LogNotLoaded(ILogger logger, string clientHost);
}
