using System.CommandLine;
using StreamCoord.Api.Models;
using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Cli.Mirrors;

/// <summary>The flags that say how the silos log in to another Kafka cluster. Most are named after librdkafka's settings.</summary>
/// <param name="role">What the flags call that cluster: source or target.</param>
/// <param name="passwordVariable">The environment variable with the password or the client secret.</param>
internal sealed class LoginOptions(string role, string passwordVariable)
{
    private readonly Option<string?> _user = new($"--{role}-user")
    {
        Description = $"The SASL user. The password is read from {passwordVariable} or standard input.",
    };
    private readonly Option<string?> _mechanism = new("--sasl-mechanism")
    {
        Description = "For a user: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512 (the default). The flags below imply GSSAPI or OAUTHBEARER.",
    };
    private readonly Option<string?> _keytab = new("--sasl-kerberos-keytab")
    {
        Description = "A keytab on this machine. Its keys are sent to the silos.",
    };
    private readonly Option<string?> _principal = new("--sasl-kerberos-principal") { Description = "Default: the keytab's only one." };
    private readonly Option<string?> _service = new("--sasl-kerberos-service-name") { Description = "Default: kafka." };
    private readonly Option<string?> _endpoint = new("--sasl-oauthbearer-token-endpoint-url")
    {
        Description = "The HTTPS URL at which the silos request tokens.",
    };
    private readonly Option<string?> _client = new("--sasl-oauthbearer-client-id")
    {
        Description = $"The client. Its secret is read from {passwordVariable} or standard input.",
    };
    private readonly Option<string?> _scope = new("--sasl-oauthbearer-scope") { Description = "Scopes, separated by spaces." };
    private readonly Option<string?> _extensions = new("--sasl-oauthbearer-extensions")
    {
        Description = "name=value for the brokers, separated by commas.",
    };
    private readonly Option<string?> _authority = new("--sasl-oauthbearer-cacert")
    {
        Description = "A PEM file with the token endpoint's authorities. Default: those of the silos' system.",
    };

    public Option[] All => [_user, _mechanism, _keytab, _principal, _service, _endpoint, _client, _scope, _extensions, _authority];

    /// <summary>Adds the login to a connection. The silo checks that the settings fit together.</summary>
    public async Task<MirrorConnection> ReadAsync(Invocation call, MirrorConnection connection)
    {
        byte[]? keytab = await FlagFiles.ReadAsync(call, _keytab, MirrorKerberos.KeytabBytesMax);
        string? authority = await FlagFiles.ReadPemAsync(call, _authority);
        (string? user, string? client) = (call.Value(_user), call.Value(_client));
        string? secret = (user ?? client) is null
            ? null
            : Environment.GetEnvironmentVariable(passwordVariable) ?? await call.Terminal.ReadPasswordAsync(call.Stop);
        SaslMechanism? implied =
            keytab is not null || (call.Value(_principal) ?? call.Value(_service)) is not null ? SaslMechanism.Gssapi
            : (call.Value(_endpoint) ?? client) is not null ? SaslMechanism.OAuthBearer
            : user is not null ? SaslMechanism.ScramSha512
            : null;
        return connection with
        {
            SaslMechanism = call.Value(_mechanism) ?? implied?.Name(),
            User = user,
            Password = user is null ? null : secret,
            SaslKerberosKeytab = keytab is null ? null : Convert.ToBase64String(keytab),
            SaslKerberosPrincipal = call.Value(_principal),
            SaslKerberosServiceName = call.Value(_service),
            SaslOauthbearerTokenEndpointUrl = call.Value(_endpoint),
            SaslOauthbearerClientId = client,
            SaslOauthbearerClientSecret = client is null ? null : secret,
            SaslOauthbearerScope = call.Value(_scope),
            SaslOauthbearerExtensions = call.Value(_extensions),
            SaslOauthbearerCaCertificate = authority,
        };
    }
}
