using StreamCoord.Api.Models;
using StreamCoord.Gateway.Http.Records;
using StreamCoord.Groups;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary><c>GET /v1/groups/{group}/reset-plan</c>: where a reset would move a group.</summary>
internal sealed class ResetPlanResource(IGrainFactory grains, IResetPlanner planner, RangeReader reader)
{
    private const int PreviewBytes = 256;

    public async Task<Page<PlannedOffset>> GetAsync(HttpContext context)
    {
        long? wanted = RequestParameters.OptionalNumber(context, "offset");
        long timestampMs = RequestParameters.OptionalPosition(context, "to")
            ?? (wanted is null ? (long?)null : OffsetTimestamps.Earliest)
            ?? throw new RequestException(GatewayErrors.InvalidRequest("Specify 'to': earliest, latest or milliseconds since 1970."));
        FetchOffsetsReply reply = await grains
            .GetGrain<IConsumerGroupGrain>(GroupKey.Of(RequestParameters.Group(context)))
            .FetchOffsets(null);
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        Dictionary<TopicPartition, long?> committed = reply.Offsets.ToDictionary(each => each.Partition, each => (long?)each.Offset.Value);
        TopicDescription[] topics = await SelectTopics(context, committed.Keys)
            .SelectAsync(name => TopicLookup.DescribeAsync(grains, name));
        HashSet<string> readable =
        [
            .. topics.Select(topic => topic.Name).Where(name => !TopicName.IsInternal(name)).Where(context.TopicReading()),
        ];
        var decoder = new RecordDecoder(context);
        CancellationToken stop = context.RequestAborted;
        PlannedOffset[] plan = await topics
            .SelectMany(topic => TopicLookup.Partitions(topic, RequestParameters.OptionalPartition(context)))
            .SelectAsync(async partition =>
            {
                (Offset offset, Offset end) = await planner.PlanAsync(partition, new(timestampMs, wanted ?? 0), stop);
                List<RecordPreview> next = readable.Contains(partition.Topic)
                    ? await reader.PreviewAsync(new(partition, offset, end), 1, PreviewBytes, decoder, stop)
                    : [];
                return new PlannedOffset(
                    partition.Topic,
                    partition.Partition,
                    committed.GetValueOrDefault(partition),
                    offset.Value,
                    next.FirstOrDefault()
                );
            });
        return new Page<PlannedOffset>(plan, plan.Length);
    }

    private static IEnumerable<string> SelectTopics(HttpContext context, IEnumerable<TopicPartition> committed)
    {
        if (RequestParameters.Query(context, "topic") is { } topic)
        {
            context.RequireTopic(AclOperation.Describe, RequestParameters.RequireValid(topic));
            return [topic];
        }
        string[] topics = [.. committed.Select(partition => partition.Topic)];
        return topics
            .Except(LetterTopics.SelectRedriven(RequestParameters.Group(context), topics))
            .Where(name => context.AllowsTopic(AclOperation.Describe, name))
            .Order(StringComparer.Ordinal);
    }
}
