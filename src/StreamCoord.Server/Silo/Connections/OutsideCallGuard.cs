using System.Collections.Frozen;
using Orleans.Serialization.Invocation;
using StreamCoord.Events;
using StreamCoord.Logins;
using StreamCoord.Security;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Connections;

/// <summary>
/// Authorizes every grain call on this silo. Calls from silos are allowed; calls from apps need the permissions in
/// <see cref="GrainRights"/>. The caller's identity does not flow to nested calls. Thread-safe.
/// </summary>
internal sealed partial class OutsideCallGuard(
    ClusterSecret secret,
    OrleansSettings settings,
    AuthorizationOptions authorization,
    OutsideCallers callers,
    AppGrains grains,
    AnonymousCallGuard anonymous,
    TimeProvider time,
    ILogger<OutsideCallGuard> logger,
    IEventLog? events = null,
    UserTraffic? traffic = null
) : IIncomingGrainCallFilter
{
    /// <summary>
    /// Interfaces that need no call mark: the cluster manifest, which clients request from their gateway, and grain timers, which arrive as
    /// calls but cannot be invoked remotely.
    /// </summary>
    private static readonly FrozenSet<string> OpenInterfaces =
    [
        "Orleans.Runtime.IClusterManifestSystemTarget",
        "Orleans.Runtime.IGrainTimerInvoker",
    ];

    /// <summary>Orleans calls it when an app cancels a call. It names the app's random id, so no app can cancel another's.</summary>
    private const string Cancellation = "Orleans.Runtime.IGrainCallCancellationExtension";

    private readonly RefusalLogThrottle _refusals = new(time);

    /// <inheritdoc/>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (RequestContext.Get(SiloCallMarks.Key) is { } mark && secret.IsCallMark(mark))
        {
            RequestContext.Remove(SiloCallMarks.Key);
            return context.Invoke();
        }
        string? caller = RequestContext.Get(GatewayLogin.CallerKey) as string;
        RequestContext.Remove(GatewayLogin.CallerKey);
        // An observer's id is known only to its creator.
        if (context.TargetId.Type.IsClient())
        {
            return context.Invoke();
        }
        if (authorization.Enabled && (caller is not null || !settings.TakesPlaintext))
        {
            return CheckAsync(context, caller);
        }
        // While plaintext is accepted, a call without a mark may also come from a silo.
        return settings.TakesPlaintext ? anonymous.Invoke(context) : anonymous.CheckAsync(context);
    }

    private async Task CheckAsync(IIncomingGrainCallContext context, string? sealedCaller)
    {
        (Type grain, string method) = (context.Request.GetInterfaceType(), context.MethodName);
        if (OpenInterfaces.Contains(grain.FullName!))
        {
            await context.Invoke();
            return;
        }
        if (await callers.FindAsync(sealedCaller) is not { } access)
        {
            // A call that has waited for a new connection has the token of the previous one. Clients retry an OrleansException.
            string refusal = $"{grain.Name}.{method} {GatewayLogin.NotLoggedIn}";
            throw sealedCaller is null
                ? new UnauthorizedAccessException($"{refusal}. Set StreamCoordClientOptions.Security, or call UseStreamCoordSecurity.")
                : new OrleansException($"{refusal} since this silo started. It was not executed, so retry it.");
        }
        if (grain.FullName == Cancellation)
        {
            await context.Invoke();
            return;
        }
        if (grains.FindRight(grain, method, context.TargetId) is not { } right)
        {
            Tell(access, grain, method);
            throw new UnauthorizedAccessException($"Only silos may call {grain.Name}.{method}.");
        }
        if (callers.IsDeleted(access.Caller))
        {
            Refuse(
                context,
                right,
                ErrorCode.SaslAuthenticationFailed,
                $"The user '{access.Caller.Principal.Name}' was deleted. Create it again, or restart the app as another user."
            );
            return;
        }
        // Replaces any origin that the app has sent.
        Origin.Current = new Origin(access.Caller.Principal.Name, access.Caller.Host, Origin.Grains);
        var call = new OutsideCall(access, context.TargetId.Key.ToString()!, context.Request.GetArgument);
        if (right.Check(call) is not ErrorCode.None and var error)
        {
            string message = call.Missing is { } missing
                ? $"Access control lists do not allow {access.Caller.Principal} the operation {missing}. See 'streamcoord acls'."
                : $"Access control lists do not allow {access.Caller.Principal} to call {grain.Name}.{method} of '{call.Key}'.";
            if (events?.Admits(SubjectKinds.User, message.GetHashCode(StringComparison.Ordinal)) == true)
            {
                events.Decided(SubjectKinds.User, access.Caller.Principal.Name, $"Denied a request from {access.Caller.Host}: {message}");
            }
            Refuse(context, right, error, message);
            return;
        }
        if (right.Instead?.Invoke(call, context.Grain) is { } other)
        {
            context.Response = Response.FromResult(await other);
            return;
        }
        if (right.NamesCaller)
        {
            context.Request.SetArgument(0, access.Caller.ZNodeCaller);
        }
        if (right.Identify is { } identify)
        {
            context.Request.SetArgument(0, identify(call));
        }
        OutsideCall.Current = call;
        traffic?.AddIn(access.Caller.Principal.Name, CarriedRecords.BytesIn(context.Request));
        await context.Invoke();
        traffic?.AddOut(access.Caller.Principal.Name, CarriedRecords.BytesOut(context.Response));
        if (right.Show is { } show && context.Response is { Result: { } reply })
        {
            context.Response = Response.FromResult(show(access with { Filters = true }, reply));
        }
    }

    private static void Refuse(IIncomingGrainCallContext context, GrainRight right, ErrorCode error, string message) =>
        context.Response = Response.FromResult(right.Refuse?.Invoke(error, message) ?? throw new UnauthorizedAccessException(message));

    private void Tell(OutsideAccess access, Type grain, string method)
    {
        if (_refusals.TryLog(out int suppressed))
        {
            LogRefused(logger, access.Caller.Principal, access.Caller.Host, grain.Name, method, suppressed);
        }
    }

    [LoggerMessage(
        5143,
        LogLevel.Warning,
        "{User} at {ClientHost} called {Grain}.{Method}, which only silos may call ({Suppressed} similar calls not logged)."
    )]
    private static partial void LogRefused(ILogger logger, Principal user, string clientHost, string grain, string method, int suppressed);
}
