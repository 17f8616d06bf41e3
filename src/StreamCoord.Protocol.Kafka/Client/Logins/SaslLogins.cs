using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Protocol.Kafka.Client;

/// <summary>Chooses the login for another cluster's settings.</summary>
internal static class SaslLogins
{
    /// <summary>How long a login waits for a KDC or a token endpoint. Below the limit for connecting, so that they are named.</summary>
    public static readonly TimeSpan CredentialTimeout = TimeSpan.FromSeconds(8);

    /// <summary>Returns null for settings without a login. Contacts nothing.</summary>
    /// <exception cref="FormatException">The settings are incomplete or invalid. The message contains no secret.</exception>
    public static ISaslLogin? Choose(MirrorSource source, ClusterRole role, TimeProvider time, KerberosInitiatorFactory? initiators)
    {
        bool hasUser = (source.User ?? source.Password) is not null;
        return (SaslMechanisms.Find(source.Mechanism?.ToUpperInvariant() ?? ""), hasUser, source.Kerberos, source.OAuth) switch
        {
            (null, false, null, null) when source.Mechanism is null => null,
            (SaslMechanism.Gssapi, false, { } kerberos, null) => new KerberosLogin(
                kerberos,
                initiators ?? throw new FormatException("Only a silo can log in with Kerberos. Choose another mechanism."),
                role,
                time
            ),
            (SaslMechanism.Gssapi, _, _, _) => throw new FormatException(
                "A login with GSSAPI needs a keytab, and takes no user, password or OAuth settings."
            ),
            (SaslMechanism.OAuthBearer, false, null, { } oauth) => new BearerLogin(oauth, role, time),
            (SaslMechanism.OAuthBearer, _, _, _) => throw new FormatException(
                "A login with OAUTHBEARER needs a token endpoint, a client id and a secret, and takes no user or Kerberos settings."
            ),
            ({ } mechanism, _, null, null) when source is { User: { } user, Password: { } password } => new PasswordLogin(
                mechanism,
                user,
                password,
                role
            ),
            _ => throw new FormatException(
                "A login needs a user, a password, and the mechanism PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. "
                    + "A keytab needs the mechanism GSSAPI, and a token endpoint needs OAUTHBEARER."
            ),
        };
    }

    public static KafkaClientException Failed(string message) => new(ErrorCode.SaslAuthenticationFailed, message);
}
