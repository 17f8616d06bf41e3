using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Orleans.Connections.Security;
using StreamCoord.Logins;
using StreamCoord.Security;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Authenticates Orleans clients on connections with TLS, before Orleans reads from them, and returns the signed token that their calls
/// carry to every silo. Without access control all clients are accepted. Safe for concurrent use.
/// </summary>
internal sealed partial class ClientLogins(
    ClusterSecret secret,
    UserDirectory users,
    ISecurityStore store,
    AuthorizationOptions authorization,
    TimeProvider time,
    ILogger<ClientLogins> logger
)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    /// <summary>Authenticates a client and passes its connection to Orleans, or closes the connection.</summary>
    public async Task TakeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (await IsWelcomeAsync(connection))
        {
            await next(connection);
        }
    }

    private async Task<bool> IsWelcomeAsync(ConnectionContext connection)
    {
        string host = AddressOf(connection.RemoteEndPoint);
        using var limit = new CancellationTokenSource(Limit, time);
        try
        {
            (string user, string password) = await GatewayLogin.ReadRequestAsync(connection.Transport.Input, limit.Token);
            if (!authorization.Enabled)
            {
                await GatewayLogin.WriteReplyAsync(connection.Transport.Output, isWelcome: true, "", limit.Token);
                return true;
            }
            await store.Loaded.WaitAsync(limit.Token);
            (OutsideCaller? caller, string? problem) = Identify(
                user,
                password,
                connection.Features.Get<ITlsConnectionFeature>()?.RemoteCertificate,
                host
            );
            if (problem is not null)
            {
                LogFailed(logger, host, problem);
                await Task.Delay(TimeSpan.FromMilliseconds(authorization.FailedAuthenticationDelayMs), time, limit.Token);
            }
            await GatewayLogin.WriteReplyAsync(
                connection.Transport.Output,
                caller is not null,
                caller is null ? problem! : secret.Seal(caller.ToString()),
                limit.Token
            );
            if (caller is null)
            {
                await AwaitCloseAsync(connection, limit.Token);
            }
            return caller is not null;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or InvalidDataException)
        {
            LogFailed(logger, host, failure is OperationCanceledException ? "The login timed out." : failure.Message);
            return false;
        }
    }

    // Wait for the client to close the connection. If the silo closed it first, the client might not receive the error.
    private static async Task AwaitCloseAsync(ConnectionContext connection, CancellationToken cancellationToken)
    {
        try
        {
            await connection.Transport.Input.ReadAsync(cancellationToken);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            // A reset or timeout also ends the wait.
        }
    }

    private (OutsideCaller? Caller, string? Problem) Identify(string user, string password, X509Certificate2? certificate, string host)
    {
        if (user.Length > 0)
        {
            return users.Verify(user, password)
                ? (new OutsideCaller(Principal.User(user), host, HasPassword: true), null)
                : (null, "The user or the password is wrong.");
        }
        if (certificate is null)
        {
            return (
                null,
                "No credentials were provided. Use a Kafka user and password, or a certificate if StreamCoord:Orleans:ClientAuth is set."
            );
        }
        string subject = DistinguishedNames.Write(certificate.SubjectName);
        return authorization.PrincipalMapping.Map(subject) is { Length: > 0 } name
            ? (new OutsideCaller(Principal.User(name), host, HasPassword: false), null)
            : (null, $"No rule in StreamCoord:Kafka:PrincipalMappingRules matches the certificate {certificate.Subject}.");
    }

    private static string AddressOf(EndPoint? endpoint) =>
        endpoint is not IPEndPoint { Address: { } address }
            ? "unknown"
            : (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();

    [LoggerMessage(5142, LogLevel.Warning, "The Orleans client at {ClientHost} failed to authenticate: {Reason}")]
    private static partial void LogFailed(ILogger logger, string clientHost, string reason);
}
