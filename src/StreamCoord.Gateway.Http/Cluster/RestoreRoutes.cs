using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Api.Models;
using StreamCoord.Backups;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Cluster;

/// <summary>The routes that fill a new topic with the batches of a backup.</summary>
internal static class RestoreRoutes
{
    private const string Tag = "Backups";
    private const string Restore = "/v1/topics/{topic}/restore";

    public static void MapRestoreRoutes(this IEndpointRouteBuilder routes)
    {
        // As for a mirror: the batches bypass the topic's checks, and name their own offsets and producers.
        var alter = new ClusterNeeds(AclOperation.Alter);
        var topicId = new ApiParameter("topic_id", ParameterKind.Text, "The topic_id of the restore. Required.");
        var done = new ApiAnswer(StatusCodes.Status204NoContent, null, "Committed. The request can be repeated.");
        routes.MapModel("GET", Restore, DescribeAsync, Tag, "Get the progress of a topic's unfinished restore", alter);
        routes.MapModel(
            "PUT",
            Restore,
            BeginAsync,
            Tag,
            "Create a read-only topic to restore into, or resume its restore",
            alter,
            ApiBody.Of<TopicRestoreStart>(
                "id is 40 hexadecimal digits that identify the source, and source_acls the data of its ACL znodes."
            )
        );
        routes.Map(
            "POST",
            Restore + "/partitions/{partition}",
            AppendAsync,
            Tag,
            "Append a backup's batches at their own offsets",
            alter,
            topicId,
            new ApiParameter("from", ParameterKind.Number, "The offset that the partition must have reached. Required."),
            new ApiBody(["application/octet-stream"], "Whole record batches. Those that the partition has are skipped."),
            done
        );
        routes.Map(
            "POST",
            Restore + ":finish",
            FinishAsync,
            Tag,
            "End a restored topic's open transactions, and make it writable",
            alter,
            topicId,
            ApiBody.Of<TopicRestoreFinish>("starts and ends have an offset for each partition."),
            done
        );
    }

    private static async Task<TopicRestoreStatus> DescribeAsync(HttpContext context) =>
        ModelOf(await RestoresOf(context).DescribeAsync(RequestParameters.WritableTopic(context)));

    private static async Task<TopicRestoreStatus> BeginAsync(HttpContext context)
    {
        string topic = RequestParameters.WritableTopic(context);
        TopicRestoreStart body = await JsonBody.ReadAsync<TopicRestoreStart>(context);
        // So bounded, it can be multiplied by any replication factor.
        long sizeBytes = Math.Clamp(body.SizeBytes, 0, long.MaxValue / short.MaxValue);
        return RestoreMark.IsId(body.Id)
            ? ModelOf(
                await RestoresOf(context)
                    .BeginAsync(
                        topic,
                        body.Id!,
                        body.Partitions,
                        sizeBytes,
                        body.Configs ?? new Dictionary<string, string>(),
                        (body.SourceTopic ?? topic, body.SourceAcls)
                    )
            )
            : throw Invalid($"The body needs an 'id' of {RestoreMark.IdLength} lower-case hexadecimal digits.");
    }

    private static async Task AppendAsync(HttpContext context)
    {
        var partition = new TopicPartition(RequestParameters.WritableTopic(context), RequestParameters.Partition(context));
        TopicId topicId = TopicIdOf(context);
        long from = RequestParameters.OptionalNumber(context, "from")
            ?? throw Invalid("Give the offset that the partition has reached as 'from'.");
        // The web server bounds the body. It is not pooled, because an append can outlive a call that has timed out.
        using var body = new MemoryStream();
        await context.Request.Body.CopyToAsync(body, context.RequestAborted);
        await RestoresOf(context).AppendAsync(partition, topicId, new Offset(from), body.GetBuffer().AsMemory(0, (int)body.Length));
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task FinishAsync(HttpContext context)
    {
        (string topic, TopicId topicId) = (RequestParameters.WritableTopic(context), TopicIdOf(context));
        TopicRestoreFinish body = await JsonBody.ReadAsync<TopicRestoreFinish>(context);
        if (
            body is not { Starts: { } starts, Ends: { } ends }
            || starts.Count != ends.Count
            || starts.Zip(ends).Any(range => range.First < 0 || range.First > range.Second)
        )
        {
            throw Invalid("The body needs as many 'starts' as 'ends', and each start must be between 0 and its end.");
        }
        (Offset, Offset)[] ranges = [.. starts.Zip(ends, (start, end) => (new Offset(start), new Offset(end)))];
        await RestoresOf(context).FinishAsync(topic, topicId, ranges, [.. body.CommittedProducers ?? []]);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static TopicRestoreStatus ModelOf(RestoreProgress progress) =>
        new(progress.Id, progress.TopicId.ToString(), [.. progress.Ends.Select(end => end.Value)]);

    private static TopicId TopicIdOf(HttpContext context) =>
        Guid.TryParse(RequestParameters.Query(context, "topic_id"), out Guid id)
            ? new TopicId(id)
            : throw Invalid("Give the 'topic_id' that was returned when the restore began.");

    private static ITopicRestores RestoresOf(HttpContext context) =>
        context.RequestServices.GetService<ITopicRestores>()
        ?? throw new RequestException(GatewayErrors.NotFound("This host cannot restore topics. Use the HTTP listener of a silo."));

    private static RequestException Invalid(string detail) => new(GatewayErrors.InvalidRequest(detail));
}
