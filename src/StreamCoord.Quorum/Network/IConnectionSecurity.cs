using System.Net.Sockets;

namespace StreamCoord.Quorum.Network;

/// <summary>Encrypts and authenticates a new connection. The returned stream owns the given one.</summary>
internal interface IConnectionSecurity
{
    Task<Stream> ConnectAsync(NetworkStream connection, CancellationToken cancellationToken);

    Task<Stream> AcceptAsync(NetworkStream connection, CancellationToken cancellationToken);
}
