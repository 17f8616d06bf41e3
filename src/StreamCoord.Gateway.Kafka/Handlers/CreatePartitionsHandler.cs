using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Topics;
using WantedTopic = StreamCoord.Protocol.Kafka.Messages.CreatePartitionsRequest.CreatePartitionsTopic;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Adds partitions to topics.</summary>
internal sealed class CreatePartitionsHandler(IGrainFactory grains, TopicChanges changes)
    : ApiHandler<CreatePartitionsRequest, CreatePartitionsResponse>
{
    private const short FirstStrictVersion = 3;

    /// <inheritdoc/>
    protected override async Task<CreatePartitionsResponse> HandleAsync(CreatePartitionsRequest request, KafkaRequestContext context)
    {
        return new CreatePartitionsResponse
        {
            Results = await Task.WhenAll(
                request
                    .Topics.GroupBy(topic => topic.Name)
                    .Select(async same =>
                    {
                        TopicReply reply =
                            !context.Access.AllowsTopic(AclOperation.Alter, same.Key)
                                ? TopicReply.Refused(ErrorCode.TopicAuthorizationFailed, Access.Refusal(AclOperation.Alter))
                            : same.Count() == 1 ? await GrowAsync(same.First(), request.ValidateOnly, request.TimeoutMs, context)
                            : TopicReply.Refused(ErrorCode.InvalidRequest, "The request names the topic more than once.");
                        return new CreatePartitionsResponse.CreatePartitionsTopicResult
                        {
                            Name = same.Key,
                            ErrorCode = (short)reply.Error,
                            ErrorMessage = reply.Message,
                        };
                    })
            ),
        };
    }

    private async Task<TopicReply> GrowAsync(WantedTopic wanted, bool validateOnly, int timeoutMs, KafkaRequestContext context)
    {
        TopicReply found = await changes.FindAsync(wanted.Name, timeoutMs);
        if (found.Topic is not { } topic)
        {
            return found;
        }
        int added = wanted.Count - topic.Partitions.Count;
        if (added > 0 && !validateOnly && !context.Throttle.TryMutate(added, context.Version >= FirstStrictVersion))
        {
            return Mutations.Exceeded;
        }
        (TopicReply reply, bool wasRepeated) = await changes.ChangeAsync(
            () => new TopicHandle(grains, topic).SetPartitionCountAsync(wanted.Count, validateOnly, Assignments(wanted)),
            timeoutMs
        );
        return
            wasRepeated
            && added > 0
            && reply.Error == ErrorCode.InvalidPartitions
            && (await changes.FindAsync(wanted.Name, timeoutMs)).Topic is { } grown
            && (grown.TopicId, grown.Partitions.Count) == (topic.TopicId, wanted.Count)
            ? TopicReply.Done(grown)
            : reply;
    }

    private static NodeId[][]? Assignments(WantedTopic wanted) =>
        wanted.Assignments is { } assignments ? [.. assignments.Select(one => one.BrokerIds.Select(id => new NodeId(id)).ToArray())] : null;
}
