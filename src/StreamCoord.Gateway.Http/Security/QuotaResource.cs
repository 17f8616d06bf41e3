using System.Net;
using StreamCoord.Api.Models;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Security;

/// <summary><c>/v1/quotas</c>.</summary>
internal sealed class QuotaResource(ISecurityStore store)
{
    public Task<Page<Quota>> ListAsync(HttpContext context)
    {
        IEnumerable<Quota> quotas = store.Current.Quotas.All.Select(entry => new Quota(
            entry.Key.User,
            entry.Key.ClientId,
            entry.Key.Ip,
            entry.Value.ToDictionary(limit => limit.Key.Name(), limit => (double?)limit.Value)
        ));
        return Task.FromResult(ListQuery.Of(context).Apply(quotas, NameOf, ("name", NameOf)));

        static string NameOf(Quota quota) => $"{quota.User} {quota.ClientId} {quota.Ip}";
    }

    public async Task PatchAsync(HttpContext context)
    {
        Quota quota = await JsonBody.ReadAsync<Quota>(context);
        bool isAddress = quota.Ip is not null;
        if (isAddress == (quota.User ?? quota.ClientId) is not null || quota.Limits is not { Count: > 0 })
        {
            throw Invalid("Specify limits, and either a user, a client_id, both, or an ip.");
        }
        if (quota.Ip is { Length: > 0 } ip && !IPAddress.TryParse(ip, out _))
        {
            throw Invalid($"'{ip}' is not a valid IP address.");
        }
        Dictionary<QuotaKind, double?> changes = [];
        foreach ((string name, double? value) in quota.Limits)
        {
            if (QuotaKinds.Find(name) is not { } kind || kind.IsOfAddress() != isAddress)
            {
                throw Invalid($"This entity type does not support the quota '{name}'.");
            }
            changes[kind] = value is { } limit && kind.Check(limit) is { } problem ? throw Invalid(problem) : value;
        }
        StoreOutcome outcome = await store.AlterQuotasAsync(new QuotaEntity(quota.User, quota.ClientId, quota.Ip), changes);
        RequestException.ThrowIfFailed(outcome.Error, outcome.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static RequestException Invalid(string message) => new(GatewayErrors.InvalidRequest(message));
}
