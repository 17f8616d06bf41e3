using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;
using StreamCoord.Grains.Replicas;

namespace StreamCoord.Silo.Connections;

/// <summary>Fails the pending calls to a silo when a connection to it closes, or its disk stalls.</summary>
/// <remarks>
/// Their requests or responses may have been lost with the connection. Orleans fails them only if it declares that silo dead, and
/// otherwise lets them time out after 30 s. That is longer than a session lasts, so a short cut of the network would remove a broker from
/// the metadata. Orleans has no public member for this; with a version that lacks the internal ones, the calls time out.
/// <para>A response can take any of the connections, including one that the caller has given up earlier. The caller would not notice that
/// loss. So when one connection breaks, this silo closes its others to that peer too.</para>
/// </remarks>
internal static class LostCalls
{
    private static readonly Type? RuntimeClient = typeof(IClusterClient).Assembly.GetType("Orleans.Runtime.IRuntimeClient");
    private static readonly MethodInfo? FailCallsTo = RuntimeClient?.GetMethod("BreakOutstandingMessagesToSilo", [typeof(SiloAddress)]);
    private static readonly Type? Connection = typeof(IClusterClient).Assembly.GetType("Orleans.Runtime.Messaging.Connection");

    /// <summary>A younger connection closes no others. Otherwise two silos could keep closing each other's replacements.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(1);

    /// <summary>Watches the connections between silos, in both directions.</summary>
    public static void FailLostCalls(this ISiloBuilder silo)
    {
        silo.AddStartupTask(
            (services, _) =>
            {
                services.GetRequiredService<WorkingNodes>().Stalled += stalled => FailCalls(services, stalled);
                return Task.CompletedTask;
            }
        );
        // The open connections, with the timestamps at which they opened.
        ConcurrentDictionary<ConnectionContext, long> open = new();
        silo.Configure<SiloConnectionOptions>(connections =>
        {
            connections.ConfigureSiloInboundConnection(builder => Watch(builder, open));
            connections.ConfigureSiloOutboundConnection(builder => Watch(builder, open));
        });
    }

    private static void FailCalls(IServiceProvider services, SiloAddress peer) =>
        FailCallsTo?.Invoke(services.GetRequiredService(RuntimeClient!), [peer]);

    private static void Watch(IConnectionBuilder builder, ConcurrentDictionary<ConnectionContext, long> open) =>
        builder.Use(next =>
            async context =>
            {
                open[context] = TimeProvider.System.GetTimestamp();
                try
                {
                    await next(context);
                }
                finally
                {
                    bool closesOthers =
                        open.TryRemove(context, out long openedAt) && TimeProvider.System.GetElapsedTime(openedAt) > SettleTime;
                    if (FindPeer(context) is { } peer)
                    {
                        if (closesOthers)
                        {
                            CloseAll(open, peer);
                        }
                        FailCalls(builder.ApplicationServices, peer);
                    }
                }
            }
        );

    private static void CloseAll(ConcurrentDictionary<ConnectionContext, long> open, SiloAddress peer)
    {
        foreach (ConnectionContext other in open.Keys)
        {
            if (peer.Equals(FindPeer(other)) && open.TryRemove(other, out _))
            {
                other.Abort(new ConnectionAbortedException("Another connection to the same silo has broken."));
            }
        }
    }

    // Null if the other side has not introduced itself as a silo.
    private static SiloAddress? FindPeer(ConnectionContext context) =>
        Connection is not null && context.Features[Connection] is { } connection
            ? connection.GetType().GetProperty("RemoteSiloAddress")?.GetValue(connection) as SiloAddress
            : null;
}
