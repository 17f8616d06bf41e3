using StreamCoord.Api.Models;
using StreamCoord.Groups;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Http.Groups;

/// <summary>
/// Handles /v1/groups/{group}: administrative changes to a group, which must be empty, as with Kafka's tools. Thread-safe.
/// </summary>
internal sealed class GroupChangeResource(IGrainFactory grains)
{
    /// <summary>Durably sets a group's committed offsets. Validates all partitions first. Fails if the group has members.</summary>
    public async Task SetOffsetsAsync(HttpContext context)
    {
        GroupOffsetsBody body = await JsonBody.ReadAsync<GroupOffsetsBody>(context);
        OffsetToCommit[] offsets = [.. body.Offsets.Select(offset => Check(context, offset))];
        if (offsets.Length == 0)
        {
            throw new RequestException(
                GatewayErrors.InvalidRequest("'offsets' is empty. Specify at least one {topic, partition, offset}.")
            );
        }
        if (offsets.CountBy(offset => offset.Partition).FirstOrDefault(each => each.Value > 1) is { Value: > 1 } twice)
        {
            throw new RequestException(
                GatewayErrors.InvalidRequest($"'offsets' has partition {twice.Key} more than once. Specify one offset.")
            );
        }
        foreach (IGrouping<string, TopicPartition> named in offsets.Select(offset => offset.Partition).GroupBy(each => each.Topic))
        {
            TopicLookup.RequirePartition(await TopicLookup.DescribeAsync(grains, named.Key), named.Max(each => each.Partition));
        }
        OffsetsReply reply = await GroupOf(context)
            .CommitOffsets(new CommitOffsetsRequest(CommitOffsetsRequest.NoGeneration, "", null, -1, offsets) { IsReset = true });
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        foreach (PartitionOutcome outcome in reply.Partitions)
        {
            RequestException.ThrowIfFailed(
                outcome.Error,
                outcome.Error == ErrorCode.UnknownTopicOrPartition ? $"There is no partition {outcome.Partition}." : null
            );
        }
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Deletes a group and its offsets. Fails if the group has members.</summary>
    public async Task DeleteAsync(HttpContext context)
    {
        GroupReply reply = await GroupOf(context).Delete();
        RequestException.ThrowIfFailed(reply.Error, reply.Message);
        context.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static OffsetToCommit Check(HttpContext context, PartitionOffset offset)
    {
        if (offset is not { Topic: { Length: > 0 } topic, Partition: >= 0 and { } partition, Offset: >= 0 and { } next })
        {
            throw new RequestException(
                GatewayErrors.InvalidRequest("Each element of 'offsets' needs a 'topic' and a non-negative 'partition' and 'offset'.")
            );
        }
        if (!context.AllowsTopic(AclOperation.Read, topic))
        {
            throw new RequestException(
                GatewayErrors.Of(
                    ErrorCode.TopicAuthorizationFailed,
                    $"Setting a group's offsets requires Read permission on topic '{topic}'."
                )
            );
        }
        return new OffsetToCommit(new TopicPartition(topic, partition), new Offset(next), LeaderEpoch.Unknown, null);
    }

    private IConsumerGroupGrain GroupOf(HttpContext context) => grains.GetGrain<IConsumerGroupGrain>(RequestParameters.Group(context));
}
