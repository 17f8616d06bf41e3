using System.Text;
using Microsoft.Extensions.Logging;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Connections;

/// <summary>
/// Implements <see cref="ZooKeeperGatewayOptions.RequiresLogin"/>. DIGEST-MD5 needs the password itself, which the cluster does not store,
/// so a stored user logs in with <c>addauth digest</c>.
/// </summary>
internal sealed partial class UserLogins(
    UserDirectory users,
    ISecurityStore store,
    AuthorizationOptions options,
    TimeProvider time,
    ILogger<UserLogins> logger
)
{
    private static readonly TimeSpan LoadLimit = TimeSpan.FromSeconds(10);

    public static bool HasLogin(ZNodeCaller caller) =>
        caller.Identities.Any(identity => identity.Scheme is ZNodePrincipals.Scheme or "sasl" or "x509" or "super");

    /// <summary>Pings pass, so that someone at a shell has time to type the login.</summary>
    public bool Admits(OpCode operation, RequestDispatcher line)
    {
        if (
            line.UserExists?.Invoke()
            ?? (operation is OpCode.Auth or OpCode.Sasl or OpCode.Ping or OpCode.CloseSession || HasLogin(line.Caller))
        )
        {
            return true;
        }
        if (line.UserExists is null && options.Trial is { } trial)
        {
            trial.NoteAnonymous(AddressOf(line), "ZooKeeper");
            return true;
        }
        LogRefused(
            logger,
            AddressOf(line),
            line.UserExists is null ? "It has not logged in. Use 'addauth digest USER:PASSWORD' first." : "Its user was deleted."
        );
        return false;
    }

    /// <summary>Checks <c>user:password</c>. Returns the error that ends the connection, or Ok.</summary>
    public async Task<ZNodeError> LogInAsync(ReadOnlyMemory<byte> credentials, RequestDispatcher line)
    {
        string[] parts = Encoding.UTF8.GetString(credentials.Span).Split(':', 2);
        await store.Loaded.WaitAsync(LoadLimit, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!store.Loaded.IsCompletedSuccessfully)
        {
            // Clients try again after a disconnection, but not after a refused login.
            throw new IOException("The users are not loaded yet.");
        }
        Func<bool> exists = users.Follow(parts[0]);
        if (parts is [var user, var password] && users.Verify(user, password))
        {
            line.UserExists = exists;
            line.Add([ZNodePrincipals.IdentityOf(user)]);
            return ZNodeError.Ok;
        }
        await Task.Delay(TimeSpan.FromMilliseconds(options.FailedAuthenticationDelayMs), time);
        if (options.Trial is { } trial)
        {
            trial.NoteAnonymous(AddressOf(line), "ZooKeeper");
            return ZNodeError.Ok;
        }
        LogRefused(logger, AddressOf(line), "The user or the password is wrong.");
        return ZNodeError.AuthFailed;
    }

    private static string AddressOf(RequestDispatcher line) => line.Caller.Origin?.Address ?? "unknown";

    [LoggerMessage(6116, LogLevel.Warning, "The ZooKeeper client at {Address} is disconnected: {Reason}")]
    private static partial void LogRefused(ILogger logger, string address, string reason);
}
