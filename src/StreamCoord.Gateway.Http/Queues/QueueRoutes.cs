using Microsoft.AspNetCore.Routing;
using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Http.Queues;

/// <summary>The routes of work queues, which are share groups.</summary>
internal static class QueueRoutes
{
    private const string Tag = "Work queues";
    private const string Json = "application/json";
    private const string Queue = "/v1/queues/{group}";

    private static readonly GroupNeeds Reads = new(AclOperation.Read);
    private static readonly ApiAnswer Done = new(StatusCodes.Status204NoContent, null, "Committed.");

    public static void MapQueueRoutes(this IEndpointRouteBuilder routes)
    {
        routes.MapQuery("/v1/queues", context => Queues(context).ListAsync(context), Tag, "List share groups", [.. ListQuery.Parameters]);
        routes.MapQuery(
            Queue,
            context => Queues(context).GetAsync(context),
            Tag,
            "Get a share group's depth by partition",
            new GroupNeeds(AclOperation.Describe)
        );
        routes.MapQuery(
            Queue + "/configs",
            context => Queues(context).ListSettingsAsync(context),
            Tag,
            "List a share group's configuration",
            new GroupNeeds(AclOperation.DescribeConfigs)
        );
        routes.Map(
            "PATCH",
            Queue + "/configs",
            context => Queues(context).ConfigureAsync(context),
            Tag,
            "Configure a share group",
            new GroupNeeds(AclOperation.AlterConfigs),
            new ApiBody([Json], "configs {name: value}: null restores the default."),
            Done
        );
        routes.Map(
            "POST",
            Queue + "/topics/{topic}/reset",
            context => Queues(context).ResetAsync(context),
            Tag,
            "Reset a share group without members",
            Reads,
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("to", "query", "earliest, latest or milliseconds since 1970."),
            Done
        );
        routes.MapModel(
            "POST",
            Queue + "/redrive",
            context => context.Create<RedriveResource>().PostAsync(context),
            Tag,
            "Put a share group's dead letters back",
            Reads
        );
        routes.MapModel(
            "POST",
            Queue + "/topics/{topic}/take",
            context => context.Create<JobResource>().TakeAsync(context),
            Tag,
            "Lock records as jobs",
            Reads,
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("limit", "query", "The most jobs to take: 1 to 1000, default 1."),
            new ApiParameter("wait_ms", "query", "How long to wait for a job: up to 20000, default 0."),
            RecordDecoder.Parameter,
            Routes.Ok with
            {
                Model = typeof(TakenJobs),
            }
        );
        MapAnswer(routes, "complete", AcknowledgeType.Accept, "Finish a job");
        MapAnswer(routes, "retry", AcknowledgeType.Release, "Let a job be delivered again");
        MapAnswer(routes, "reject", AcknowledgeType.Reject, "Give up on a job");
        MapAnswer(routes, "renew", AcknowledgeType.Renew, "Extend a job's lock");
    }

    private static QueueResource Queues(HttpContext context) => context.Create<QueueResource>();

    private static void MapAnswer(IEndpointRouteBuilder routes, string name, AcknowledgeType type, string summary) =>
        routes.Map(
            "POST",
            $"{Queue}/{name}",
            context => context.Create<JobResource>().AnswerAsync(context, type),
            Tag,
            summary,
            Reads,
            new ApiBody([Json], "receipt; optionally delay_ms for a retry, and reason."),
            Done
        );
}
