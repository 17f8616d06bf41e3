using System.Buffers.Text;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using StreamCoord.Api;
using StreamCoord.Events;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Authenticates requests for topics and server state, by Basic authentication against the Kafka users (RFC 7617), by access token or by
/// Kerberos (RFC 4559), and enforces ACLs. Znodes and sessions have separate ACLs and users. Thread-safe.
/// </summary>
internal sealed partial class HttpAuthentication(
    UserDirectory users,
    LoginTickets tickets,
    ISecurityStore store,
    AuthorizationOptions options,
    IOptions<HttpGatewayOptions> gateway,
    TimeProvider time,
    ILogger<HttpAuthentication> logger,
    IEventLog? events = null
)
{
    /// <summary>The scheme of a Kerberos login.</summary>
    public const string Negotiate = "Negotiate";

    private const string WrongPassword = "The user or the password is wrong.";

    private const string NotLoaded =
        "ACLs are not loaded yet. Try again. If the znodes have lost their replicas, run 'streamcoord cluster elect-unclean --all' "
        + "as a super user whose password is in the silo's options.";

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <summary>Authenticates and authorizes a request. The response to a wrong password is delayed to slow down guessing.</summary>
    /// <exception cref="RequestException">Authentication or authorization failed.</exception>
    public async ValueTask AdmitAsync(HttpContext context)
    {
        try
        {
            await VerifyTokenAsync(context);
            Admit(context);
        }
        catch (RequestException refusal)
            when (refusal.Error.Status == StatusCodes.Status401Unauthorized && context.Request.Headers.Authorization.Count > 0)
        {
            await DelayFailureAsync(context, context.Features.Get<SaslException>()?.ForLog ?? refusal.Error.Detail);
            throw;
        }
        catch (RequestException refusal)
            when (refusal.Error.Detail == NotLoaded && WorksWithoutAcls(context) && context.Request.Headers.Authorization.Count > 0)
        {
            // This too may have been a guess of a super user's password.
            await DelayFailureAsync(context, "ACLs are not loaded yet, and the login is not that of a super user.");
            throw;
        }
    }

    /// <summary>Rechecks the caller's permissions during a long request, as the Kafka port does for each request.</summary>
    /// <exception cref="RequestException">The permission was revoked or the user was deleted.</exception>
    public void AdmitAgain(HttpContext context)
    {
        if (
            context.Features.Get<HttpCaller>() is { } caller
            && (
                !ReferenceEquals(caller.AdmittedBy, store.Current)
                || context.Request.Headers.Cookie.Count > 0
                || context.Features.Get<TokenUser>()?.ExpiresAt <= time.GetUtcNow()
            )
        )
        {
            try
            {
                Admit(context);
            }
            catch
            {
                // Otherwise the next check would take these ACLs for the ones that admitted the caller.
                context.Features.Set(caller);
                throw;
            }
        }
    }

    /// <summary>Logs a failed authentication and delays the response.</summary>
    public Task DelayFailureAsync(HttpContext context, string reason = WrongPassword)
    {
        LogFailed(logger, AddressOf(context), reason);
        return Task.Delay(TimeSpan.FromMilliseconds(options.FailedAuthenticationDelayMs), time, context.RequestAborted);
    }

    /// <summary>Whether a request has an Authorization header with this scheme.</summary>
    public static bool HasScheme(HttpRequest request, string scheme) => ParameterOf(request, scheme) is not null;

    private static string? ParameterOf(HttpRequest request, string scheme) =>
        AuthenticationHeaderValue.TryParse(request.Headers.Authorization, out AuthenticationHeaderValue? value)
        && value.Scheme.Equals(scheme, StringComparison.OrdinalIgnoreCase)
            ? value.Parameter ?? ""
            : null;

    // As for Kafka clients, a stream does not end with the ticket.
    private static async Task<TokenUser> NegotiateAsync(HttpResponse response, KerberosLogins kerberos, string base64)
    {
        (KerberosUser user, IKerberosContext accepted) = await kerberos.AcceptAsync(
            KerberosProtocol.Http,
            Base64.IsValid(base64) ? Convert.FromBase64String(base64) : []
        );
        using (accepted)
        {
            if (!accepted.Reply.IsEmpty)
            {
                response.Headers.WWWAuthenticate = $"{Negotiate} {Convert.ToBase64String(accepted.Reply.Span)}";
            }
        }
        return new TokenUser(user.Name!, DateTimeOffset.MaxValue);
    }

    private async ValueTask VerifyTokenAsync(HttpContext context)
    {
        // The parts of a live request have its user. Checking its ticket again would be a replay.
        if (!options.Enabled || context.Request.Headers.Authorization.Count == 0 || context.Features.Get<TokenUser>() is not null)
        {
            return;
        }
        if (IcebergFormat.AppliesTo(context.Request.Path) && TryTakeIcebergTicket(context))
        {
            return;
        }
        try
        {
            if (users.Tokens is { } tokens && ParameterOf(context.Request, "Bearer") is { } token)
            {
                context.Features.Set(await tokens.VerifyAsync(token));
            }
            else if (users.Kerberos is { } kerberos && ParameterOf(context.Request, Negotiate) is { } ticket)
            {
                context.Features.Set(await NegotiateAsync(context.Response, kerberos, ticket));
            }
        }
        catch (SaslException failure)
        {
            context.Features.Set(failure);
            throw new RequestException(
                failure.IsRetriable ? GatewayErrors.Unavailable(failure.Message) : GatewayErrors.Unauthenticated(failure.Message)
            );
        }
    }

    // Returns false if the request may have another kind of login.
    private bool TryTakeIcebergTicket(HttpContext context)
    {
        HttpRequest request = context.Request;
        // PyIceberg sends this when it has no login.
        if (request.Headers.Authorization == "Bearer None")
        {
            request.Headers.Authorization = default;
            return true;
        }
        if (!IcebergFormat.IsFile(request.Path) || !request.Headers.Authorization.ToString().StartsWith("AWS4-", StringComparison.Ordinal))
        {
            context.Features.Set(tickets.FindUser(ParameterOf(request, "Bearer"), IcebergFormat.ScopeOfCatalog));
            return context.Features.Get<TokenUser>() is not null;
        }
        // S3's clients sign every request, also with keys that mean nothing.
        if (request.Headers["X-Amz-Security-Token"].ToString() is not { Length: > 0 } ticket)
        {
            request.Headers.Authorization = default;
            return true;
        }
        context.Features.Set(
            tickets.FindUser(ticket, IcebergFormat.ScopeOfFiles($"{request.RouteValues["topic"]}"))
                ?? throw new RequestException(
                    GatewayErrors.Unauthenticated("The session token is wrong or has expired. Load the table again.")
                )
        );
        return true;
    }

    private void Admit(HttpContext context)
    {
        EndpointMetadataCollection? metadata = context.GetEndpoint()?.Metadata;
        bool needsLogin = gateway.Value.RequiresLogin && NeedsLogin(context.Request.Path);
        if (!options.Enabled || !(needsLogin || IsGuarded(context.Request.Path) || HasNeeds(metadata)))
        {
            return;
        }
        if (!store.Loaded.IsCompletedSuccessfully && !IsSuperUserWithoutAcls(context))
        {
            RequestException.Throw(GatewayErrors.Unavailable(NotLoaded));
        }
        SecuritySnapshot current = store.Current;
        TokenUser? user = Identify(context.Request);
        var caller = new HttpCaller(user is null ? Principal.Anonymous : Principal.User(user.Name), AddressOf(context), store, options)
        {
            ClaimedRoles = user?.Roles,
            AdmittedBy = current,
            Events = events,
        };
        context.Features.Set(caller);
        if (needsLogin && options.Trial is { } trial)
        {
            // The console's own requests do not cross the network, and have no port.
            trial.NoteConnection(caller.Principal, caller.Host, "HTTP", context.Request.IsHttps || context.Connection.LocalPort == 0);
        }
        else if (needsLogin && caller.Principal == Principal.Anonymous)
        {
            throw caller.Refuse(ErrorCode.ClusterAuthorizationFailed, "the cluster");
        }
        if (metadata?.GetMetadata<ClusterNeeds>() is { } ofCluster)
        {
            context.RequireCluster(ofCluster.Operation);
        }
        if (metadata?.GetMetadata<GroupNeeds>() is { } ofGroup)
        {
            context.RequireGroup(ofGroup.Operation, RequestParameters.Group(context));
        }
        if (metadata?.GetMetadata<TopicNeeds>() is { } needs && RequestParameters.Topic(context) is { } topic)
        {
            context.RequireTopic(needs.Operation, topic);
        }
    }

    private static bool WorksWithoutAcls(HttpContext context) =>
        context.GetEndpoint()?.Metadata.GetMetadata<WorksWithoutAcls>() is not null;

    // Super users are in the options, and no ACL can deny them anything.
    private bool IsSuperUserWithoutAcls(HttpContext context) =>
        WorksWithoutAcls(context)
        && (
            context.Features.Get<TokenUser>()?.Name
            ?? (
                TryReadBasic(context.Request.Headers.Authorization) is ({ } user, { } password) && users.Verify(user, password)
                    ? user
                    : null
            )
        )
            is { } name
        && options.SuperUsers.Contains(Principal.User(name).ToString());

    /// <summary>Whether ACLs are enforced.</summary>
    public bool IsEnabled => options.Enabled;

    /// <inheritdoc cref="AuthorizationOptions.ProtectsMetadata"/>
    public bool ProtectsMetadata => options.ProtectsMetadata;

    /// <summary>The znode ACL schemes of which a client needs one, unless it is logged in.</summary>
    public IReadOnlySet<string>? RequiredSchemes => gateway.Value.ZNodeAuthSchemes is { Count: > 0 } schemes ? schemes : null;

    /// <summary>Whether a request without a login could describe the cluster from the caller's address.</summary>
    public bool MayAnyoneDescribeCluster(HttpContext context) =>
        !gateway.Value.RequiresLogin
        && store.Loaded.IsCompletedSuccessfully
        && new HttpCaller(Principal.Anonymous, AddressOf(context), store, options) { AdmittedBy = store.Current }.Allows(
            AclOperation.Describe,
            AclResourceType.Cluster,
            AclPattern.ClusterName
        );

    /// <summary>
    /// Returns the Kafka user that a znode request authenticates as, or null if access control is off or there is no such login. The znode
    /// digest scheme uses the same header, so credentials that match no Kafka user are not an error.
    /// </summary>
    public TokenUser? FindUser(HttpContext context) =>
        options.Enabled && store.Loaded.IsCompletedSuccessfully
            ? context.Features.Get<TokenUser>()
                ?? FindSignedIn(context.Request)
                ?? (
                    TryReadBasic(context.Request.Headers.Authorization) is ({ } user, { } password) && users.Verify(user, password)
                        ? new TokenUser(user, DateTimeOffset.MaxValue)
                        : null
                )
            : null;

    /// <summary>Returns the user of a valid login cookie, or null. An Authorization header takes precedence over the cookie.</summary>
    public TokenUser? FindSignedIn(HttpRequest request) =>
        options.Enabled && request.Headers.Authorization.Count == 0 ? tickets.FindUser(request.Cookies[ApiClient.LoginCookie]) : null;

    // Some of these endpoints declare no permission: they filter lists by permission, or name their resources in the body.
    private static bool IsGuarded(PathString path) =>
        path.StartsWithSegments(Routes.Commands, StringComparison.OrdinalIgnoreCase)
        || path.StartsWithSegments(Routes.Transactions, StringComparison.OrdinalIgnoreCase)
        || ApiVersions.IsV2(path)
        || ApiVersions.IsV3(path);

    // The console needs these to show its sign-in page. Each part of /v1/live is admitted like a request of its own.
    private bool NeedsLogin(PathString path) =>
        (
            path.StartsWithSegments("/v1", StringComparison.OrdinalIgnoreCase)
            || IcebergFormat.AppliesTo(path)
            || (ProtectsMetadata && !path.StartsWithSegments("/health", StringComparison.OrdinalIgnoreCase))
        )
        && path.Value
            is not (IcebergFormat.Tokens or "/v1/login" or "/v1/login/provider" or "/v1/login/kerberos" or "/v1/me" or "/v1/live");

    private static bool HasNeeds(EndpointMetadataCollection? metadata) =>
        metadata is not null
        && (
            metadata.GetMetadata<ClusterNeeds>() is not null
            || metadata.GetMetadata<CallerNeeded>() is not null
            || metadata.GetMetadata<GroupNeeds>() is not null
            || metadata.GetMetadata<TopicNeeds>() is not null
        );

    public static string AddressOf(HttpContext context)
    {
        IPAddress? address = context.Connection.RemoteIpAddress;
        return address is null ? "unknown" : (address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).ToString();
    }

    private TokenUser? Identify(HttpRequest request)
    {
        if (request.Headers.Authorization.Count == 0)
        {
            return FindSignedIn(request);
        }
        if (request.HttpContext.Features.Get<TokenUser>() is { } known)
        {
            return known.ExpiresAt > time.GetUtcNow()
                ? known
                : throw new RequestException(GatewayErrors.Unauthenticated("The token has expired."));
        }
        if (TryReadBasic(request.Headers.Authorization) is not ({ } user, { } password))
        {
            throw new RequestException(
                GatewayErrors.Unauthenticated("Send one Authorization header with Basic and base64-encoded user:password.")
            );
        }
        // Before a cluster is secured, such a header may be the digest of a znode's ACL.
        return users.Verify(user, password) ? new TokenUser(user, DateTimeOffset.MaxValue)
            : options.Trial is not null ? null
            : throw new RequestException(GatewayErrors.Unauthenticated(WrongPassword));
    }

    [LoggerMessage(7110, LogLevel.Warning, "Authentication failed for the HTTP client at {ClientHost}: {Reason}")]
    private static partial void LogFailed(ILogger logger, string clientHost, string reason);

    /// <summary>Returns nulls unless the header has a user and a password.</summary>
    public static (string? User, string? Password) TryReadBasic(string? header)
    {
        if (
            !AuthenticationHeaderValue.TryParse(header, out AuthenticationHeaderValue? value)
            || !value.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase)
            || value.Parameter is not { } base64
        )
        {
            return default;
        }
        byte[] bytes = new byte[base64.Length];
        if (!Convert.TryFromBase64String(base64, bytes, out int count))
        {
            return default;
        }
        try
        {
            string text = StrictUtf8.GetString(bytes, 0, count);
            int colon = text.IndexOf(':', StringComparison.Ordinal);
            return colon > 0 ? (text[..colon], text[(colon + 1)..]) : default;
        }
        catch (DecoderFallbackException)
        {
            return default;
        }
    }
}
