using System.IO.Pipelines;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using StreamCoord.Quorum.Network;
using StreamCoord.Silo.Hosting;
using StreamCoord.Silo.Options;
using StreamCoord.Sockets;

namespace StreamCoord.Silo.Connections;

/// <summary>Secures the connections of the quorum and of pushes in the same way, and with the same options, as Orleans' own.</summary>
internal sealed class SiloStreamSecurity(OrleansSettings settings, TlsCertificates certificates, SiloProof proof) : IConnectionSecurity
{
    public async Task<Stream> ConnectAsync(NetworkStream connection, CancellationToken cancellationToken) =>
        !settings.OpensTls ? connection : await SecureAsync(connection, async (tls, pipe) =>
            {
                await tls.AuthenticateAsClientAsync(SiloProof.Prepare(new SslClientAuthenticationOptions()), cancellationToken);
                await proof.ProveAsync(pipe, tls.RemoteCertificate!.GetRawCertData(), connection.Socket.RemoteEndPoint);
            });

    public async Task<Stream> AcceptAsync(NetworkStream connection, CancellationToken cancellationToken)
    {
        // A plaintext connection begins with the high byte of a short frame's length. The empty read waits until it has arrived.
        _ = await connection.ReadAsync(Memory<byte>.Empty, cancellationToken);
        if (((connection as PolledStream)?.Peek() ?? Peek(connection.Socket)) == 0)
        {
            return settings.TakesPlaintext ? connection : throw new AuthenticationException("The connection does not use TLS.");
        }
        return await SecureAsync(connection, async (tls, pipe) =>
        {
            var options = new SslServerAuthenticationOptions();
            byte[] shown = certificates.Apply(options, ClientCertificates.None).RawData;
            await tls.AuthenticateAsServerAsync(options, cancellationToken);
            if (!await proof.VerifyAsync(pipe, shown, connection.Socket.RemoteEndPoint))
            {
                throw new AuthenticationException("The peer does not know the cluster secret.");
            }
        });
    }

    private static byte Peek(Socket socket)
    {
        Span<byte> first = [0];
        socket.Receive(first, SocketFlags.Peek);
        return first[0];
    }

    // The two sides take turns, so the pipe never reads past the end of the proof.
    private static async Task<Stream> SecureAsync(NetworkStream connection, Func<SslStream, IDuplexPipe, Task> authenticate)
    {
        var tls = new SslStream(connection);
        try
        {
            await authenticate(tls, new StreamPipe(PipeReader.Create(tls), PipeWriter.Create(tls)));
            return tls;
        }
        catch
        {
            await tls.DisposeAsync();
            throw;
        }
    }

    private sealed record StreamPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
