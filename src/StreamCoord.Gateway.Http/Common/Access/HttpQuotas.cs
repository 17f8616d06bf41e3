using System.Globalization;
using Microsoft.AspNetCore.Http.Features;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Enforces the user's Kafka quotas on HTTP requests. A request far over quota gets 429 with the time to wait; one slightly over is
/// delayed. Also rechecks permissions while records are transferred. Thread-safe.
/// </summary>
internal sealed class HttpQuotas(ClientQuotas quotas, HttpAuthentication authentication, TimeProvider time, UserTraffic? traffic = null)
{
    /// <summary>HTTP clients have no client id, so only user quotas apply.</summary>
    private const string NoClientId = "";

    /// <summary>
    /// The longest server-side delay. Longer waits are left to the client, so they use neither its connection nor its timeout.
    /// </summary>
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(1);

    /// <summary>Serves a request, after a delay if it is throttled.</summary>
    /// <exception cref="RequestException">The quota is exceeded; the client must retry later.</exception>
    public Task ServeAsync(HttpContext context, RequestDelegate next)
    {
        RecordTransfer? transfer = RecordTransfer.Of(context.GetEndpoint());
        Principal? caller = context.Caller();
        bool hasQuotas = !quotas.IsEmpty && (transfer is not null || caller is not null);
        return hasQuotas || (transfer is not null && caller is not null)
            ? ServeGuardedAsync(context, next, transfer, (caller ?? Principal.Anonymous).Name)
            : next(context);
    }

    /// <summary>Whether any quota is set.</summary>
    public bool HasQuotas => !quotas.IsEmpty;

    /// <summary>Charges partition creations or deletions to the user's mutation quota.</summary>
    /// <exception cref="RequestException">The quota is exhausted. Nothing was changed; the client must retry later.</exception>
    public void TakeMutations(HttpContext context, int partitionCount)
    {
        string user = (context.Caller() ?? Principal.Anonymous).Name;
        (bool isTaken, TimeSpan wait) = quotas.Mutate(user, NoClientId, partitionCount, isStrict: true, RolesOf(context));
        if (!isTaken)
        {
            traffic?.AddThrottle(user, wait);
            throw Throttled(QuotaKind.ControllerMutationRate, user, wait);
        }
    }

    /// <summary>Creates the guard that counts a request's records against its caller's quota.</summary>
    public TransferGuard CreateGuard(HttpContext context, RecordTransfer transfer)
    {
        string user = (context.Caller() ?? Principal.Anonymous).Name;
        IReadOnlySet<string>? roles = RolesOf(context);
        return new TransferGuard(context, authentication, bytes => quotas.Record(transfer.Kind, user, NoClientId, bytes, roles), time)
        {
            Counted = (bytes, wait) =>
            {
                traffic?.Add(transfer.Kind, user, bytes);
                traffic?.AddThrottle(user, wait);
            },
        };
    }

    private static IReadOnlySet<string>? RolesOf(HttpContext context) => context.Features.Get<HttpCaller>()?.ClaimedRoles;

    private static RequestException Throttled(QuotaKind kind, string user, TimeSpan wait) =>
        new(
            GatewayErrors.Throttled(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"User '{user}' exceeded the {kind.Name()} quota. Retry in {Math.Ceiling(wait.TotalSeconds)} s."
                ),
                wait
            )
        );

    private async Task ServeGuardedAsync(HttpContext context, RequestDelegate next, RecordTransfer? transfer, string user)
    {
        IHttpResponseBodyFeature? unguarded = context.Features.Get<IHttpResponseBodyFeature>();
        TimeSpan wait = quotas.Record(QuotaKind.RequestPercentage, user, NoClientId, 0, RolesOf(context));
        wait = wait < WaitMax ? wait : WaitMax;
        if (transfer is not null)
        {
            TimeSpan ofBytes = quotas.Record(transfer.Kind, user, NoClientId, 0, RolesOf(context));
            if (ofBytes > WaitMax)
            {
                traffic?.AddThrottle(user, ofBytes);
                throw Throttled(transfer.Kind, user, ofBytes);
            }
            wait = ofBytes > wait ? ofBytes : wait;
            Guard(context, transfer);
        }
        if (wait > TimeSpan.Zero)
        {
            traffic?.AddThrottle(user, wait);
            await Task.Delay(wait, time, context.RequestAborted);
        }
        long begun = time.GetTimestamp();
        Task served = next(context);
        quotas.Record(QuotaKind.RequestPercentage, user, NoClientId, time.GetElapsedTime(begun).TotalSeconds * 100, RolesOf(context));
        try
        {
            await served;
        }
        catch
        {
            // The response that reports a revoked permission must not need it.
            context.Features.Set(unguarded);
            throw;
        }
    }

    private void Guard(HttpContext context, RecordTransfer transfer)
    {
        TransferGuard guard = CreateGuard(context, transfer);
        if (transfer == RecordTransfer.Out)
        {
            context.Features.Set<IHttpResponseBodyFeature>(
                new GuardedWriter(context.Features.GetRequiredFeature<IHttpResponseBodyFeature>(), guard)
            );
            return;
        }
        var reader = new GuardedReader(context.Request.BodyReader, guard);
        context.Request.Body = reader.AsStream(leaveOpen: true);
        context.Features.Set<IRequestBodyPipeFeature>(reader);
    }
}
