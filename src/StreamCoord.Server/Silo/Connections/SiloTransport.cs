using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Orleans.Networking.Shared;
using StreamCoord.Memory;
using StreamCoord.Sockets;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Orleans' sockets. Connections between silos run on <see cref="NetworkThreads"/> where the platform has them (ADR 0028). Other listeners
/// use Kestrel's sockets: Orleans' own let another process of the same user, such as an Orleans app on the default ports, bind the same
/// port and receive a random share of the connections. Thread-safe.
/// </summary>
/// <param name="siloEndpoint">Where this silo listens for other silos.</param>
/// <param name="logging">The loggers of Kestrel's sockets.</param>
internal sealed class SiloTransport(IPEndPoint siloEndpoint, ILoggerFactory logging) : IConnectionFactory, IConnectionListenerFactory
{
    private static readonly NetworkThreads Threads = new("silo-net", Math.Clamp(Environment.ProcessorCount, 4, 16));

    private readonly SocketTransportOptions _sockets = new();

    /// <summary>How long data for another silo may stay unacknowledged before the connection is replaced; zero for TCP's default.</summary>
    public TimeSpan UnacknowledgedMax { get; init; }

    /// <summary>Chooses the way to another silo. Without it, all connections are direct.</summary>
    public SiloRoutes? Routes { get; init; }

    /// <summary>Bounds the connections of C# apps, and apart from them those of silos.</summary>
    public ClientLimits? Limits { get; init; }

    /// <summary>Replaces Orleans' transports. Call it after Orleans has registered its own.</summary>
    public static void Register(IServiceCollection services, IPEndPoint siloEndpoint, TimeSpan unacknowledgedMax)
    {
        // Their keys are internal to Orleans.
        foreach (ServiceDescriptor service in services.Where(IsReplaced).ToArray())
        {
            services.AddKeyedSingleton(service.ServiceType, service.ServiceKey, (provider, _) => new SiloTransport(
                    siloEndpoint,
                    provider.GetRequiredService<ILoggerFactory>()
                )
                {
                    UnacknowledgedMax = unacknowledgedMax,
                    Routes = provider.GetService<SiloRoutes>(),
                    Limits = provider.GetService<ClientLimits>(),
                });
        }
    }

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        bool isForSilos = endpoint.Equals(siloEndpoint);
        IConnectionListener listener =
            NetworkThreads.IsSupported && isForSilos
                ? PolledListener.Start(
                    () => _sockets.CreateBoundListenSocket(endpoint).LimitUnacknowledged(UnacknowledgedMax),
                    _sockets.Backlog,
                    Threads,
                    TimeProvider.System
                )
                : await new SocketTransportFactory(Microsoft.Extensions.Options.Options.Create(_sockets), logging).BindAsync(
                    endpoint,
                    cancellationToken
                );
        return Limits is null ? listener : new LimitedListener(listener, isForSilos ? Limits.SiloConnections : Limits.Connections);
    }

    public async ValueTask<ConnectionContext> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        await (
            Routes?.OpenAsync((IPEndPoint)endpoint, cancellationToken)
            ?? OpenAsync(endpoint, source: null, UnacknowledgedMax, cancellationToken)
        );

    /// <summary>Connects directly to another silo, from <paramref name="source"/> if that is an address of this machine.</summary>
    public static async Task<PolledConnection> OpenAsync(
        EndPoint endpoint,
        IPAddress? source,
        TimeSpan unacknowledgedMax,
        CancellationToken cancellationToken
    )
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            ApplyOrleansDefaults(socket.LimitUnacknowledged(unacknowledgedMax));
            if (source?.AddressFamily == endpoint.AddressFamily)
            {
                BindIfLocal(socket, source);
            }
            // An asynchronous connect would register the socket with .NET's polling thread, which every later packet would wake.
            await Task
                .Factory.StartNew(() => socket.Connect(endpoint), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(cancellationToken);
            return new PolledConnection(socket, Threads);
        }
        catch (Exception failure)
        {
            // Also ends a connect that still blocks its thread.
            socket.Dispose();
            if (failure is SocketException refused)
            {
                throw new SocketConnectionException($"Could not connect to the silo at {endpoint}: {refused.SocketErrorCode}.", refused);
            }
            throw;
        }
    }

    private static void BindIfLocal(Socket socket, IPAddress address)
    {
        try
        {
            socket.Bind(new IPEndPoint(address, 0));
        }
        catch (SocketException failure) when (failure.SocketErrorCode == SocketError.AddressNotAvailable)
        {
            // Behind NAT, a silo advertises an address that its machine does not have.
        }
    }

    private static bool IsReplaced(ServiceDescriptor service) =>
        service.IsKeyedService
        && (
            service.ServiceType == typeof(IConnectionListenerFactory)
            || (service.ServiceType == typeof(IConnectionFactory) && NetworkThreads.IsSupported)
        );

    private static void ApplyOrleansDefaults(Socket socket)
    {
        var defaults = new SocketConnectionOptions();
        socket.LingerState = new LingerOption(enable: true, seconds: 0);
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, defaults.KeepAlive);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, defaults.KeepAliveTimeSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, defaults.KeepAliveIntervalSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, defaults.KeepAliveRetryCount);
    }
}
