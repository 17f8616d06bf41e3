using System.Buffers.Text;
using System.Net;
using System.Net.Http.Headers;
using StreamCoord.Security;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.Http.ZNodes;

/// <summary>
/// The steps shared by all znode requests: identifying the caller, waiting for the requested state, and handling the reply. Thread-safe.
/// </summary>
internal sealed class ZNodeRequests(ICoordination coordination, ZNodeOptions options, HttpAuthentication authentication, TimeProvider time)
{
    private const string ZxidHeader = "X-Zxid";
    private const string PasswordHeader = "X-Session-Password";
    private const int PasswordBytes = 16;

    /// <summary>How long a read waits for the requested state. A silo lags this much only if it is cut off from the cluster.</summary>
    private static readonly TimeSpan AppliedWaitMax = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Identifies the caller by IP address, Basic credentials (as <c>digest</c>) and the session in the query string. Counts as a heartbeat
    /// for that session.
    /// </summary>
    public async Task<ZNodeCaller> CallerAsync(HttpContext context)
    {
        if (!Admits(context))
        {
            await (context.Request.Headers.Authorization.Count > 0 ? authentication.DelayFailureAsync(context) : Task.CompletedTask);
            RequestException.Throw(
                ZNodeErrors.Unauthenticated(
                    "ZooKeeper:RequiredAuthSchemes keeps clients without a login away from znodes. "
                        + "Log in as a Kafka user, which needs Authorization:Enabled."
                )
            );
        }
        ZNodeCaller caller = new ZNodeCaller(SessionId.None, IdentitiesOf(context)).Through(HttpOrigins.ListenerOf(context));
        if (
            (context.Caller()?.Name ?? context.Features.Get<TokenUser>()?.Name ?? authentication.FindSignedIn(context.Request)?.Name) is
            { } user
        )
        {
            caller = caller with { Origin = caller.Origin! with { User = user } };
        }
        if (authentication.ProtectsMetadata && authentication.FindUser(context) is { } reader)
        {
            caller = caller with { Identities = [.. caller.Identities, .. ZNodePrincipals.IdentitiesOf(reader)] };
        }
        if (ZNodeParameters.Query(context, "session") is not { } text)
        {
            return caller;
        }
        SessionGrant session = await ResumeSessionAsync(context, text);
        return caller with { Session = session.Session };
    }

    /// <summary>Whether the client has a login, or what a ZooKeeper client needs in order to be served.</summary>
    public bool Admits(HttpContext context) =>
        authentication.RequiredSchemes is not { } schemes
        || IdentitiesOf(context).Any(identity => identity.Scheme == "super" || schemes.Contains(identity.Scheme))
        || authentication.FindUser(context) is not null;

    /// <summary>Resumes a session using the request's session password. Counts as a heartbeat.</summary>
    public async Task<SessionGrant> ResumeSessionAsync(HttpContext context, string text)
    {
        SessionId session = ZNodeParameters.Session(text);
        ZNodeReply reply = await AskAsync(() => coordination.ResumeSessionAsync(session, PasswordOf(context), timeoutMs: null));
        Note(context, reply);
        return reply.Session
            ?? throw new RequestException(ZNodeErrors.Of(ZNodeError.SessionExpired, $"Session {session} no longer exists."));
    }

    /// <summary>Waits for the state that a read asks for with <c>min_zxid</c> and <c>sync</c>.</summary>
    public async Task AwaitStateAsync(HttpContext context)
    {
        Zxid? minZxid = ZNodeParameters.ZxidOf(context, "min_zxid");
        if (ZNodeParameters.Flag(context, "sync"))
        {
            await SyncAsync(context.RequestAborted);
        }
        if (minZxid is { } zxid)
        {
            await WaitAppliedAsync(zxid, context.RequestAborted);
        }
    }

    /// <summary>Waits, with a timeout, until this silo has applied a transaction.</summary>
    public async Task WaitAppliedAsync(Zxid zxid, CancellationToken stop)
    {
        if (coordination.AppliedZxid >= zxid)
        {
            return;
        }
        using var limit = new CancellationTokenSource(AppliedWaitMax, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stop);
        try
        {
            await coordination.WaitAppliedAsync(zxid, either.Token);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            RequestException.Throw(
                ZNodeErrors.NotYet(
                    $"This silo has applied the transactions up to {coordination.AppliedZxid} and not yet {zxid}. Nothing was read; "
                        + $"try again, or use another silo."
                )
            );
        }
    }

    /// <summary>Runs an operation and throws if it fails.</summary>
    public async Task<ZNodeReply> SendAsync(HttpContext context, ZNodeCaller caller, ZNodeOperation operation)
    {
        ZNodeCaller user = WithUser(context, caller, operation);
        ZNodeReply reply = await (
            HeldState.Of(context) is [_, ..] held
                ? HeldZNodes.SendAsync(held, operation, each => AskAsync(user, each))
                : AskAsync(user, operation)
        );
        await RequireLoginAsync(context, user, operation, reply);
        Note(context, reply);
        return reply;
    }

    /// <summary>Adds the authenticated Kafka user to the caller's identities if the operation may need that user's permissions.</summary>
    public ZNodeCaller WithUser(HttpContext context, ZNodeCaller caller, ZNodeOperation operation) =>
        operation is WriteOperation write
        && ServiceZNodes.MayNeedRight(write, options.ServiceRoot)
        && authentication.FindUser(context) is { } user
            ? caller with
            {
                Identities = [.. caller.Identities, .. ZNodePrincipals.IdentitiesOf(user)],
                Origin = HttpOrigins.Of(context) with { User = user.Name },
            }
            : caller;

    /// <summary>Responds with 401 if an unauthenticated caller was denied a change to the service's own znodes.</summary>
    public async Task RequireLoginAsync(HttpContext context, ZNodeCaller caller, ZNodeOperation operation, ZNodeReply reply)
    {
        if (
            reply.Error == ZNodeError.NoAuth
            && authentication.IsEnabled
            && operation is WriteOperation write
            && ServiceZNodes.MayNeedRight(write, options.ServiceRoot)
            && !caller.Identities.Any(identity => identity.Scheme == ZNodePrincipals.Scheme)
        )
        {
            if (context.Request.Headers.Authorization.Count > 0)
            {
                await authentication.DelayFailureAsync(context);
            }
            RequestException.Throw(ZNodeErrors.Unauthenticated($"{reply.Message} Log in as a Kafka user with Basic authentication."));
        }
    }

    /// <summary>Runs an operation. Errors, including an unknown outcome, are returned in the reply.</summary>
    public Task<ZNodeReply> AskAsync(ZNodeCaller caller, ZNodeOperation operation) =>
        AskAsync(() => coordination.RequestAsync(caller, operation));

    /// <summary>Returns the validated znode path in the URL.</summary>
    public string Path(HttpContext context)
    {
        string path = ZNodeAddress.PathOf(context);
        if (coordination.CheckPath(path) is { } problem)
        {
            RequestException.Throw(ZNodeErrors.BadArguments(problem));
        }
        return path;
    }

    /// <summary>Returns the validated path of a create. If its ACL is invalid too, that is the error, as in ZooKeeper.</summary>
    public async Task<string> PathToCreateAsync(HttpContext context, IReadOnlyList<AclEntry> acl)
    {
        // Only the tree validates ACLs. Creating the root does that and changes nothing, so the invalid path is never sent.
        if (
            !ReferenceEquals(acl, AclEntry.Open)
            && coordination.CheckPath(ZNodeAddress.PathOf(context)) is not null
            && await AskAsync(await CallerAsync(context), new CreateOperation("/", null, acl)) is { Error: ZNodeError.InvalidAcl } refusal
        )
        {
            Note(context, refusal);
        }
        return Path(context);
    }

    /// <summary>Returns the caller, and the znode in the query parameter <c>path</c>.</summary>
    public async Task<(ZNodeCaller Caller, string Path)> QueryAsync(HttpContext context)
    {
        string path = ZNodeParameters.Query(context, "path") ?? "/";
        return coordination.CheckPath(path) is { } problem
            ? throw new RequestException(ZNodeErrors.BadArguments(problem))
            : (await CallerAsync(context), path);
    }

    public async Task RequireReadableOrMissingAsync(ZNodeCaller caller, string path)
    {
        if (await AskAsync(caller, new ExistsOperation(path)) is { Error: not ZNodeError.NoNode } reply)
        {
            ZNodeErrors.ThrowIfFailed(reply);
        }
    }

    /// <summary>Sets the X-Zxid response header, and throws if the reply is an error.</summary>
    public static void Note(HttpContext context, ZNodeReply reply)
    {
        if (reply.Zxid != Zxid.Zero)
        {
            context.Response.Headers[ZxidHeader] = reply.Zxid.ToString();
        }
        if (reply.Results is { } results && !reply.IsOk)
        {
            throw new RequestException(
                ZNodeErrors
                    .Of(reply.Error, reply.Message)
                    .With(problem => problem with { Results = [.. results.Select(result => result.Error.ToString())] })
            );
        }
        if (reply is { Error: ZNodeError.ConnectionLoss, Message: { } cause } && HttpMethods.IsGet(context.Request.Method))
        {
            // The usual advice is about a change that may have happened.
            throw new RequestException(ZNodeErrors.Of(reply.Error, cause) with { Detail = cause });
        }
        ZNodeErrors.ThrowIfFailed(reply);
    }

    /// <summary>Waits until this silo has applied every write that was committed before the call.</summary>
    public async Task SyncAsync(CancellationToken stop)
    {
        try
        {
            await coordination.SyncAsync().WaitAsync(AppliedWaitMax, time, stop);
        }
        catch (Exception exception) when (FailureTranslation.Expected(exception) is { IsRetriable: true })
        {
            RequestException.Throw(
                ZNodeErrors.NotYet("This silo timed out while syncing to the latest transaction. Nothing was read; try again.")
            );
        }
    }

    /// <summary>Maps an unresponsive cluster to ConnectionLoss, because the outcome is unknown.</summary>
    private static async Task<ZNodeReply> AskAsync(Func<Task<ZNodeReply>> ask)
    {
        try
        {
            return await ask();
        }
        catch (Exception exception) when (FailureTranslation.Expected(exception) is { IsRetriable: true } error)
        {
            return ZNodeReply.Refused(ZNodeError.ConnectionLoss, error.Detail);
        }
    }

    private List<AuthIdentity> IdentitiesOf(HttpContext context)
    {
        var identities = new List<AuthIdentity>();
        if (context.Connection.RemoteIpAddress is { } address)
        {
            IPAddress plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
            identities.Add(new AuthIdentity("ip", plain.ToString()));
        }
        if (context.Features.Get<TokenUser>() is not null)
        {
            // A verified access token identifies a Kafka user (see WithUser) and has no digest identity.
            return identities;
        }
        foreach (string? text in context.Request.Headers.Authorization)
        {
            byte[] user = BasicUser(text);
            ZNodeError error = coordination.Authenticate("digest", user, out IReadOnlyList<AuthIdentity> proved);
            if (error != ZNodeError.Ok)
            {
                RequestException.Throw(ZNodeErrors.Of(error, "The user and password in the Authorization header were rejected."));
            }
            identities.AddRange(proved);
        }
        return identities;
    }

    private static byte[] BasicUser(string? text)
    {
        byte[] user = [];
        bool isBasic =
            AuthenticationHeaderValue.TryParse(text, out AuthenticationHeaderValue? header)
            && header.Scheme.Equals("Basic", StringComparison.OrdinalIgnoreCase)
            && TryDecode(header.Parameter, out user)
            && user.Contains((byte)':');
        return isBasic
            ? user
            : throw new RequestException(
                ZNodeErrors.Of(ZNodeError.AuthFailed, "The Authorization header must contain Basic and base64-encoded user:password.")
            );
    }

    private static byte[] PasswordOf(HttpContext context)
    {
        string text = context.Request.Headers[PasswordHeader].ToString();
        return TryDecode(text, out byte[] password) && password.Length == PasswordBytes
            ? password
            : throw new RequestException(
                ZNodeErrors.Of(
                    ZNodeError.AuthFailed,
                    $"The {PasswordHeader} header must contain the session's {PasswordBytes}-byte password in base64."
                )
            );
    }

    private static bool TryDecode(string? base64, out byte[] bytes)
    {
        bytes = [];
        if (base64 is null || !Base64.IsValid(base64))
        {
            return false;
        }
        bytes = Convert.FromBase64String(base64);
        return true;
    }
}
