using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Gateway.Kafka.Fetching;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Commits a group's offsets. They are durable when the response reports success.</summary>
internal sealed class OffsetCommitHandler(
    IGrainFactory grains,
    TopicIdLookup topicIds,
    PartitionLookup partitions,
    ReaderNotes? notes = null
) : ApiHandler<OffsetCommitRequest, OffsetCommitResponse>
{
    private const short FirstVersionWithMemberEpochs = 9;
    private const short FirstVersionWithTopicIds = 10;

    /// <inheritdoc/>
    protected override async Task<OffsetCommitResponse> HandleAsync(OffsetCommitRequest request, KafkaRequestContext context)
    {
        notes?.NoteGroupUse(context);
        bool isById = context.Version >= FirstVersionWithTopicIds;
        IReadOnlyDictionary<Guid, string> names = isById
            ? await topicIds.FindNamesAsync(request.Topics.Select(topic => topic.TopicId))
            : new Dictionary<Guid, string>();
        HashSet<string> refused = [.. request.Topics.Select(NameOf).Where(topic => !context.Access.AllowsTopic(AclOperation.Read, topic))];
        OffsetToCommit[] wanted =
        [
            .. from topic in request.Topics
            where !refused.Contains(NameOf(topic))
            from partition in topic.Partitions
            select new OffsetToCommit(
                new TopicPartition(NameOf(topic), partition.PartitionIndex),
                new Offset(partition.CommittedOffset),
                new LeaderEpoch(partition.CommittedLeaderEpoch),
                partition.CommittedMetadata
            )
            {
                TopicId = isById ? new TopicId(topic.TopicId) : null,
            },
        ];
        Dictionary<TopicPartition, ErrorCode> missing = await partitions.FindMissingAsync(wanted.Select(offset => offset.Partition));
        OffsetToCommit[] offsets = Array.FindAll(wanted, offset => !missing.ContainsKey(offset.Partition));
        OffsetsReply reply = context.Access.CheckOffsetsOf(AclOperation.Read, request.GroupId) is { } illegal
            ? OffsetsReply.Refused(illegal, "")
            : await grains
                .GetGrain<IConsumerGroupGrain>(GroupKey.Of(request.GroupId))
                .CommitOffsets(
                    new CommitOffsetsRequest(
                        request.GenerationIdOrMemberEpoch,
                        request.MemberId,
                        request.GroupInstanceId,
                        request.RetentionTimeMs,
                        offsets
                    )
                    {
                        KnowsMemberEpochs = context.Version >= FirstVersionWithMemberEpochs,
                        KnowsMissingGroups = context.Version >= FirstVersionWithMemberEpochs,
                    }
                );
        Dictionary<TopicPartition, Queue<ErrorCode>> outcomes = Repeats.QueueErrors(reply.Partitions);
        return new OffsetCommitResponse
        {
            Topics =
            [
                .. request.Topics.Select(topic => new OffsetCommitResponse.OffsetCommitResponseTopic
                {
                    Name = topic.Name,
                    TopicId = topic.TopicId,
                    Partitions =
                    [
                        .. topic.Partitions.Select(partition => new OffsetCommitResponse.OffsetCommitResponsePartition
                        {
                            PartitionIndex = partition.PartitionIndex,
                            ErrorCode = (short)ErrorOf(new TopicPartition(NameOf(topic), partition.PartitionIndex)),
                        }),
                    ],
                }),
            ],
        };

        // An unknown topic id maps to the empty name, which has no partitions.
        string NameOf(OffsetCommitRequest.OffsetCommitRequestTopic topic) =>
            isById ? names.GetValueOrDefault(topic.TopicId, "") : topic.Name;

        ErrorCode ErrorOf(TopicPartition partition) =>
            reply.Error == ErrorCode.GroupAuthorizationFailed ? reply.Error
            : isById && partition.Topic.Length == 0 ? ErrorCode.UnknownTopicId
            : refused.Contains(partition.Topic) ? ErrorCode.TopicAuthorizationFailed
            : missing.TryGetValue(partition, out ErrorCode unknown) ? unknown
            : reply.Error != ErrorCode.None ? reply.Error
            : outcomes[partition].Dequeue();
    }
}
