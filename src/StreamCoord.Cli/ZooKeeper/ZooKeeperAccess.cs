using System.CommandLine;
using System.Net.Security;
using System.Security.Cryptography;
using StreamCoord.Cli.Http;
using StreamCoord.Logins;
using StreamCoord.Protocol.ZooKeeper.Client;

namespace StreamCoord.Cli.ZooKeeper;

/// <summary>The options with which commands connect over ZooKeeper's protocol.</summary>
internal static class ZooKeeperAccess
{
    private const string TlsPrefix = "tls://";

    public static Option<string?> Auth { get; } = new("--auth") { Description = "Digest credentials for ZooKeeper, as user:password." };

    public static Option<string?> Authorities { get; } =
        new("--zookeeper-cacert") { Description = "For tls:// addresses: a PEM file with the trusted CAs. Default: those of the system." };

    public static Option<string?> Certificate { get; } =
        new("--zookeeper-cert") { Description = "For tls:// addresses: a PEM file with a client certificate and its key." };

    public static Option<bool> Kerberos { get; } =
        new("--zookeeper-kerberos") { Description = "Log in to ZooKeeper with the ticket of kinit." };

    public static Option<string?> Service { get; } =
        new("--zookeeper-service-name") { Description = "The service of that login, which it implies. Default: zookeeper." };

    public static bool IsGiven(Invocation call) =>
        (call.Value(Auth) ?? call.Value(Authorities) ?? call.Value(Certificate) ?? ServiceOf(call)) is not null;

    /// <summary>Rejects certificates that no connection would use, because the user expects encryption.</summary>
    public static void CheckTls(Invocation call, params IEnumerable<string> addresses)
    {
        if ((call.Value(Authorities) ?? call.Value(Certificate)) is not null && !addresses.Any(IsTls))
        {
            throw CliException.Usage($"{Authorities.Name} and {Certificate.Name} need an address that starts with {TlsPrefix}.");
        }
    }

    /// <summary>Connects to one of [tls://]host:port[,host:port].</summary>
    public static async Task<ZooKeeperConnection> OpenAsync(Invocation call, string servers)
    {
        ZooKeeperConnection connection = await ZooKeeperConnection.OpenAsync(
            [.. (IsTls(servers) ? servers[TlsPrefix.Length..] : servers).Split(',').Select(Parse)],
            call.Value(Auth),
            IsTls(servers) ? host => TlsOf(call, host) : null,
            call.Terminal.Time,
            call.Stop
        );
        try
        {
            await (ServiceOf(call) is { } service ? ZooKeeperKerberos.LogInAsync(connection, service, call.Stop) : Task.CompletedTask);
            return connection;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    public static CliException Translate(ZooKeeperClientException failure, string effect) =>
        new(failure.IsUnreachable ? ExitCodes.Unreachable : ExitCodes.Refused, $"{failure.Message} {effect}");

    private static string? ServiceOf(Invocation call) => call.Value(Service) ?? (call.Value(Kerberos) ? "zookeeper" : null);

    private static bool IsTls(string servers) => servers.StartsWith(TlsPrefix, StringComparison.Ordinal);

    private static ZooKeeperAddress Parse(string server) =>
        ZooKeeperAddress.TryParse(server.Trim())
        ?? throw CliException.Usage($"'{server}' is not a valid ZooKeeper address. Use host:port[,host:port], and --path for a path.");

    private static SslClientAuthenticationOptions TlsOf(Invocation call, string host) =>
        GatewayClient
            .TrustOf(call.Value(Authorities), Authorities.Name)
            .Apply(new() { TargetHost = host, ClientCertificateContext = call.Value(Certificate) is { } own ? Load(own) : null });

    private static SslStreamCertificateContext Load(string file)
    {
        try
        {
            return CertificateFiles.ReadOwn(File.ReadAllBytes(file), key: null);
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            throw CliException.Usage($"The certificate and key of {Certificate.Name}, '{file}', cannot be read: {failure.Message}");
        }
    }
}
