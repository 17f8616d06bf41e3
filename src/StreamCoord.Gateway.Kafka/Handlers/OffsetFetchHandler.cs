using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Fetching;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Returns the committed offsets of one group, or of several from version 8.</summary>
internal sealed class OffsetFetchHandler(IGrainFactory grains, TopicIdLookup topicIds, ReaderNotes? notes = null)
    : ApiHandler<OffsetFetchRequest, OffsetFetchResponse>
{
    private const short FirstVersionWithGroups = 8;
    private const short FirstVersionWithError = 2;

    private const short FirstVersionWithTopicIds = 10;

    /// <inheritdoc/>
    protected override async Task<OffsetFetchResponse> HandleAsync(OffsetFetchRequest request, KafkaRequestContext context)
    {
        notes?.NoteGroupUse(context);
        if (context.Version >= FirstVersionWithGroups)
        {
            var terms = new Terms(context.Access, request.RequireStable);
            return new OffsetFetchResponse
            {
                Groups = await Task.WhenAll(
                    request.Groups.Select(group =>
                        context.Version >= FirstVersionWithTopicIds ? FetchByIdAsync(group, terms) : FetchAsync(group, terms)
                    )
                ),
            };
        }
        TopicPartition[]? wanted = request.Topics is { } topics
            ? [.. topics.SelectMany(topic => topic.PartitionIndexes.Select(partition => new TopicPartition(topic.Name, partition)))]
            : null;
        FetchOffsetsReply reply = await FetchAsync(request.GroupId, wanted, null, new Terms(context.Access, request.RequireStable));
        // Version 1 has no group-level error field.
        ErrorCode partitionError = context.Version < FirstVersionWithError ? reply.Error : ErrorCode.None;
        return new OffsetFetchResponse
        {
            ErrorCode = (short)reply.Error,
            Topics =
            [
                .. Offsets(reply, wanted)
                    .GroupBy(offset => offset.Partition.Topic)
                    .Select(topic => new OffsetFetchResponse.OffsetFetchResponseTopic
                    {
                        Name = topic.Key,
                        Partitions = [.. topic.Select(offset => Describe(offset, partitionError))],
                    }),
            ],
        };
    }

    private async Task<OffsetFetchResponse.OffsetFetchResponseGroup> FetchAsync(
        OffsetFetchRequest.OffsetFetchRequestGroup group,
        Terms terms
    )
    {
        TopicPartition[]? wanted = group.Topics is { } topics
            ? [.. topics.SelectMany(topic => topic.PartitionIndexes.Select(partition => new TopicPartition(topic.Name, partition)))]
            : null;
        FetchOffsetsReply reply = await FetchAsync(group.GroupId, wanted, MemberOf(group), terms);
        return new OffsetFetchResponse.OffsetFetchResponseGroup
        {
            GroupId = group.GroupId,
            ErrorCode = (short)reply.Error,
            Topics = [.. reply.Offsets.GroupBy(offset => offset.Partition.Topic).Select(topic => Describe(topic.Key, default, topic))],
        };
    }

    // A request for all offsets omits deleted topics. Explicitly requested topics always get a result.
    private async Task<OffsetFetchResponse.OffsetFetchResponseGroup> FetchByIdAsync(
        OffsetFetchRequest.OffsetFetchRequestGroup group,
        Terms terms
    )
    {
        IReadOnlyDictionary<Guid, string> names = await topicIds.FindNamesAsync((group.Topics ?? []).Select(topic => topic.TopicId));
        TopicPartition[]? wanted = group.Topics is { } topics
            ?
            [
                .. topics
                    .Where(topic => names.ContainsKey(topic.TopicId))
                    .SelectMany(topic => topic.PartitionIndexes.Select(partition => new TopicPartition(names[topic.TopicId], partition))),
            ]
            : null;
        FetchOffsetsReply reply = await FetchAsync(group.GroupId, wanted, MemberOf(group), terms);
        return new OffsetFetchResponse.OffsetFetchResponseGroup
        {
            GroupId = group.GroupId,
            ErrorCode = (short)reply.Error,
            Topics =
            [
                .. reply
                    .Offsets.GroupBy(offset => offset.Partition.Topic)
                    .Select(topic => (topic, Id: IdOf(topic.Key)))
                    .Where(pair => pair.Id is not null)
                    .Select(pair => Describe("", pair.Id!.Value, pair.topic)),
                .. reply.Error == ErrorCode.None
                    ? (group.Topics ?? []).Where(topic => !names.ContainsKey(topic.TopicId)).Select(Unknown)
                    : [],
            ],
        };

        Guid? IdOf(string name) => group.Topics is null ? topicIds.FindId(name) : names.First(pair => pair.Value == name).Key;
    }

    private static FetchingMember? MemberOf(OffsetFetchRequest.OffsetFetchRequestGroup group) =>
        group.MemberId is null && group.MemberEpoch < 0
            ? null
            : new FetchingMember(group.MemberId ?? "", new GroupEpoch(group.MemberEpoch));

    private static OffsetFetchResponse.OffsetFetchResponseTopics Describe(string name, Guid topicId, IEnumerable<FetchedOffset> offsets) =>
        new()
        {
            Name = name,
            TopicId = topicId,
            Partitions =
            [
                .. offsets.Select(offset => new OffsetFetchResponse.OffsetFetchResponsePartitions
                {
                    PartitionIndex = offset.Partition.Partition,
                    CommittedOffset = offset.Offset.Value,
                    CommittedLeaderEpoch = offset.LeaderEpoch.Value,
                    Metadata = offset.Metadata,
                    ErrorCode = (short)offset.Error,
                }),
            ],
        };

    private static OffsetFetchResponse.OffsetFetchResponseTopics Unknown(OffsetFetchRequest.OffsetFetchRequestTopics topic) =>
        new()
        {
            TopicId = topic.TopicId,
            Partitions =
            [
                .. topic.PartitionIndexes.Select(partition => new OffsetFetchResponse.OffsetFetchResponsePartitions
                {
                    PartitionIndex = partition,
                    CommittedOffset = Offset.None.Value,
                    CommittedLeaderEpoch = LeaderEpoch.Unknown.Value,
                    Metadata = "",
                    ErrorCode = (short)ErrorCode.UnknownTopicId,
                }),
            ],
        };

    // Topics without Describe permission return an error, or are omitted if the client requested all offsets.
    private async Task<FetchOffsetsReply> FetchAsync(string groupId, TopicPartition[]? wanted, FetchingMember? member, Terms terms)
    {
        if (terms.Access.CheckOffsetsOf(AclOperation.Describe, groupId) is { } refused)
        {
            return new FetchOffsetsReply(refused, null, []);
        }
        FetchOffsetsReply reply = await grains
            .GetGrain<IConsumerGroupGrain>(GroupKey.Of(groupId))
            .FetchOffsets(wanted, member, terms.IsStable);
        // After either error, librdkafka does not ask again, and never starts to fetch. A retry here reaches the new coordinator.
        if (reply.Error is ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable)
        {
            return reply with { Error = ErrorCode.CoordinatorLoadInProgress };
        }
        if (!terms.Access.IsLimited)
        {
            return reply;
        }
        bool Sees(FetchedOffset offset) => terms.Access.Quiet.AllowsTopic(AclOperation.Describe, offset.Partition.Topic);
        return reply with
        {
            Offsets = wanted is null
                ? [.. reply.Offsets.Where(Sees)]
                :
                [
                    .. reply.Offsets.Select(offset =>
                        Sees(offset) ? offset : Nothing(offset.Partition) with { Error = ErrorCode.TopicAuthorizationFailed }
                    ),
                ],
        };
    }

    private static FetchedOffset Nothing(TopicPartition partition) => new(partition, Offset.None, LeaderEpoch.Unknown, "");

    /// <summary>The caller's permissions and whether it requires stable offsets.</summary>
    private sealed record Terms(IAccess Access, bool IsStable);

    // After a group-level error, every requested partition still gets a result.
    private static IEnumerable<FetchedOffset> Offsets(FetchOffsetsReply reply, TopicPartition[]? wanted) =>
        reply.Error == ErrorCode.None ? reply.Offsets : (wanted ?? []).Select(partition => Nothing(partition));

    private static OffsetFetchResponse.OffsetFetchResponsePartition Describe(FetchedOffset offset, ErrorCode error) =>
        new()
        {
            PartitionIndex = offset.Partition.Partition,
            CommittedOffset = offset.Offset.Value,
            CommittedLeaderEpoch = offset.LeaderEpoch.Value,
            Metadata = offset.Metadata,
            ErrorCode = (short)(error == ErrorCode.None ? offset.Error : error),
        };
}
