namespace StreamCoord.Security;

/// <summary>Checks Kerberos tickets against the silo's keys, and refuses replays. Thread-safe.</summary>
public interface IKerberosAcceptor
{
    /// <summary>Checks a client's first token. The caller owns the result.</summary>
    /// <param name="token">The token.</param>
    /// <param name="isNegotiated">Whether it may be wrapped in SPNEGO, as it is over HTTP.</param>
    /// <param name="service">The service whose keys to prefer, for a keytab in which several names share a key; or null.</param>
    /// <exception cref="SaslException">The ticket is refused, or cannot be checked.</exception>
    Task<IKerberosContext> AcceptAsync(byte[] token, bool isNegotiated, string? service);
}

/// <summary>An accepted ticket and its session key. Not thread-safe.</summary>
public interface IKerberosContext : IKerberosKey
{
    /// <summary>The client's principal.</summary>
    string Client { get; }

    /// <summary>The principal whose key has decrypted the ticket.</summary>
    string Service { get; }

    /// <summary>The token that proves the silo's identity. Empty if the client has not asked for it.</summary>
    ReadOnlyMemory<byte> Reply { get; }
}
