using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Commits a group's offsets in a transaction; they take effect when it commits. From version 5, the coordinator adds the group to the
/// transaction implicitly (KIP-890).
/// </summary>
internal sealed class TxnOffsetCommitHandler(IGrainFactory grains, TopicIdLookup topicIds, PartitionLookup partitions)
    : ApiHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>
{
    private const long DefaultRetention = -1;
    private const short FirstVersionWithAbortable = 4;
    private const short FirstVersionThatEnters = 5;
    private const short FirstVersionWithTopicIds = 6;

    /// <inheritdoc/>
    protected override async Task<TxnOffsetCommitResponse> HandleAsync(TxnOffsetCommitRequest request, KafkaRequestContext context)
    {
        bool isById = context.Version >= FirstVersionWithTopicIds;
        await (isById ? FillInNamesAsync(request) : Task.CompletedTask);
        HashSet<string> refused =
        [
            .. request.Topics.Select(topic => topic.Name).Where(name => !context.Access.AllowsTopic(AclOperation.Read, name)),
        ];
        OffsetToCommit[] wanted = [.. ListOffsets(request).Where(offset => !refused.Contains(offset.Partition.Topic))];
        Dictionary<TopicPartition, ErrorCode> missing = await partitions.FindMissingAsync(wanted.Select(offset => offset.Partition));
        OffsetToCommit[] offsets = Array.FindAll(wanted, offset => !missing.ContainsKey(offset.Partition));
        OffsetsReply reply =
            Check(request, context.Access) is { } refusal ? OffsetsReply.Refused(refusal, "")
            // A request without a valid offset must not begin a transaction.
            : offsets.Length == 0 ? new OffsetsReply(ErrorCode.None, null, [])
            : await CommitAsync(request, offsets, enters: context.Version >= FirstVersionThatEnters);
        Dictionary<TopicPartition, Queue<ErrorCode>> outcomes = Repeats.QueueErrors(reply.Partitions);
        ErrorCode error =
            reply.Error == ErrorCode.StaleMemberEpoch && !isById ? ErrorCode.IllegalGeneration
            : reply.Error == ErrorCode.TransactionAbortable && context.Version < FirstVersionWithAbortable ? ErrorCode.InvalidTxnState
            : TransactionErrors.Of(reply.Error, knowsFenced: false);
        return new TxnOffsetCommitResponse
        {
            Topics =
            [
                .. request.Topics.Select(topic => new TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic
                {
                    Name = topic.Name,
                    TopicId = topic.TopicId,
                    Partitions =
                    [
                        .. topic.Partitions.Select(partition => new TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition
                        {
                            PartitionIndex = partition.PartitionIndex,
                            ErrorCode = (short)ErrorOf(new TopicPartition(topic.Name, partition.PartitionIndex)),
                        }),
                    ],
                }),
            ],
        };

        ErrorCode ErrorOf(TopicPartition partition) =>
            reply.Error is ErrorCode.GroupAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed ? reply.Error
            : isById && partition.Topic.Length == 0 ? ErrorCode.UnknownTopicId
            : refused.Contains(partition.Topic) ? ErrorCode.TopicAuthorizationFailed
            : missing.TryGetValue(partition, out ErrorCode unknown) ? unknown
            : error != ErrorCode.None ? error
            : outcomes[partition].Dequeue();
    }

    // An unknown id gets the empty name, which has no partitions.
    private async Task FillInNamesAsync(TxnOffsetCommitRequest request)
    {
        IReadOnlyDictionary<Guid, string> names = await topicIds.FindNamesAsync(request.Topics.Select(topic => topic.TopicId));
        foreach (TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic topic in request.Topics)
        {
            topic.Name = names.GetValueOrDefault(topic.TopicId, "");
        }
    }

    private static ErrorCode? Check(TxnOffsetCommitRequest request, IAccess access) =>
        string.IsNullOrWhiteSpace(request.TransactionalId) ? ErrorCode.InvalidRequest
        : access.AllowsTransactionalId(AclOperation.Write, request.TransactionalId) ? access.CheckGroup(AclOperation.Read, request.GroupId)
        : ErrorCode.TransactionalIdAuthorizationFailed;

    private static IEnumerable<OffsetToCommit> ListOffsets(TxnOffsetCommitRequest request) =>
        request.Topics.SelectMany(topic =>
            topic.Partitions.Select(partition => new OffsetToCommit(
                new TopicPartition(topic.Name, partition.PartitionIndex),
                new Offset(partition.CommittedOffset),
                new LeaderEpoch(partition.CommittedLeaderEpoch),
                partition.CommittedMetadata
            )
            {
                TopicId = topic.TopicId == Guid.Empty ? null : new TopicId(topic.TopicId),
            })
        );

    private Task<OffsetsReply> CommitAsync(TxnOffsetCommitRequest request, OffsetToCommit[] offsets, bool enters) =>
        grains
            .GetGrain<IConsumerGroupGrain>(request.GroupId)
            .CommitTransactionOffsets(
                new CommitTransactionOffsetsRequest(
                    request.TransactionalId,
                    request.ProducerId,
                    request.ProducerEpoch,
                    enters,
                    new CommitOffsetsRequest(request.GenerationId, request.MemberId, request.GroupInstanceId, DefaultRetention, offsets)
                )
            );
}
