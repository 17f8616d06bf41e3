using StreamCoord.Gateway.Kafka.Connections;
using StreamCoord.Protocol.Kafka;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Clients;

/// <summary>
/// The SASL state of one connection: a handshake selects the mechanism, then tokens are exchanged. Not thread-safe; used by the
/// connection's read loop.
/// </summary>
/// <remarks>
/// An unauthenticated client may send only ApiVersions and SASL requests. It must reauthenticate as the same user (KIP-368) after
/// <see cref="KafkaGatewayOptions.ReauthenticateMs"/> or when its access token or delegation token expires.
/// </remarks>
internal sealed class SaslExchange(
    ListenerSecurity security,
    UserDirectory users,
    KafkaGatewayOptions options,
    TimeProvider time,
    Func<string> newNonce
)
{
    private readonly bool _isRequired = security.HasSasl();
    private SaslMechanism? _mechanism;
    private ScramServer? _scram;
    private GssapiExchange? _gssapi;
    private DelegationToken? _offeredToken;
    private string? _refusal;
    private string? _user;

    // Whether the user whose password was checked still exists: of the session, and of the login in progress. Null for other logins.
    private Func<bool>? _exists;
    private Func<bool>? _offeredExists;

    // The roles of the login in progress, which apply only once it has succeeded.
    private IReadOnlySet<string>? _offeredRoles;
    private long _authenticatedAt;

    // The session lifetime in milliseconds; 0 for unlimited.
    private long _lifetimeMs;

    /// <summary>Whether the client still has to authenticate.</summary>
    public bool IsPending => _isRequired && _user is null;

    /// <summary>
    /// Whether the next frame is a raw token without a header, as sent by Kafka clients before 1.0 and by kafka-python 2.0.
    /// </summary>
    public bool ExpectsBareToken { get; private set; }

    /// <summary>Whether authentication failed. The connection closes after the response.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>Whether the handshake is complete and the token exchange is in progress.</summary>
    public bool IsInProgress => _mechanism is not null;

    /// <summary>The roles in the token of the last successful login; null for none.</summary>
    public IReadOnlySet<string>? ClaimedRoles { get; private set; }

    /// <summary>The id of the delegation token of the last successful login; null for any other login.</summary>
    public string? DelegationId { get; private set; }

    /// <summary>Whether the last successful login used a stored password.</summary>
    public bool IsStoredUser { get; private set; }

    /// <summary>The session lifetime in milliseconds; 0 for unlimited.</summary>
    public long LifetimeMs => _user is null || IsInProgress ? 0 : _lifetimeMs;

    /// <summary>The mechanisms that clients may use, by name.</summary>
    public IReadOnlyList<string> Mechanisms => [.. options.SaslMechanisms.Select(mechanism => mechanism.Name())];

    /// <summary>Checks that a request is allowed in the current authentication state.</summary>
    /// <exception cref="KafkaFormatException">The request is not allowed; the connection closes.</exception>
    public void Admit(short apiKey)
    {
        if (
            !_isRequired
            || apiKey == ApiVersionsRequest.ApiKey
            || apiKey == SaslHandshakeRequest.ApiKey
            || apiKey == SaslAuthenticateRequest.ApiKey
        )
        {
            return;
        }
        if (_user is null)
        {
            throw new KafkaFormatException($"The client sent a request for API {apiKey} before authenticating.");
        }
        if (_lifetimeMs > 0 && time.GetElapsedTime(_authenticatedAt).TotalMilliseconds > _lifetimeMs)
        {
            throw new KafkaFormatException($"The client's SASL session expired after {_lifetimeMs} ms without reauthentication.");
        }
        if (FindRevocation() is { } reason)
        {
            throw new KafkaFormatException(reason);
        }
    }

    /// <summary>Says why the login no longer counts, or null. A request that has waited asks again before it returns records.</summary>
    public string? FindRevocation() =>
        _exists?.Invoke() == false ? $"The client's user '{_user}' was deleted."
        : DelegationId is { } id && !users.Delegations!.IsValid(id) ? $"The client's delegation token {id} has expired or was revoked."
        : null;

    /// <summary>Begins an exchange.</summary>
    /// <param name="mechanism">The mechanism that the client wants.</param>
    /// <param name="hasHeaders">Whether tokens are wrapped in SaslAuthenticate requests.</param>
    public ErrorCode Begin(string mechanism, bool hasHeaders)
    {
        bool isAgain = _user is not null;
        if (!_isRequired || _mechanism is not null || (isAgain && (_lifetimeMs == 0 || !hasHeaders)))
        {
            HasFailed = IsPending;
            return ErrorCode.IllegalSaslState;
        }
        if (SaslMechanisms.Find(mechanism) is not { } known || !options.SaslMechanisms.Contains(known))
        {
            HasFailed = true;
            return ErrorCode.UnsupportedSaslMechanism;
        }
        (_mechanism, _refusal, _offeredRoles, _offeredToken, _scram) = (known, null, null, null, null);
        _gssapi = known is SaslMechanism.Gssapi ? new GssapiExchange(users.Kerberos!, KerberosProtocol.Kafka) : null;
        ExpectsBareToken = !hasHeaders;
        return ErrorCode.None;
    }

    /// <summary>Processes a token and returns the response, if there is one. The user is null until authentication succeeds.</summary>
    /// <exception cref="SaslException">Authentication failed; <see cref="HasFailed"/> is set.</exception>
    public async ValueTask<(byte[]? Answer, string? User)> AnswerAsync(ReadOnlyMemory<byte> token)
    {
        try
        {
            (byte[]? answer, string? user, long lifetimeMs) = _mechanism switch
            {
                SaslMechanism.Plain => AnswerPlain(token.Span),
                SaslMechanism.OAuthBearer => await AnswerBearerAsync(token),
                SaslMechanism.Gssapi => await AnswerGssapiAsync(_gssapi!, token),
                _ => await AnswerScramAsync(token),
            };
            if (user is not null)
            {
                Finish(user, lifetimeMs);
            }
            return (answer, user);
        }
        catch (SaslException)
        {
            HasFailed = true;
            throw;
        }
    }

    // As in Kafka, the session does not end with the ticket.
    private static async ValueTask<(byte[]? Answer, string? User, long LifetimeMs)> AnswerGssapiAsync(
        GssapiExchange exchange,
        ReadOnlyMemory<byte> token
    ) => (await exchange.StepAsync(token), exchange.User?.Name, 0);

    // For an invalid token, the server first sends an error challenge, which the client acknowledges with another message.
    private async ValueTask<(byte[]? Answer, string? User, long LifetimeMs)> AnswerBearerAsync(ReadOnlyMemory<byte> message)
    {
        if (_refusal is not null)
        {
            throw new SaslException(_refusal);
        }
        try
        {
            TokenUser user = await users.Tokens!.VerifyAsync(BearerMessage.ReadToken(message.Span));
            BearerMessage.CheckAuthorizationId(message.Span, user.Name);
            _offeredRoles = user.Roles;
            return ([], user.Name, Math.Max(1, (long)(user.ExpiresAt - time.GetUtcNow()).TotalMilliseconds));
        }
        catch (SaslException failure)
        {
            _refusal = failure.Message;
            return (BearerMessage.Refusal.ToArray(), null, 0);
        }
    }

    private (byte[]? Answer, string? User, long LifetimeMs) AnswerPlain(ReadOnlySpan<byte> token)
    {
        PlainMessage message = PlainMessage.Parse(token);
        _offeredExists = users.Follow(message.User);
        if (!users.Verify(message.User, message.Password))
        {
            throw new SaslException("The user or the password is wrong.");
        }
        return ([], message.User, 0);
    }

    private async ValueTask<(byte[]? Answer, string? User, long LifetimeMs)> AnswerScramAsync(ReadOnlyMemory<byte> message)
    {
        _scram ??= await BeginScramAsync(_mechanism!.Value, ScramServer.FindTokenId(message.Span));
        byte[] answer = _scram.Answer(message.Span);
        if (_scram.User is null || _offeredToken is not { } token)
        {
            return (answer, _scram.User, 0);
        }
        long leftMs = token.ExpiresAtMs - time.GetUtcNow().ToUnixTimeMilliseconds();
        _offeredRoles = token.ClaimedRoles;
        return leftMs > 0 ? (answer, token.Owner, leftMs) : throw new SaslException("The delegation token has expired. Create a new one.");
    }

    private async ValueTask<ScramServer> BeginScramAsync(SaslMechanism mechanism, string? tokenId)
    {
        if (tokenId is null || users.Delegations is not { } tokens)
        {
            return new ScramServer(
                user =>
                {
                    _offeredExists = users.Follow(user);
                    return users.Find(mechanism, user);
                },
                newNonce()
            );
        }
        try
        {
            _offeredToken = await tokens.FindAsync(tokenId);
        }
        catch (IOException failure)
        {
            // Clients retry after a disconnection, but not after a refused login.
            throw new KafkaCloseException(failure.Message);
        }
        return new ScramServer(id => users.Find(mechanism, id, _offeredToken), newNonce()) { ExpectsToken = true };
    }

    private void Finish(string user, long credentialMs)
    {
        if (_user is { } before && before != user)
        {
            throw new SaslException("The user cannot change during reauthentication.");
        }
        IsStoredUser =
            _mechanism is not (SaslMechanism.OAuthBearer or SaslMechanism.Gssapi) && _offeredToken is null && !users.IsConfigured(user);
        (_user, _mechanism, _scram, _gssapi, ExpectsBareToken) = (user, null, null, null, false);
        (_exists, _offeredExists) = (_offeredExists, null);
        (ClaimedRoles, DelegationId, _authenticatedAt) = (_offeredRoles, _offeredToken?.Id, time.GetTimestamp());
        _lifetimeMs =
            credentialMs == 0 || options.ReauthenticateMs == 0
                ? Math.Max(credentialMs, options.ReauthenticateMs)
                : Math.Min(credentialMs, options.ReauthenticateMs);
    }
}
