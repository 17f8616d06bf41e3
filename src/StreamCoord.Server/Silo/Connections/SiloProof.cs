using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Orleans.Connections.Security;
using StreamCoord.Logins;
using StreamCoord.Security;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Authenticates two silos to each other on a connection with TLS: each proves that it knows the cluster's secret. The proof is bound to
/// the connection's certificate, so it cannot be relayed, and silos need no common authority. Safe for concurrent use.
/// </summary>
internal sealed partial class SiloProof(ClusterSecret secret, TimeProvider time, ILogger<SiloProof> logger)
{
    private const int ChallengeBytes = 32;
    private const int ProofBytes = HMACSHA256.HashSizeInBytes;
    private const string Opener = "opener";
    private const string Taker = "taker";

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    /// <summary>Accepts any certificate: the proof that follows is bound to it and authenticates the peer.</summary>
    public static SslClientAuthenticationOptions Prepare(SslClientAuthenticationOptions tls)
    {
        tls.TargetHost = "";
        new CertificateTrust([]).Apply(tls);
        tls.RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null;
        return tls;
    }

    /// <summary>Closes an accepted Orleans connection unless the peer is a silo.</summary>
    public async Task TakeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (await VerifyAsync(connection.Transport, connection.Features.Get<ShownCertificate>()!.Bytes, connection.RemoteEndPoint))
        {
            await next(connection);
        }
    }

    /// <summary>Authenticates an outgoing Orleans connection.</summary>
    public async Task OpenAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        byte[] shown = connection.Features.Get<ITlsConnectionFeature>()!.RemoteCertificate!.RawData;
        await ProveAsync(connection.Transport, shown, connection.RemoteEndPoint);
        await next(connection);
    }

    /// <summary>Runs the accepting side, and returns whether the peer is a silo.</summary>
    public async Task<bool> VerifyAsync(IDuplexPipe transport, byte[] certificate, EndPoint? peer)
    {
        bool isSilo = await IsSiloAsync(transport, certificate);
        if (!isSilo)
        {
            LogStranger(logger, peer?.ToString());
        }
        return isSilo;
    }

    /// <summary>Runs the connecting side.</summary>
    /// <exception cref="AuthenticationException">The peer is not a silo of this cluster, or it rejected this silo.</exception>
    public async Task ProveAsync(IDuplexPipe transport, byte[] certificate, EndPoint? peer)
    {
        using var limit = new CancellationTokenSource(Limit, time);
        try
        {
            byte[] asked = await transport.Input.ReadExactlyAsync(ChallengeBytes, limit.Token);
            byte[] own = RandomNumberGenerator.GetBytes(ChallengeBytes);
            byte[] challenges = [.. asked, .. own];
            await transport.Output.WriteAsync((byte[])[.. own, .. secret.Prove(Opener, certificate, challenges)], limit.Token);
            byte[] shown = await transport.Input.ReadExactlyAsync(ProofBytes, limit.Token);
            if (!CryptographicOperations.FixedTimeEquals(shown, secret.Prove(Taker, certificate, challenges)))
            {
                throw new AuthenticationException($"{peer} failed to authenticate with this silo's StreamCoord:Orleans:ClusterSecret.");
            }
        }
        catch (EndOfStreamException closed)
        {
            throw new AuthenticationException(
                $"The silo at {peer} rejected this silo. " + $"Check that StreamCoord:Orleans:ClusterSecret is the same on both.",
                closed
            );
        }
    }

    private async Task<bool> IsSiloAsync(IDuplexPipe transport, byte[] certificate)
    {
        using var limit = new CancellationTokenSource(Limit, time);
        try
        {
            byte[] asked = RandomNumberGenerator.GetBytes(ChallengeBytes);
            await transport.Output.WriteAsync(asked, limit.Token);
            byte[] answer = await transport.Input.ReadExactlyAsync(ChallengeBytes + ProofBytes, limit.Token);
            byte[] challenges = [.. asked, .. answer[..ChallengeBytes]];
            if (!CryptographicOperations.FixedTimeEquals(answer.AsSpan(ChallengeBytes), secret.Prove(Opener, certificate, challenges)))
            {
                return false;
            }
            await transport.Output.WriteAsync(secret.Prove(Taker, certificate, challenges), limit.Token);
            return true;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            return false;
        }
    }

    [LoggerMessage(
        5141,
        LogLevel.Warning,
        "Closed a silo connection from {Address}: the peer failed to authenticate with the cluster secret. "
            + "If it is a silo, set the same StreamCoord:Orleans:ClusterSecret on all silos."
    )]
    private static partial void LogStranger(ILogger logger, string? address);
}
