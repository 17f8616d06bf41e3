using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Mirrors;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Mirrors;

/// <summary>The routes that show and control mirrors, and the way back. Each change of a mirror returns its new state.</summary>
internal static class MirrorRoutes
{
    private const string Tag = "Mirrors";
    private const string Mirror = "/v1/mirrors/{mirror}";

    public static void MapMirrorRoutes(this IEndpointRouteBuilder routes)
    {
        var describe = new ClusterNeeds(AclOperation.Describe);
        // A check needs this too, because it makes the silo connect to an address of the caller's choice.
        var alter = new ClusterNeeds(AclOperation.Alter);
        var body = ApiBody.Of<MirrorDefinition>();
        routes.MapQuery("/v1/mirrors", ListAsync, Tag, "List the mirrors", describe);
        routes.MapQuery(Mirror, context => RunAsync(context, new(MirrorAction.Describe)), Tag, "Get a mirror's lag and problems", describe);
        routes.MapModel("POST", "/v1/mirrors:check", CheckAsync, Tag, "List what a mirror would and would not copy", alter, body);
        routes.MapModel("PUT", Mirror, context => DefineAsync(context, MirrorAction.Create), Tag, "Create a mirror", alter, body);
        routes.MapModel("PATCH", Mirror, context => DefineAsync(context, MirrorAction.Alter), Tag, "Change or pause a mirror", alter, body);
        routes.MapModel(
            "DELETE",
            Mirror,
            context => RunAsync(context, new(MirrorAction.Delete)),
            Tag,
            "Delete a mirror, and keep its data",
            alter
        );
        MapMove("sync", MirrorAction.Sync, "Wait until what the source has now is copied");
        MapMove("promote", MirrorAction.Promote, "Copy the rest, and make it writable");
        MapMove("failover", MirrorAction.Failover, "Make the copy writable without the source");
        MapMove("resync", MirrorAction.Resync, "Save and truncate what the source lacks, and follow it");
        routes.MapModel(
            "POST",
            "/v1/topics/{topic}/records:push",
            PushAsync,
            Tag,
            "Copy committed records to another Kafka cluster, for about a second",
            alter,
            ApiBody.Of<TopicPush>(
                "Repeat it with the response's next as from, and its to and topic_id, until they are equal or it has a problem."
            )
        );

        void MapMove(string verb, MirrorAction action, string summary) =>
            routes.MapModel(
                "POST",
                $"{Mirror}:{verb}",
                context => MoveAsync(context, action),
                Tag,
                summary,
                alter,
                new ApiParameter("topic", ParameterKind.Texts, "Only this topic. Can be repeated."),
                new ApiParameter("timeout_ms", ParameterKind.Number, "How long to wait. Default 30,000.")
            );
    }

    private static async Task<Page<MirrorDetail>> ListAsync(HttpContext context)
    {
        IReadOnlyList<MirrorStatus> all = await CallAsync(context, (IMirrors mirrors) => mirrors.ListAsync());
        return new Page<MirrorDetail>([.. all.Select(MirrorModels.Of)], all.Count);
    }

    private static async Task<MirrorCheckResult> CheckAsync(HttpContext context)
    {
        MirrorDefinition body = await JsonBody.ReadAsync<MirrorDefinition>(context);
        MirrorSource source = MirrorModels.Of(body.Source)
            ?? throw new RequestException(GatewayErrors.InvalidRequest("The body needs 'source', with 'bootstrap_servers'."));
        return MirrorModels.Of(
            await CallAsync(context, (IMirrors mirrors) =>
                mirrors.CheckAsync(source, MirrorModels.SettingsOf(body), context.RequestAborted)
            )
        );
    }

    private static async Task<TopicPushResult> PushAsync(HttpContext context)
    {
        string topic = RequestParameters.Topic(context);
        context.RequireTopic(AclOperation.Read, topic);
        TopicPush body = await JsonBody.ReadAsync<TopicPush>(context);
        MirrorSource target = MirrorModels.Of(body.Target)
            ?? throw new RequestException(GatewayErrors.InvalidRequest("The body needs 'target', with 'bootstrap_servers'."));
        var request = new PushRequest(
            topic,
            target,
            RequestParameters.RequireValid(body.TargetTopic ?? topic),
            body.From ?? [],
            body.To ?? []
        )
        {
            TopicId =
                body.TopicId is null ? null
                : Guid.TryParse(body.TopicId, out Guid id) ? new TopicId(id)
                : throw new RequestException(GatewayErrors.InvalidRequest("'topic_id' is not valid. Pass that of the previous response.")),
        };
        PushProgress step = await CallAsync(context, (ITopicPusher pusher) => pusher.PushAsync(request, context.RequestAborted));
        return new TopicPushResult(step.Records, step.Next, step.To, step.Problem, step.Warnings) { TopicId = step.TopicId.ToString() };
    }

    private static async Task<MirrorDetail> DefineAsync(HttpContext context, MirrorAction action)
    {
        MirrorDefinition body = await JsonBody.ReadAsync<MirrorDefinition>(context);
        return await RunAsync(context, new(action, MirrorModels.Of(body.Source), MirrorModels.SettingsOf(body)));
    }

    private static Task<MirrorDetail> MoveAsync(HttpContext context, MirrorAction action)
    {
        var command = new MirrorCommand(action, Topics: [.. context.Request.Query["topic"].OfType<string>()]);
        return RunAsync(
            context,
            command with
            {
                TimeoutMs = int.CreateSaturating(RequestParameters.OptionalNumber(context, "timeout_ms") ?? command.TimeoutMs),
            }
        );
    }

    private static async Task<MirrorDetail> RunAsync(HttpContext context, MirrorCommand command) =>
        MirrorModels.Of(
            await CallAsync(context, (IMirrors mirrors) => mirrors.RunAsync((string)context.Request.RouteValues["mirror"]!, command))
        );

    /// <summary>Calls a service of mirrors, and turns its refusals into responses.</summary>
    public static async Task<T> CallAsync<TService, T>(HttpContext context, Func<TService, Task<T>> call)
    {
        TService service = context.RequestServices.GetService<TService>()
            ?? throw new RequestException(GatewayErrors.NotFound("This host has no mirrors. Use the HTTP listener of a silo."));
        try
        {
            return await call(service);
        }
        catch (MirrorException refusal)
        {
            throw new RequestException(
                refusal.Error == ErrorCode.ResourceNotFound
                    ? GatewayErrors.NotFound(refusal.Message)
                    : GatewayErrors.Of(refusal.Error, refusal.Message)
            );
        }
    }
}
