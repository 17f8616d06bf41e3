using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using StreamCoord.Gateway.ZooKeeper.Commands;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>The Kestrel connection handler of the ZooKeeper listener.</summary>
internal sealed class ZooKeeperConnectionHandler(
    ZooKeeperServices services,
    ServerStatistics statistics,
    ILogger<ZooKeeperConnection> logger
) : ConnectionHandler
{
    // The shared readiness check. Not synchronized. Cleared after a failure, so that the next connection retries.
    private Task? _ready;

    /// <inheritdoc/>
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        CancellationToken draining = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested
            ?? CancellationToken.None;
        // A silo that is not serving refuses sessions, but responds to four-letter words.
        Task ready = Task.CompletedTask;
        if (services.Coordination.IsServing)
        {
            // A race at startup may run the check twice, which is harmless.
            ready = _ready ??= services.Coordination.ReadyAsync(CancellationToken.None);
        }
        // ConnectionClosed cannot end this wait: it also signals a half-close, after which the client still expects its response.
        await ready
            .WaitAsync(TimeSpan.FromMilliseconds(services.Options.ConnectMs), services.Time, draining)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!ready.IsCompletedSuccessfully)
        {
            _ready = ready.IsCompleted ? null : ready;
            return;
        }
        ITlsConnectionFeature? tls = connection.Features.Get<ITlsConnectionFeature>();
        var client = new ClientAddress(connection.RemoteEndPoint, tls?.ClientCertificate) { IsEncrypted = tls is not null };
        using var served = new ZooKeeperConnection(connection.Transport, client, services, logger);
        await served.RunAsync(draining);
        statistics.Ended(served.Statistics);
        if (served.IsCut)
        {
            connection.Abort();
        }
    }
}
