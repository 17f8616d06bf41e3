using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Serialization;

namespace StreamCoord.Client.Calls;

/// <summary>
/// Gets the cluster id from the first gateway that responds, and keeps it. A gateway sends its id only after the client has sent one, so
/// this takes a separate connection. Safe for concurrent use.
/// </summary>
internal sealed class ClusterIdDiscovery(IOptions<ClusterOptions> cluster, IConnectionFactory sockets, Serializer<Preamble> serializer)
{
    /// <summary>The id that the client sends until it knows the real one. Silos do not log it as an error.</summary>
    public const string Unknown = "?";

    private readonly Lock _adopting = new();

    /// <summary>The first middleware. Sends the separate connection through TLS and login, like any other.</summary>
    public async Task OpenAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (cluster.Value.ClusterId == Unknown)
        {
            ConnectionContext probe = await sockets
                .ConnectAsync(connection.RemoteEndPoint!, connection.ConnectionClosed)
                .ConfigureAwait(false);
            await using (probe.ConfigureAwait(false))
            using (connection.ConnectionClosed.Register(probe.Abort))
            {
                probe.Features.Set(this);
                await next(probe).ConfigureAwait(false);
            }
        }
        await next(connection).ConfigureAwait(false);
    }

    /// <summary>The middleware after TLS and login. Keeps the separate connection from Orleans.</summary>
    public Task InterceptAsync(ConnectionContext connection, ConnectionDelegate next) =>
        connection.Features.Get<ClusterIdDiscovery>() is null ? next(connection) : AskAsync(connection.Transport);

    private async Task AskAsync(IDuplexPipe gateway)
    {
        var own = new Preamble { Sender = GrainId.Create(GrainTypePrefix.ClientPrefix, Guid.NewGuid().ToString("N")), ClusterId = Unknown };
        await gateway.Output.WriteAsync(own.ToBytes(serializer)).ConfigureAwait(false);
        Preamble? response;
        ReadResult read;
        do
        {
            read = await gateway.Input.ReadAsync().ConfigureAwait(false);
            response = Preamble.Read(read.Buffer, serializer);
            gateway.Input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
        } while (response is null && !read.IsCompleted);

        lock (_adopting)
        {
            if (cluster.Value.ClusterId == Unknown)
            {
                cluster.Value.ClusterId = response?.ClusterId
                    ?? throw new IOException("The gateway closed the connection without sending its cluster id.");
            }
        }
    }
}
