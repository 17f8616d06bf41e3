namespace StreamCoord.Security;

/// <summary>The protocols, each of which accepts only the tickets of its own service.</summary>
public enum KerberosProtocol
{
    /// <summary>SASL GSSAPI on a Kafka listener.</summary>
    Kafka,

    /// <summary>SASL GSSAPI on the ZooKeeper listener.</summary>
    ZooKeeper,

    /// <summary>SPNEGO (RFC 4559).</summary>
    Http,
}

/// <summary>A client that has logged in with Kerberos.</summary>
/// <param name="Name">Its name in Kafka's ACLs. Null for a ZooKeeper client that only the rules for znodes map.</param>
/// <param name="ZNodeId">Its id in znode ACLs of the scheme sasl. Null if those rules do not map it.</param>
public sealed record KerberosUser(string? Name, string? ZNodeId);

/// <summary>Checks that a ticket is for the right service, and names its user. Thread-safe.</summary>
public sealed class KerberosLogins(IKerberosAcceptor acceptor, KerberosOptions options)
{
    /// <summary>The largest token. Active Directory's have up to 48,000 bytes.</summary>
    public const int TokenBytesMax = 65_535;

    /// <summary>Returns the user and the accepted ticket, which the caller owns.</summary>
    /// <exception cref="SaslException">The login is refused.</exception>
    public async Task<(KerberosUser User, IKerberosContext Context)> AcceptAsync(KerberosProtocol protocol, ReadOnlyMemory<byte> token)
    {
        if (token.Length > TokenBytesMax || !IsFirstToken(token.Span))
        {
            throw new SaslException(
                $"The client has not sent a Kerberos ticket of at most {TokenBytesMax} bytes. NTLM is not accepted. Run kinit."
            );
        }
        IKerberosContext context = await acceptor.AcceptAsync(
            token.ToArray(),
            isNegotiated: protocol == KerberosProtocol.Http,
            ServiceOf(protocol)
        );
        try
        {
            return (Identify(protocol, context), context);
        }
        catch (SaslException)
        {
            context.Dispose();
            throw;
        }
    }

    /// <summary>Whether a token has the tag that begins every GSSAPI exchange (RFC 2743, 3.1).</summary>
    public static bool IsFirstToken(ReadOnlySpan<byte> token) => token is [0x60, ..];

    private string ServiceOf(KerberosProtocol protocol) =>
        protocol switch
        {
            KerberosProtocol.Kafka => options.KafkaService,
            KerberosProtocol.ZooKeeper => options.ZooKeeperService,
            _ => "HTTP",
        };

    private KerberosUser Identify(KerberosProtocol protocol, IKerberosContext context)
    {
        string wanted = ServiceOf(protocol);
        // Otherwise a web server that shares the keytab could use the tickets that it is given to log in to Kafka.
        if (KerberosName.TryParse(context.Service) is not { } service || service.Primary != wanted)
        {
            throw new SaslException($"The ticket of {context.Client} is for {context.Service}. This port needs one for '{wanted}'.");
        }
        KerberosUser? user = KerberosName.TryParse(context.Client) is { } client
            ? Name(client, options.DefaultRealm ?? service.Realm)
            : null;
        return (protocol == KerberosProtocol.ZooKeeper ? user?.ZNodeId : user?.Name) is null
            ? throw new SaslException($"No rule maps {context.Client} to a user name without '/' and '@'. See Kerberos:NameRules.")
            : user!;
    }

    // Like ZooKeeper, this appends the host and the realm again after its rules have removed them.
    private KerberosUser Name(KerberosName client, string defaultRealm)
    {
        string host = client.Host is null || options.RemovesHost ? "" : $"/{client.Host}";
        string realm = options.RemovesRealm ? "" : $"@{client.Realm}";
        return new(
            options.NameRules.Map(client, defaultRealm),
            (options.ZooKeeperNameRules ?? options.NameRules).Map(client, defaultRealm) is { } name ? name + host + realm : null
        );
    }
}
