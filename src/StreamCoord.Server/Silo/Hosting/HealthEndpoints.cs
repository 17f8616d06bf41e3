using StreamCoord.Api.Models;
using StreamCoord.Brokers;
using StreamCoord.Gateway.Http;
using StreamCoord.Gateway.Http.Cluster;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Partitions;
using StreamCoord.Partitions;
using StreamCoord.Problems;

namespace StreamCoord.Silo.Hosting;

/// <summary>The health check endpoints.</summary>
internal static class HealthEndpoints
{
    private static readonly string[] Methods = ["GET", "HEAD"];

    /// <summary>
    /// <c>GET /health/live</c>: 200 while the process responds. <c>GET /health/ready</c>: 200 while the silo can serve, otherwise 503.
    /// <c>GET /health/in-sync</c>: like ready, but only once all local replicas have caught up; for rolling restarts. <c>GET
    /// /health/problems</c>: one line for each problem of the cluster, or with <c>?scope=silo</c> for those that this silo knows by itself.
    /// <c>GET /health/safe-to-stop</c>: 200 if the other silos can do without this one, otherwise 409 with the reasons. A proxy that cannot
    /// reach the silo answers with 503 itself.
    /// </summary>
    public static void MapHealth(this IEndpointRouteBuilder routes)
    {
        var checks = new TopicLookups<StopVerdict?>();
        routes.MapMethods("/health/live", Methods, static context => AnswerAsync(context, StatusCodes.Status200OK, "live"));
        routes.MapMethods("/health/ready", Methods, static context =>
            context.RequestServices.GetRequiredService<Readiness>().IsReady
                ? AnswerAsync(context, StatusCodes.Status200OK, "ready")
                : AnswerAsync(context, StatusCodes.Status503ServiceUnavailable, "not ready")
        );
        routes.MapMethods("/health/problems", Methods, AnswerProblemsAsync);
        routes.MapMethods("/health/in-sync", Methods, static context =>
            context.RequestServices.GetRequiredService<Readiness>().IsInSync(context.RequestServices.GetRequiredService<ILocalReplicas>())
                ? AnswerAsync(context, StatusCodes.Status200OK, "in sync")
                : AnswerAsync(context, StatusCodes.Status503ServiceUnavailable, "not in sync")
        );
        routes.MapMethods("/health/safe-to-stop", Methods, context => AnswerStopAsync(context, checks));
    }

    // Needs no login and reads every partition's row, so concurrent requests share one check.
    private static async Task AnswerStopAsync(HttpContext context, TopicLookups<StopVerdict?> checks)
    {
        IStopCheck check = context.RequestServices.GetRequiredService<IStopCheck>();
        NodeId self = context.RequestServices.GetRequiredService<ClusterIdentity>().NodeId;
        await (
            (await checks.CallAsync("", () => check.CheckAsync(self)))?.Obstacles is [_, ..] obstacles
                ? AnswerAsync(
                    context,
                    StatusCodes.Status409Conflict,
                    context.RequestServices.GetRequiredService<HttpAuthentication>().ProtectsMetadata
                        ? $"Not safe to stop. Run 'streamcoord cluster safe-to-stop {self}' for the reasons."
                        : string.Join('\n', obstacles)
                )
                : AnswerAsync(context, StatusCodes.Status200OK, "safe to stop")
        );
    }

    private static async Task AnswerProblemsAsync(HttpContext context)
    {
        IClusterProblems problems = context.RequestServices.GetRequiredService<IClusterProblems>();
        IReadOnlyList<ClusterProblem> all = context.Request.Query["scope"] == "silo" ? problems.ListOwn() : await problems.ListAsync();
        HttpAuthentication authentication = context.RequestServices.GetRequiredService<HttpAuthentication>();
        IReadOnlyList<Problem> shown = authentication.IsEnabled
            ? ProblemView.ForAnyone(
                authentication.ProtectsMetadata ? [.. all.Select(each => each with { Kind = each.Kind with { HasNames = true } })] : all,
                hidesNames: !authentication.MayAnyoneDescribeCluster(context)
            )
            : ProblemView.Of(all, _ => true);
        await AnswerAsync(
            context,
            StatusCodes.Status200OK,
            string.Join('\n', shown.Select(problem => problem.Describe().ReplaceLineEndings(" ")))
        );
    }

    private static Task AnswerAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain";
        return context.Response.WriteAsync(text);
    }
}
