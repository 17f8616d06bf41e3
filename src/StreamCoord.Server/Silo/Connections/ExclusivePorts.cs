using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Makes Orleans listen with Kestrel's sockets. Orleans' own sockets let another process of the same user, such as an Orleans app on the
/// default ports, bind the same port and receive a random share of the connections.
/// </summary>
internal static class ExclusivePorts
{
    /// <summary>Replaces the silo and gateway listeners. Call it after Orleans has registered its own.</summary>
    public static void UseExclusivePorts(this ISiloBuilder silo)
    {
        foreach (
            ServiceDescriptor listener in silo
                .Services.Where(service => service.IsKeyedService && service.ServiceType == typeof(IConnectionListenerFactory))
                .ToArray()
        )
        {
            silo.Services.AddKeyedSingleton<IConnectionListenerFactory>(listener.ServiceKey, (services, _) =>
                new SocketTransportFactory(
                    Microsoft.Extensions.Options.Options.Create(new SocketTransportOptions()),
                    services.GetRequiredService<ILoggerFactory>()
                )
            );
        }
    }
}
