namespace StreamCoord.Security;

/// <summary>The SASL mechanisms for Kafka clients.</summary>
public enum SaslMechanism
{
    /// <summary>A cleartext password (RFC 4616). Use only on encrypted connections.</summary>
    Plain = 0,

    /// <summary>SCRAM with SHA-256 (RFC 5802, RFC 7677); the number is Kafka's.</summary>
    ScramSha256 = 1,

    /// <summary>SCRAM with SHA-512; the number is Kafka's.</summary>
    ScramSha512 = 2,

    /// <summary>An access token of an OpenID provider (RFC 7628).</summary>
    OAuthBearer = 3,

    /// <summary>A Kerberos ticket (RFC 4752).</summary>
    Gssapi = 4,
}
