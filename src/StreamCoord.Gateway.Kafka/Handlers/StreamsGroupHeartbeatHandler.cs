using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Topics;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Handles joins, heartbeats and leaves of streams groups (KIP-1071). Creates a topology's internal topics here, where the client's
/// permissions and quotas are known.
/// </summary>
internal sealed class StreamsGroupHeartbeatHandler(IGrainFactory grains)
    : ApiHandler<StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse>
{
    /// <summary>The most topics that one heartbeat creates, so that it ends well within the member's session.</summary>
    private const int CreationsMax = 20;

    /// <summary>The heartbeat interval after topics were created. The next heartbeat gets tasks, or creates more topics.</summary>
    private const int AfterCreationMs = 500;

    /// <inheritdoc/>
    protected override async Task<StreamsGroupHeartbeatResponse> HandleAsync(
        StreamsGroupHeartbeatRequest request,
        KafkaRequestContext context
    )
    {
        StreamsHeartbeatReply reply = await SendAsync(request, context);
        return StreamsHeartbeats.Write(
            request.MemberId,
            reply.MissingTopics is [] ? reply : await CreateTopicsAsync(request.GroupId, reply, context)
        );
    }

    private async Task<StreamsHeartbeatReply> SendAsync(StreamsGroupHeartbeatRequest request, KafkaRequestContext context)
    {
        if (StreamsHeartbeats.Check(request) is { } problem)
        {
            return StreamsHeartbeatReply.Refused(ErrorCode.InvalidRequest, problem);
        }
        if (!context.Access.AllowsGroup(AclOperation.Read, request.GroupId))
        {
            return StreamsHeartbeatReply.Refused(ErrorCode.GroupAuthorizationFailed, Access.Refusal(AclOperation.Read));
        }
        StreamsHeartbeatRequest heartbeat = StreamsHeartbeats.Read(request, context.ClientId ?? "", $"/{context.ClientHost}");
        return (heartbeat.Topology?.Topics ?? []).All(topic => context.Access.AllowsTopic(AclOperation.Describe, topic))
            ? await grains.GetGrain<IStreamsGroupGrain>(request.GroupId).Heartbeat(heartbeat)
            : StreamsHeartbeatReply.Refused(ErrorCode.TopicAuthorizationFailed, Access.Refusal(AclOperation.Describe));
    }

    private async Task<StreamsHeartbeatReply> CreateTopicsAsync(string groupId, StreamsHeartbeatReply reply, KafkaRequestContext context)
    {
        context.NameOrigin();
        string?[] outcomes = await Task.WhenAll(reply.MissingTopics.Take(CreationsMax).Select(topic => CreateAsync(topic, context)));
        // An application's topics usually fail for the same reason.
        if (outcomes.OfType<string>().FirstOrDefault() is not { } failure)
        {
            return reply with { HeartbeatIntervalMs = Math.Min(reply.HeartbeatIntervalMs, AfterCreationMs) };
        }
        await grains.GetGrain<IStreamsGroupGrain>(groupId).ReportFailure(failure);
        return reply with
        {
            Statuses =
            [
                .. reply.Statuses.Select(status =>
                    status.Code == StreamsStatusCode.MissingInternalTopics ? status with { Detail = $"{status.Detail} {failure}" } : status
                ),
            ],
        };
    }

    /// <summary>Returns why the topic was not created, or null if it exists now.</summary>
    private async Task<string?> CreateAsync(StreamsTopic topic, KafkaRequestContext context)
    {
        if (!context.Access.Quiet.AllowsCluster(AclOperation.Create) && !context.Access.AllowsTopic(AclOperation.Create, topic.Name))
        {
            return $"The ACLs do not allow this client to create '{topic.Name}'.";
        }
        var creation = new CreateTopicRequest(
            topic.Partitions,
            topic.ReplicationFactor is 0 or -1 ? null : topic.ReplicationFactor,
            topic.Configs.DistinctBy(config => config.Key).ToDictionary(),
            ValidateOnly: false
        );
        TopicReply created = context.Throttle.TryMutate(topic.Partitions, isStrict: true)
            ? await TopicLookup.ChangeAsync(() => grains.GetGrain<ITopicGrain>(topic.Name).Create(creation))
            : Mutations.Exceeded;
        return created.Error is ErrorCode.None or ErrorCode.TopicAlreadyExists
            ? null
            : $"Could not create '{topic.Name}': {created.Message}";
    }
}
