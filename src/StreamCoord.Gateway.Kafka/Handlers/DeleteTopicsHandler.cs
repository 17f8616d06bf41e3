using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Topics;
using TopicAnswer = StreamCoord.Protocol.Kafka.Messages.DeleteTopicsResponse.DeletableTopicResult;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Deletes topics, by name or by id.</summary>
internal sealed class DeleteTopicsHandler(IGrainFactory grains, TopicIdLookup topicIds, TopicChanges changes)
    : ApiHandler<DeleteTopicsRequest, DeleteTopicsResponse>
{
    private const short FirstVersionWithDisabledError = 3;
    private const short FirstStrictVersion = 5;
    private const short FirstVersionWithTopicIds = 6;

    /// <inheritdoc/>
    protected override async Task<DeleteTopicsResponse> HandleAsync(DeleteTopicsRequest request, KafkaRequestContext context)
    {
        IEnumerable<DeleteTopicsRequest.DeleteTopicState> wanted =
            context.Version < FirstVersionWithTopicIds
                ? request.TopicNames.Select(name => new DeleteTopicsRequest.DeleteTopicState { Name = name })
                : request.Topics;
        return new()
        {
            Responses = await Task.WhenAll(
                wanted
                    .GroupBy(topic => (topic.Name, topic.TopicId))
                    .Select(same =>
                        same.Count() > 1 ? Task.FromResult(RefuseRepeated(same.First()))
                        : context.Version < FirstVersionWithTopicIds ? DeleteAsync(same.Key.Name!, request.TimeoutMs, context)
                        : DeleteAsync(same.First(), request.TimeoutMs, context)
                    )
            ),
        };
    }

    private static TopicAnswer RefuseRepeated(DeleteTopicsRequest.DeleteTopicState topic) =>
        new()
        {
            Name = topic.Name,
            TopicId = topic.TopicId,
            ErrorCode = (short)ErrorCode.InvalidRequest,
            ErrorMessage = "The request names the topic more than once.",
        };

    private async Task<TopicAnswer> DeleteAsync(DeleteTopicsRequest.DeleteTopicState topic, int timeoutMs, KafkaRequestContext context)
    {
        bool hasName = !string.IsNullOrEmpty(topic.Name);
        if (hasName == (topic.TopicId != Guid.Empty))
        {
            return new TopicAnswer
            {
                Name = topic.Name,
                TopicId = topic.TopicId,
                ErrorCode = (short)ErrorCode.InvalidRequest,
                ErrorMessage = hasName ? "Specify either the topic name or the topic id, not both." : "Specify the topic name or id.",
            };
        }
        return hasName ? await DeleteAsync(topic.Name!, timeoutMs, context) : await DeleteAsync(topic.TopicId, timeoutMs, context);
    }

    private async Task<TopicAnswer> DeleteAsync(Guid topicId, int timeoutMs, KafkaRequestContext context)
    {
        // "Unknown" tells the client that the topic is gone, so only the topics' grains may say it.
        string? name = topicIds.FindCachedName(topicId)
            ?? (await TopicCatalogue.ListAsync(grains)).FirstOrDefault(one => one.TopicId.Value == topicId)?.Name;
        if (name is not null && !context.Access.AllowsTopic(AclOperation.Describe, name))
        {
            // Do not reveal the topic name without Describe permission.
            return new TopicAnswer
            {
                TopicId = topicId,
                ErrorCode = (short)ErrorCode.TopicAuthorizationFailed,
                ErrorMessage = Access.Refusal(AclOperation.Describe),
            };
        }
        return name is null
            ? new TopicAnswer
            {
                TopicId = topicId,
                ErrorCode = (short)ErrorCode.UnknownTopicId,
                ErrorMessage = "There is no topic with this id.",
            }
            : await DeleteAsync(name, timeoutMs, context, new TopicId(topicId));
    }

    private async Task<TopicAnswer> DeleteAsync(string name, int timeoutMs, KafkaRequestContext context, TopicId? topicId = null)
    {
        if (!context.Access.AllowsTopic(AclOperation.Delete, name))
        {
            return new TopicAnswer
            {
                Name = name,
                ErrorCode = (short)ErrorCode.TopicAuthorizationFailed,
                ErrorMessage = Access.Refusal(AclOperation.Delete),
            };
        }
        TopicReply found = await changes.FindAsync(name, timeoutMs);
        TopicReply reply =
            TopicName.IsInternal(name)
                ? TopicReply.Refused(ErrorCode.InvalidTopicException, $"'{name}' is an internal topic and cannot be deleted.")
            : found.Topic is not { } topic ? found
            : topicId is not null && topicId != topic.TopicId
                ? TopicReply.Refused(ErrorCode.UnknownTopicId, "There is no topic with this id.")
            : !context.Throttle.TryMutate(topic.Partitions.Count, context.Version >= FirstStrictVersion) ? Mutations.Exceeded
            : await DeleteAsync(topic, found.CreatedZxid, timeoutMs);
        return new TopicAnswer
        {
            Name = name,
            TopicId = (topicId ?? found.Topic?.TopicId)?.Value ?? default,
            ErrorCode = (short)(
                topicId is not null && reply.Error == ErrorCode.UnknownTopicOrPartition ? ErrorCode.UnknownTopicId
                : reply.Error == ErrorCode.TopicDeletionDisabled && context.Version < FirstVersionWithDisabledError
                    ? ErrorCode.InvalidRequest
                : reply.Error
            ),
            ErrorMessage = reply.Message,
        };
    }

    private async Task<TopicReply> DeleteAsync(TopicDescription topic, Zxid created, int timeoutMs)
    {
        (TopicReply reply, bool wasRepeated) = await changes.ChangeAsync(
            new TopicHandle(grains, topic) { Created = created }.DeleteAsync,
            timeoutMs
        );
        return wasRepeated && reply.Error == ErrorCode.UnknownTopicOrPartition ? TopicReply.Done(topic) : reply;
    }
}
