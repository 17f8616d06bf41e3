using System.CommandLine;
using System.Text.Json.Nodes;
using StreamCoord.Api;
using StreamCoord.Api.Models;
using StreamCoord.Cli.Arguments;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Commands;

/// <summary>The equivalent of kafka-client-metrics, and what the clients report.</summary>
internal static class ClientCommands
{
    private static readonly Argument<string> Name = new("name") { Description = "The subscription's name." };
    private static readonly Option<string[]> Metrics = new("--metrics")
    {
        Description = "A prefix of metric names. Default: all. Repeatable.",
    };
    private static readonly Option<long?> Interval = Flags.Duration("--interval", "The time between a client's pushes. Default: 5m.");
    private static readonly Option<string[]> Match = new("--match")
    {
        Description = "A condition that clients must meet, such as 'client_id=orders-.*'. Repeatable.",
    };

    public static CommandGroup All() =>
        new(
            "clients",
            "The software and the latencies that Kafka clients report.",
            [
                (new Command("list", "List the clients that have a subscription. Latencies are average/maximum in ms."), ListAsync),
                (
                    new Command("subscribe", "Create or replace a subscription to clients' metrics.") { Name, Metrics, Interval, Match },
                    SubscribeAsync
                ),
                (new Command("subscriptions", "List the subscriptions."), ListSubscriptionsAsync),
                (new Command("unsubscribe", "Delete a subscription.") { Name }, UnsubscribeAsync),
            ]
        );

    private static async Task<int> ListAsync(Invocation call)
    {
        List<ClientSummary> clients = await call.ListAllAsync(ClientApi.List());
        var columns = new Columns([
            "CLIENT-ID",
            "USER",
            "ADDRESS",
            "SOFTWARE",
            "VERSION",
            .. ClientSummary.LatencyKinds.Select(kind => kind.ToUpperInvariant()),
            "SEEN",
        ]);
        foreach (ClientSummary client in clients)
        {
            columns.Add([
                client.ClientId,
                client.User,
                client.Address,
                client.Software,
                client.Version,
                .. ClientSummary.LatencyKinds.Select(kind => client.FormatLatency(kind) ?? "-"),
                client.HasClosed ? "closed" : $"{Amounts.Duration(client.IdleMs / 1_000.0)} ago",
            ]);
        }
        call.Print(clients, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;
    }

    private static async Task<int> SubscribeAsync(Invocation call)
    {
        var subscription = new MetricsSubscription(
            call.Value(Name),
            call.Value(Metrics) is [_, ..] metrics ? metrics : ["*"],
            call.Value(Interval),
            call.Value(Match)
        );
        await call.SendAsync(ClientApi.Subscribe(call.Value(Name)), ApiClient.Json(subscription));
        call.Print(
            subscription,
            $"Stored the subscription {subscription.Name}. Running clients without another one follow within 5 minutes."
        );
        return ExitCodes.Done;
    }

    private static async Task<int> ListSubscriptionsAsync(Invocation call)
    {
        IReadOnlyList<MetricsSubscription> all = (await call.SendAsync(ClientApi.Subscriptions())).Items;
        var columns = new Columns("NAME", "INTERVAL-MS", "MATCH", "METRICS");
        foreach (MetricsSubscription each in all)
        {
            columns.Add(each.Name, each.IntervalMs, Join(each.Match), Join(each.Metrics));
        }
        call.Print(all, () => columns.WriteTo(call.Out));
        return ExitCodes.Done;

        static string Join(IReadOnlyList<string>? words) => string.Join(',', (words ?? []).DefaultIfEmpty("-"));
    }

    private static async Task<int> UnsubscribeAsync(Invocation call)
    {
        await call.SendAsync(ClientApi.Unsubscribe(call.Value(Name)));
        call.Print(new JsonObject { ["deleted"] = call.Value(Name) }, $"Deleted the subscription {call.Value(Name)}.");
        return ExitCodes.Done;
    }
}
