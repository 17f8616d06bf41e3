using StreamCoord.Brokers;
using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Handlers;
using StreamCoord.Gateway.Kafka.Leading;
using StreamCoord.Groups;
using StreamCoord.Security;
using StreamCoord.Shares;

namespace StreamCoord.Gateway.Kafka.Shares;

/// <summary>A range of offsets with one type for all, or one for each.</summary>
internal readonly record struct WireAcknowledgement(long First, long Last, IReadOnlyList<sbyte> Types);

/// <summary>
/// A partition of a share request. Only one without an error is served; the hint names its leader if that is another broker.
/// </summary>
internal sealed record ShareTarget(ShareKey Key, ErrorCode Error, SharePartitionId Partition = default, LeaderHint? Hint = null);

/// <summary>What ShareFetch and ShareAcknowledge both do with their partitions. Thread-safe.</summary>
internal sealed class ShareTargets(ISharePartitions partitions, TopicIdLookup topicIds, LeaderHints hints)
{
    // More than a member can hold in a partition.
    private const int TypesMax = 100_000;

    public IEnumerable<LiveBroker> LeadersOf(IEnumerable<ShareTarget> targets, KafkaRequestContext context) =>
        targets
            .Select(target => target.Hint is { } hint ? hints.Reach(hint, context.Client.Listener) : null)
            .OfType<LiveBroker>()
            .DistinctBy(broker => broker.NodeId);

    public async Task<List<ShareTarget>> ResolveAsync(ShareKey[] keys, IAccess access)
    {
        IReadOnlyDictionary<Guid, string> names = await topicIds.FindNamesAsync(keys.Select(key => key.TopicId));
        List<ShareTarget> targets = new(keys.Length);
        foreach (ShareKey key in keys)
        {
            SharedTopic? topic = names.TryGetValue(key.TopicId, out string? name) ? await partitions.FindTopicAsync(name) : null;
            targets.Add(
                topic is null || topic.TopicId.Value != key.TopicId ? new(key, ErrorCode.UnknownTopicId)
                : !access.AllowsTopic(AclOperation.Read, topic.Name) ? new(key, ErrorCode.TopicAuthorizationFailed)
                : topic.Find(key.Partition) is not { } partition ? new(key, ErrorCode.UnknownTopicOrPartition)
                : hints.Find(partition.Named) is { } hint ? new(key, ErrorCode.NotLeaderOrFollower, partition, hint)
                : new(key, ErrorCode.None, partition)
            );
        }
        return targets;
    }

    /// <summary>Applies the acknowledgements of all partitions, and returns one result for each target.</summary>
    public Task<GroupReply[]> AcknowledgeAsync(
        ShareSession session,
        List<ShareTarget> targets,
        ILookup<ShareKey, WireAcknowledgement> sent,
        bool mayRenew
    )
    {
        session.DeliveredAt = sent.Count > 0 && !mayRenew ? null : session.DeliveredAt;
        return Task.WhenAll(
            targets.Select(async target =>
                !sent.Contains(target.Key) ? GroupReply.Done
                : target.Error != ErrorCode.None ? new GroupReply(target.Error, null)
                : Translate(sent[target.Key], mayRenew) is { } answers
                    ? AsKafka(await partitions.AcknowledgeAsync(session.GroupId, target.Partition, session.MemberId, answers))
                : new GroupReply(ErrorCode.InvalidRequest, "A range needs one known type, or one per offset. Renewing needs IsRenewAck.")
            )
        );
    }

    private static GroupReply AsKafka(GroupReply reply) =>
        reply.Error == ErrorCode.OffsetOutOfRange ? reply with { Error = ErrorCode.InvalidRequest } : reply;

    private static List<Acknowledgement>? Translate(IEnumerable<WireAcknowledgement> sent, bool mayRenew)
    {
        List<Acknowledgement> answers = [];
        int typeMax = (int)(mayRenew ? AcknowledgeType.Renew : AcknowledgeType.Reject);
        foreach ((long first, long last, IReadOnlyList<sbyte> types) in sent)
        {
            if (
                first < 0
                || first > last
                || (types.Count != 1 && types.Count - 1 != last - first)
                || answers.Count + types.Count > TypesMax
                || types.Any(type => type < 0 || type > typeMax)
            )
            {
                return null;
            }
            for (int from = 0, to = 1; to <= types.Count; to++)
            {
                if (to == types.Count || types[to] != types[from])
                {
                    answers.Add(new(first + from, to == types.Count ? last : first + to - 1, (AcknowledgeType)types[from]));
                    from = to;
                }
            }
        }
        return answers;
    }
}
