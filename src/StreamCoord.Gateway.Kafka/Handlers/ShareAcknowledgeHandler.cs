using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Shares;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Applies a share consumer's acknowledgements, and closes its session on request. They are durable before the response.</summary>
internal sealed class ShareAcknowledgeHandler(ShareSessions sessions, ShareTargets targets, ISharePartitions partitions)
    : ApiHandler<ShareAcknowledgeRequest, ShareAcknowledgeResponse>
{
    protected override async Task<ShareAcknowledgeResponse> HandleAsync(ShareAcknowledgeRequest request, KafkaRequestContext context)
    {
        var refusal = new GroupReply(ErrorCode.InvalidShareSessionEpoch, "Only a ShareFetch can open a share session.");
        if (
            request.ShareSessionEpoch == ShareSessions.Opening
            || sessions.Enter(request.GroupId, request.MemberId, request.ShareSessionEpoch, context, out refusal) is not { } session
        )
        {
            return new() { ErrorCode = (short)refusal.Error, ErrorMessage = refusal.Message };
        }
        ShareKey[] named =
        [
            .. request
                .Topics.SelectMany(topic => topic.Partitions.Select(each => new ShareKey(topic.TopicId, each.PartitionIndex)))
                .Distinct(),
        ];
        List<ShareTarget> all = await targets.ResolveAsync(named, context.Access);
        GroupReply[] results = await targets.AcknowledgeAsync(session, all, AcknowledgementsOf(request), request.IsRenewAck);
        if (request.ShareSessionEpoch == ShareSessions.Closing)
        {
            await sessions.CloseAsync(session);
        }
        return new()
        {
            AcquisitionLockTimeoutMs = partitions.SettingsOf(session.GroupId).LockDurationMs,
            Responses =
            [
                .. all.Zip(results)
                    .GroupBy(each => each.First.Key.TopicId, each => Report(each.First, each.Second))
                    .Select(topic => new ShareAcknowledgeResponse.ShareAcknowledgeTopicResponse
                    {
                        TopicId = topic.Key,
                        Partitions = [.. topic],
                    }),
            ],
            NodeEndpoints =
            [
                .. targets
                    .LeadersOf(all, context)
                    .Select(broker => new ShareAcknowledgeResponse.NodeEndpoint
                    {
                        NodeId = broker.NodeId.Value,
                        Host = broker.Host,
                        Port = broker.Port,
                        Rack = broker.Rack,
                    }),
            ],
        };
    }

    private static ILookup<ShareKey, WireAcknowledgement> AcknowledgementsOf(ShareAcknowledgeRequest request) =>
        (
            from topic in request.Topics
            from partition in topic.Partitions
            from batch in partition.AcknowledgementBatches
            select (Key: new ShareKey(topic.TopicId, partition.PartitionIndex), Batch: batch)
        ).ToLookup(
            each => each.Key,
            each => new WireAcknowledgement(each.Batch.FirstOffset, each.Batch.LastOffset, each.Batch.AcknowledgeTypes)
        );

    private static ShareAcknowledgeResponse.PartitionData Report(ShareTarget target, GroupReply result) =>
        new()
        {
            PartitionIndex = target.Key.Partition,
            ErrorCode = (short)result.Error,
            ErrorMessage = result.Message,
            CurrentLeader = new() { LeaderId = target.Hint?.Broker.NodeId.Value ?? -1, LeaderEpoch = target.Hint?.Epoch.Value ?? -1 },
        };
}
