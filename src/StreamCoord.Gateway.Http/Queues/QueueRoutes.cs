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
    private const string Queue = "/v1/queues/{group}";

    private static readonly GroupNeeds Describes = new(AclOperation.Describe);
    private static readonly GroupNeeds Reads = new(AclOperation.Read);
    private static readonly GroupNeeds Deletes = new(AclOperation.Delete);
    private static readonly ApiAnswer Done = new(StatusCodes.Status204NoContent, null, "Committed.");

    public static void MapQueueRoutes(this IEndpointRouteBuilder routes)
    {
        routes.MapQuery("/v1/queues", context => Queues(context).ListAsync(context), Tag, "List share groups", [.. ListQuery.Parameters]);
        routes.MapQuery(Queue, context => Queues(context).GetAsync(context), Tag, "Get a share group's depth by partition", Describes);
        routes.MapModel(
            "POST",
            "/v1/queues",
            context => Queues(context).CreateAsync(context),
            Tag,
            "Create a queue that loses no job",
            new CallerNeeded(),
            ApiBody.Of<QueueCreation>("name and topic are required.")
        );
        routes.Map(
            "DELETE",
            Queue,
            context => Queues(context).DeleteAsync(context),
            Tag,
            "Delete a share group without members",
            Deletes,
            Done
        );
        routes.MapQuery(
            Queue + "/workers",
            context => Queues(context).ListWorkersAsync(context),
            Tag,
            "List a share group's members",
            [Describes, .. ListQuery.Parameters]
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
            context => Queues(context).ConfigureAsync(context, validateOnly: false),
            Tag,
            "Configure a share group",
            new GroupNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<QueueChanges>("null restores a default."),
            Done
        );
        routes.Map(
            "POST",
            Queue + "/configs:check",
            context => Queues(context).ConfigureAsync(context, validateOnly: true),
            Tag,
            "Check a change of configs without making it",
            new GroupNeeds(AclOperation.AlterConfigs),
            ApiBody.Of<QueueChanges>("null restores a default."),
            new ApiAnswer(StatusCodes.Status204NoContent, null, "The change is valid.")
        );
        routes.Map(
            "POST",
            Queue + "/topics/{topic}/reset",
            context => Queues(context).ResetAsync(context),
            Tag,
            "Reset a share group without members",
            Reads,
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("to", ParameterKind.Text, "earliest, latest or milliseconds since 1970."),
            Done
        );
        routes.MapModel(
            "POST",
            Queue + "/topics/{topic}/take",
            context => context.Create<JobResource>().TakeAsync(context),
            Tag,
            "Lock records as jobs",
            Reads,
            new TopicNeeds(AclOperation.Read),
            new ApiParameter("limit", ParameterKind.Number, "The most jobs to take: 1 to 1000, default 1."),
            new ApiParameter("wait_ms", ParameterKind.Number, "How long to wait for a job: up to 20000, default 0."),
            RecordDecoder.Parameter,
            RecordFormats.KeyParameter,
            RecordFormats.ValueParameter
        );
        MapAnswer(routes, "complete", AcknowledgeType.Accept, "Finish a job");
        MapAnswer(routes, "retry", AcknowledgeType.Release, "Let a job be delivered again");
        MapAnswer(routes, "reject", AcknowledgeType.Reject, "Give up on a job");
        MapAnswer(routes, "renew", AcknowledgeType.Renew, "Extend a job's lock");
        MapJobs(routes);
        MapDeadLetters(routes);
    }

    private static void MapJobs(IEndpointRouteBuilder routes)
    {
        ApiBody selection = ApiBody.Of<JobSelection>("ids, or all: true with an optional cutoff from a count.");
        routes.MapQuery(
            Queue + "/jobs",
            context => Jobs(context).ListAsync(context),
            Tag,
            "List unfinished jobs, without locking them",
            [Describes, new ApiParameter("state", ParameterKind.Text, "all (the default), ready, waiting or held."), .. JobPages.Parameters]
        );
        routes.MapQuery(
            Queue + "/jobs/count",
            context => Jobs(context).CountAsync(context),
            Tag,
            "Count the jobs that no worker holds",
            Describes,
            new ApiParameter("state", ParameterKind.Text, "unheld (the default) or waiting.")
        );
        routes.MapModel(
            "POST",
            Queue + "/jobs/run",
            context => Jobs(context).ChangeAsync(context, JobAction.RunNow),
            Tag,
            "End the delay of jobs",
            Reads,
            selection
        );
        routes.MapModel(
            "POST",
            Queue + "/jobs/purge",
            context => Jobs(context).ChangeAsync(context, JobAction.Purge),
            Tag,
            "Remove jobs that no worker holds",
            Deletes,
            selection
        );

        static UnfinishedJobsResource Jobs(HttpContext context) => context.Create<UnfinishedJobsResource>();
    }

    private static void MapDeadLetters(IEndpointRouteBuilder routes)
    {
        ApiBody selection = ApiBody.Of<JobSelection>("One of the three.");
        var reason = new ApiParameter("reason", ParameterKind.Text, "Only those with this text in their reason, ignoring case.");
        routes.MapQuery(
            Queue + "/dead",
            context => Letters(context).ListAsync(context),
            Tag,
            "List the dead letters of a queue or a consumer group",
            [Describes, reason, .. JobPages.Parameters]
        );
        routes.MapQuery(
            Queue + "/dead/count",
            context => Letters(context).CountAsync(context),
            Tag,
            "Count dead letters",
            Describes,
            reason
        );
        routes.MapModel(
            "POST",
            Queue + "/dead/purge",
            context => Letters(context).PurgeAsync(context),
            Tag,
            "Give up dead letters",
            Deletes,
            selection
        );
        routes.MapModel(
            "POST",
            Queue + "/dead/redrive",
            async context => await Letters(context).RedriveAsync(context, await JobBodies.ReadSelectionAsync(context, hasReasons: true)),
            Tag,
            "Put selected dead letters back",
            Reads,
            selection
        );
        routes.MapModel(
            "POST",
            Queue + "/redrive",
            context => Letters(context).RedriveAsync(context, new(All: true)),
            Tag,
            "Put all dead letters back",
            Reads
        );

        static DeadLettersResource Letters(HttpContext context) => context.Create<DeadLettersResource>();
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
            ApiBody.Of<JobAnswer>("receipt is required. delay_ms is for a retry."),
            Done
        );
}
