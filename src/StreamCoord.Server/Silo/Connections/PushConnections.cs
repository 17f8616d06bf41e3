using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Orleans.Serialization;
using StreamCoord.Grains.Replicas;
using StreamCoord.Logins;
using StreamCoord.Silo.Hosting;
using StreamCoord.Silo.Options;
using StreamCoord.Sockets;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Opens and accepts the connections of <see cref="PushLink"/>s. They use the port, the TLS and the authentication of Orleans' connections
/// between silos. Thread-safe.
/// </summary>
/// <remarks>
/// The leader sends <see cref="Greeting"/>, the follower's key, and its own silo address after one byte for the length. It sends no frame
/// until the follower has responded with one byte.
/// </remarks>
internal sealed class PushConnections(IServiceProvider services, SiloStreamSecurity? security) : IPushConnections
{
    private const int KeyBytes = 16;

    private static readonly byte[] Greeting = [.. "PUSH"u8];

    public Guid Key { get; } = new(RandomNumberGenerator.GetBytes(KeyBytes));

    /// <summary>Call it after <see cref="SecureConnections.AddSecureConnections"/>, so that a peer is authenticated first.</summary>
    public static void Register(ISiloBuilder silo, SiloOptionsSet options, TlsCertificates? certificates)
    {
        silo.Services.AddSingleton(services => new PushConnections(
            services,
            options.Orleans.HasTls ? new SiloStreamSecurity(options.Orleans, certificates!, services.GetRequiredService<SiloProof>()) : null
        ));
        silo.Services.AddSingleton<IPushConnections>(services => services.GetRequiredService<PushConnections>());
        Greetings.Serve<PushConnections>(silo, Greeting, (pushes, connection, limit) => pushes.ServeAsync(connection, limit));
    }

    public async Task<FrameChannel> ConnectAsync(SiloAddress silo, Guid key)
    {
        using var limit = new CancellationTokenSource(PushLink.Timeout);
        NetworkStream connection = (await services.GetRequiredService<SiloRoutes>().OpenAsync(silo.Endpoint, limit.Token)).Stream;
        try
        {
            Stream stream = security is null ? connection : await security.ConnectAsync(connection, limit.Token);
            byte[] self = Encoding.ASCII.GetBytes(services.GetRequiredService<ILocalSiloDetails>().SiloAddress.ToParsableString());
            await stream.WriteAsync((byte[])[.. Greeting, .. key.ToByteArray(), (byte)self.Length, .. self], limit.Token);
            await stream.ReadExactlyAsync(new byte[1], limit.Token);
            return new FrameChannel(stream, stream, connection.Dispose, services.GetRequiredService<Serializer>());
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    private async Task ServeAsync(ConnectionContext connection, CancellationToken limit)
    {
        IDuplexPipe pipes = connection.Transport;
        byte[] head = await pipes.Input.ReadExactlyAsync(KeyBytes + 1, limit);
        if (!CryptographicOperations.FixedTimeEquals(head.AsSpan(0, KeyBytes), Key.ToByteArray()))
        {
            return;
        }
        var leader = SiloAddress.FromUtf8String(await pipes.Input.ReadExactlyAsync(head[KeyBytes], limit));
        await pipes.Output.WriteAsync(new byte[1], limit);
        // The pipes are empty now. They would only add a copy.
        Stream? direct = connection.Features.Get<SslStream>() ?? (Stream?)(pipes as PolledConnection)?.Stream;
        var channel = new FrameChannel(
            direct ?? pipes.Input.AsStream(),
            direct ?? pipes.Output.AsStream(),
            () => connection.Abort(new ConnectionAbortedException()),
            services.GetRequiredService<Serializer>()
        );
        ISiloStatusOracle membership = services.GetRequiredService<ISiloStatusOracle>();
        ReplicaRegistry replicas = services.GetRequiredService<ReplicaRegistry>();
        // The pushes of a silo that was declared dead would renew its leases, and so keep its followers from taking over.
        await PushLink.ServeAsync(channel, push =>
            membership.IsDeadSilo(leader) ? throw new IOException($"The silo {leader} was declared dead.") : replicas.PushAsync(push)
        );
    }
}
