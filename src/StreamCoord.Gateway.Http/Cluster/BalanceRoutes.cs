using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>The routes that show and control healing and balancing. Each change returns the new status.</summary>
internal static class BalanceRoutes
{
    private const string Tag = "Balancing";
    private const string Maintenance = "/v1/brokers/{broker}/maintenance";

    // In the order of BalanceMode.
    private static readonly string[] Modes = ["off", "on-join", "continuous"];

    public static void MapBalanceRoutes(this IEndpointRouteBuilder routes)
    {
        var describe = new ClusterNeeds(AclOperation.Describe);
        routes.MapQuery("/v1/balance", context => CallAsync(context, DescribeAsync), Tag, "Get the settings and progress", describe);
        routes.MapModel(
            "GET",
            "/v1/balance/plan",
            context => CallAsync(context, async balancer => ModelOf(await balancer.PlanAsync())),
            Tag,
            "Get the first 1,000 moves that continuous balancing would make now",
            describe
        );
        MapChange(
            "POST",
            "/v1/balance:configure",
            ConfigureAsync,
            "Set the mode or the throttle",
            new ApiParameter("mode", ParameterKind.Text, "off, on-join or continuous."),
            new ApiParameter("bytes_per_second", ParameterKind.Number, "The throttle per silo; 0 for none.")
        );
        MapChange("POST", "/v1/balance:pause", (_, balancer) => balancer.PauseAsync(cancelsMoves: false), "Start no further moves");
        MapChange(
            "POST",
            "/v1/balance:cancel",
            (_, balancer) => balancer.PauseAsync(cancelsMoves: true),
            "Undo the running moves, and pause"
        );
        MapChange("POST", "/v1/balance:resume", (_, balancer) => balancer.ResumeAsync(), "End a pause");
        MapChange("DELETE", "/v1/balance/pins/{topic}", ReleaseAsync, "Let the balancer move a topic's explicitly assigned partitions");
        MapChange("PUT", Maintenance, SetMaintenanceAsync, "Keep a broker's replicas where they are");
        MapChange("DELETE", Maintenance, SetMaintenanceAsync, "Return a broker in maintenance, or a drained one, to service");

        void MapChange(string method, string path, Func<HttpContext, IBalancer, Task> change, string summary, params object[] metadata) =>
            routes.MapModel(method, path, context => CallAsync(context, async balancer =>
                    {
                        await change(context, balancer);
                        return await DescribeAsync(balancer);
                    }), Tag, summary, [new ClusterNeeds(AclOperation.Alter), .. metadata]);
    }

    private static async Task<T> CallAsync<T>(HttpContext context, Func<IBalancer, Task<T>> call)
    {
        IBalancer balancer = context.RequestServices.GetService<IBalancer>()
            ?? throw new RequestException(GatewayErrors.NotFound("This host has no balancer. Use the HTTP listener of a silo."));
        try
        {
            return await call(balancer);
        }
        catch (IOException failure)
        {
            throw new RequestException(GatewayErrors.Unavailable(failure.Message));
        }
    }

    private static async Task<BalanceSummary> DescribeAsync(IBalancer balancer)
    {
        BalanceStatus status = await balancer.DescribeAsync();
        return new BalanceSummary(
            Modes[(int)status.Mode],
            status.IsPaused,
            status.BytesPerSecond,
            status.Maintenance,
            status.Drained,
            ModelOf(status.Work),
            status.SecondsLeft
        );
    }

    private static Task ConfigureAsync(HttpContext context, IBalancer balancer)
    {
        BalanceMode? mode = RequestParameters.Query(context, "mode") is null
            ? null
            : (BalanceMode)Array.IndexOf(Modes, RequestParameters.Choice(context, "mode", Modes));
        long? bytesPerSecond = RequestParameters.OptionalNumber(context, "bytes_per_second");
        return (mode is null && bytesPerSecond is null) || bytesPerSecond < 0
            ? throw new RequestException(GatewayErrors.InvalidRequest("Give 'mode', or 'bytes_per_second' as 0 or more, or both."))
            : balancer.ConfigureAsync(mode, bytesPerSecond);
    }

    private static async Task ReleaseAsync(HttpContext context, IBalancer balancer)
    {
        string topic = RequestParameters.Topic(context);
        if (!await balancer.ReleaseAsync(topic))
        {
            throw new RequestException(GatewayErrors.Of(ErrorCode.UnknownTopicOrPartition, $"There is no topic '{topic}'."));
        }
    }

    private static async Task SetMaintenanceAsync(HttpContext context, IBalancer balancer)
    {
        NodeId broker = RequestParameters.Broker(context);
        if (!await balancer.SetMaintenanceAsync(broker, HttpMethods.IsPut(context.Request.Method)))
        {
            throw new RequestException(GatewayErrors.NotFound($"Broker {broker} is not a member of this cluster. Check its id."));
        }
    }

    private static BalanceWork ModelOf(BalancePlan plan) =>
        new(
            [.. plan.Moves.Select(move => new PartitionMove(move.Topic, move.Partition, move.From, move.To, move.Reason, move.BytesLeft))],
            plan.MovesLeft,
            plan.BytesLeft,
            plan.Waiting,
            plan.Unmet
        );
}
