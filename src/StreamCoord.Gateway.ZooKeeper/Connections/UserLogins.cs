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
    private const int IdentitiesMax = 20;

    private static readonly TimeSpan LoginLimit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LoadLimit = TimeSpan.FromSeconds(10);

    public static bool HasLogin(ZNodeCaller caller) =>
        caller.Identities.Any(identity => identity.Scheme is ZNodePrincipals.Scheme or "sasl" or "x509" or "super");

    public bool Admits(OpCode operation, RequestDispatcher line, bool isEncrypted)
    {
        if (line.UserExists?.Invoke() == false)
        {
            LogRefused(logger, AddressOf(line), "Its user was deleted.");
            return false;
        }
        bool hasLogin = line.UserExists is not null || HasLogin(line.Caller);
        bool isPrelude = operation is OpCode.Auth or OpCode.Sasl or OpCode.Ping or OpCode.CloseSession;
        if (options.Trial is { } trial)
        {
            if (!isPrelude)
            {
                trial.NoteConnection(
                    hasLogin ? Principal.User(line.Caller.Origin!.User) : Principal.Anonymous,
                    AddressOf(line),
                    "ZooKeeper",
                    isEncrypted
                );
            }
            return true;
        }
        // Someone at a shell needs time to type the login, and clients send their digests in any order.
        if (
            hasLogin
            || (
                isPrelude
                && line.Caller.Identities.Count <= IdentitiesMax
                && time.GetElapsedTime(line.LoginBeganAt ??= time.GetTimestamp()) < LoginLimit
            )
        )
        {
            return true;
        }
        LogRefused(logger, AddressOf(line), "It has not logged in, or its password is wrong. Use 'addauth digest USER:PASSWORD'.");
        return false;
    }

    /// <summary>Checks <c>user:password</c>. One that fails may be an application's own digest.</summary>
    public async Task LogInAsync(ReadOnlyMemory<byte> credentials, RequestDispatcher line)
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
            return;
        }
        await Task.Delay(TimeSpan.FromMilliseconds(options.FailedAuthenticationDelayMs), time);
    }

    private static string AddressOf(RequestDispatcher line) => line.Caller.Origin?.Address ?? "unknown";

    [LoggerMessage(6116, LogLevel.Warning, "The ZooKeeper client at {Address} is disconnected: {Reason}")]
    private static partial void LogRefused(ILogger logger, string address, string reason);
}
