using System.Text.RegularExpressions;
using StreamCoord.ClientMetrics;
using StreamCoord.Gateway.Kafka.Fetching;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>
/// The client state of one connection: address, principal, permissions and in-flight requests. Only the connection's read loop sets the
/// principal, which never changes after authentication.
/// </summary>
internal sealed partial class ClientSession
{
    private readonly KafkaSecurity _security;
    private string? _name;
    private string? _description;

    // Null while a fetch has it. Swapped atomically.
    private FullFetches? _fetches;

    /// <summary>Creates the session for a new connection.</summary>
    /// <param name="host">Its address.</param>
    /// <param name="principal">The principal from the client certificate, or <see cref="Principal.Anonymous"/>.</param>
    /// <param name="listener">The listener that accepted the connection.</param>
    /// <param name="security">The silo's authentication, authorization and quota services.</param>
    public ClientSession(string host, Principal principal, KafkaEndpoint listener, KafkaSecurity security)
    {
        Listener = listener.Name;
        _security = security;
        Host = host;
        Principal = principal;
        PrincipalText = principal.ToString();
        Access = security.Authorization.Enabled
            ? new LimitedAccess(this, security.Store, security.Authorization, security.Events)
            : FullAccess.Instance;
        Sasl = security.NewExchange(listener.Security);
    }

    /// <summary>The client's address.</summary>
    public string Host { get; }

    /// <summary>The client's port.</summary>
    public int Port { get; init; }

    /// <summary>The name and version of the client's library. Set by the read loop, if an ApiVersions request has them.</summary>
    public (string Name, string Version) Software { get; set; } = ("unknown", "unknown");

    /// <summary>The name of the listener that accepted the connection. Responses contain the broker addresses advertised for it.</summary>
    public string Listener { get; }

    /// <summary>The client's principal.</summary>
    public Principal Principal { get; private set; }

    /// <summary>The principal as written in ACLs.</summary>
    public string PrincipalText { get; private set; }

    /// <summary>The client's permissions.</summary>
    public IAccess Access { get; }

    /// <summary>The SASL authentication state.</summary>
    public SaslExchange Sasl { get; }

    /// <summary>Whether the connection has opened a share session. Set by its read loop.</summary>
    public bool IsShareConsumer { get; set; }

    /// <summary>Returns what the last fetch without a session has left. The caller keeps or disposes it.</summary>
    public FullFetches TakeFetches() => Interlocked.Exchange(ref _fetches, null) ?? new();

    /// <summary>Replaces what the next fetch takes. The connection passes null after its last request has ended.</summary>
    public void KeepFetches(FullFetches? fetches) => Interlocked.Exchange(ref _fetches, fetches)?.Dispose();

    /// <summary>The connection's in-flight appends.</summary>
    public SequencedAppends Appends { get; } = new();

    /// <summary>Names the application, once it has logged in. Clients number their instances, so only the id's first word counts.</summary>
    public string NameAs(string? clientId) =>
        _name ??= $"{Principal.Name} at {Host} (client id {string.Concat((clientId ?? "").TakeWhile(char.IsLetter).Take(32))}*)";

    /// <summary>Like <see cref="NameAs"/>, for people: it keeps the id up to an instance's number.</summary>
    public string DescribeAs(string? clientId) =>
        _description ??= $"{Principal.Name} at {Host} (client id {Instance().Replace(clientId ?? "none", "*")})";

    /// <summary>Starts a SASL exchange. A failed handshake is delayed like a failed authentication.</summary>
    public async Task<ErrorCode> BeginProofAsync(string mechanism, bool hasHeaders, CancellationToken stop)
    {
        ErrorCode error = Sasl.Begin(mechanism, hasHeaders);
        if (Sasl.HasFailed)
        {
            await _security.HoldUpAsync(Host, "the requested SASL mechanism is not enabled, or the handshake was unexpected.", stop);
        }
        return error;
    }

    /// <summary>Processes a SASL token and sets the principal on success. Delays the response on failure.</summary>
    public async Task<SaslOutcome> ProveAsync(ReadOnlyMemory<byte> token, CancellationToken stop)
    {
        if (!Sasl.IsInProgress)
        {
            return new SaslOutcome(ErrorCode.IllegalSaslState, "Send a SaslHandshake request before SaslAuthenticate.", []);
        }
        try
        {
            (byte[]? answer, string? user) = await Sasl.AnswerAsync(token);
            if (user is not null)
            {
                Principal = Principal.User(user);
                PrincipalText = Principal.ToString();
            }
            return new SaslOutcome(ErrorCode.None, null, answer ?? []) { HasToken = answer is not null };
        }
        catch (SaslException failure)
        {
            await _security.HoldUpAsync(Host, failure.ForLog, stop);
            return new SaslOutcome(ErrorCode.SaslAuthenticationFailed, $"Authentication failed: {failure.Message}", []);
        }
    }

    /// <summary>Describes the client for a request about delegation tokens, which is authorized with the given access.</summary>
    public DelegationCaller AsDelegationCaller(IAccess access) =>
        new(Principal, access.Allows)
        {
            LacksOwnLogin = Principal == Principal.Anonymous || Sasl.DelegationId is not null,
            IsStoredUser = Sasl.IsStoredUser,
            ClaimedRoles = Sasl.ClaimedRoles,
        };

    /// <summary>Counts the bytes of a produce request in the user's metrics.</summary>
    public void CountIn(long sizeBytes) => _security.Traffic?.AddIn(Principal.Name, sizeBytes);

    /// <summary>Counts fetched bytes in the user's metrics.</summary>
    public void CountOut(long sizeBytes) => _security.Traffic?.AddOut(Principal.Name, sizeBytes);

    /// <summary>Counts time for which the connection is muted in the user's metrics.</summary>
    public void CountThrottle(TimeSpan wait) => _security.Traffic?.AddThrottle(Principal.Name, wait);

    /// <summary>Describes the client for a request about its metrics.</summary>
    public ClientInstance AsInstance(Guid id, string? clientId)
    {
        return new(id, Principal.Name, Cut(clientId ?? ""), Cut(Software.Name), Cut(Software.Version), Host, Port);

        static string Cut(string name) => name[..Math.Min(name.Length, ClientInstance.NameCharsMax)];
    }

    /// <summary>Returns the quota tracker for one request.</summary>
    public RequestThrottle Throttle(string? clientId) => _security.Quotas.For(Principal.Name, clientId ?? "", Sasl.ClaimedRoles);

    [GeneratedRegex("([-_.]([0-9]|[0-9a-f]{8})|(?<=^.{64}).|[^ -~]).*", RegexOptions.Singleline)]
    private static partial Regex Instance();
}
