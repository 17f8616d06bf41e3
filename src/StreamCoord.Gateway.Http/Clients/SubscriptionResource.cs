using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.ClientMetrics;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Clients;

/// <summary><c>/v1/client-subscriptions</c>.</summary>
internal static class SubscriptionResource
{
    public static async Task<Page<MetricsSubscription>> ListAsync(HttpContext context)
    {
        MetricsSubscription[] all =
        [
            .. (await StoreOf(context).ListAsync())
                .OrderBy(each => each.Key, StringComparer.Ordinal)
                .Select(each => Describe(each.Key, each.Value)),
        ];
        return new Page<MetricsSubscription>(all, all.Length);
    }

    public static async Task PutAsync(HttpContext context)
    {
        MetricsSubscription body = await JsonBody.ReadAsync<MetricsSubscription>(context);
        if (Join(body.Metrics) is not { } metrics)
        {
            throw new RequestException(GatewayErrors.InvalidRequest("Specify metrics, with at least one prefix of metric names or *."));
        }
        await AlterAsync(
            context,
            [
                new(SubscriptionConfigs.Metrics, metrics),
                new(SubscriptionConfigs.IntervalMs, body.IntervalMs?.ToString(CultureInfo.InvariantCulture)),
                new(SubscriptionConfigs.Match, Join(body.Match)),
            ]
        );
    }

    public static async Task DeleteAsync(HttpContext context)
    {
        if (!(await StoreOf(context).ListAsync()).ContainsKey(NameOf(context)))
        {
            RequestException.Throw(GatewayErrors.NotFound($"There is no subscription '{NameOf(context)}'."));
        }
        await AlterAsync(context, [.. SubscriptionConfigs.All.Select(config => new ConfigChange(config.Name, null))]);
    }

    private static ISubscriptions StoreOf(HttpContext context) => context.RequestServices.GetRequiredService<ISubscriptions>();

    private static string NameOf(HttpContext context) => RequestParameters.Route(context, "subscription");

    private static string? Join(IReadOnlyList<string>? words) => string.Join(',', words ?? []).Trim() is [_, ..] text ? text : null;

    private static async Task AlterAsync(HttpContext context, IReadOnlyList<ConfigChange> changes)
    {
        ConfigReply reply = await StoreOf(context).AlterAsync(NameOf(context), changes, validateOnly: false);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static MetricsSubscription Describe(string name, IReadOnlyDictionary<string, string> configs) =>
        new(
            name,
            TopicConfigDefinition.SplitWords(configs.GetValueOrDefault(SubscriptionConfigs.Metrics, "")),
            configs.TryGetValue(SubscriptionConfigs.IntervalMs, out string? intervalMs)
                ? int.Parse(intervalMs, CultureInfo.InvariantCulture)
                : SubscriptionConfigs.IntervalMsDefault,
            TopicConfigDefinition.SplitWords(configs.GetValueOrDefault(SubscriptionConfigs.Match, ""))
        );
}
