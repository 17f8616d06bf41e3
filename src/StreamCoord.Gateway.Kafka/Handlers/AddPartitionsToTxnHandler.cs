using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Transactions;
using TopicResult = StreamCoord.Protocol.Kafka.Messages.AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult;
using Transaction = StreamCoord.Protocol.Kafka.Messages.AddPartitionsToTxnRequest.AddPartitionsToTxnTransaction;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Adds partitions to transactions; the first partition starts the transaction. Versions up to 3 come from clients and carry one
/// transaction. Later versions are inter-broker requests that carry several and can be verify-only.
/// </summary>
internal sealed class AddPartitionsToTxnHandler(IGrainFactory grains, PartitionLookup partitions)
    : ApiHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>
{
    private const short FirstVersionWithFenced = 2;
    private const short FirstVersionWithSeveral = 4;

    /// <inheritdoc/>
    protected override async Task<AddPartitionsToTxnResponse> HandleAsync(AddPartitionsToTxnRequest request, KafkaRequestContext context)
    {
        if (context.Version >= FirstVersionWithSeveral)
        {
            return context.Access.AllowsCluster(AclOperation.ClusterAction)
                ? new AddPartitionsToTxnResponse
                {
                    ResultsByTransaction = await Task.WhenAll(
                        request.Transactions.Select(transaction => EnterAsync(transaction, context.Access))
                    ),
                }
                : new AddPartitionsToTxnResponse { ErrorCode = (short)ErrorCode.ClusterAuthorizationFailed };
        }
        var transaction = new Transaction
        {
            TransactionalId = request.V3AndBelowTransactionalId,
            ProducerId = request.V3AndBelowProducerId,
            ProducerEpoch = request.V3AndBelowProducerEpoch,
            Topics = request.V3AndBelowTopics,
        };
        return new AddPartitionsToTxnResponse
        {
            ResultsByTopicV3AndBelow = await EnterAsync(
                transaction,
                knowsFenced: context.Version >= FirstVersionWithFenced,
                context.Access
            ),
        };
    }

    private async Task<AddPartitionsToTxnResponse.AddPartitionsToTxnResult> EnterAsync(Transaction transaction, IAccess access) =>
        new() { TransactionalId = transaction.TransactionalId, TopicResults = await EnterAsync(transaction, knowsFenced: true, access) };

    private async Task<IReadOnlyList<TopicResult>> EnterAsync(Transaction transaction, bool knowsFenced, IAccess access)
    {
        HashSet<string> refused =
        [
            .. transaction.Topics.Select(topic => topic.Name).Where(name => !access.AllowsTopic(AclOperation.Write, name)),
        ];
        Dictionary<TopicPartition, ErrorCode> unknown = transaction.VerifyOnly
            ? []
            : await partitions.FindMissingAsync(ListPartitions(transaction));
        ErrorCode error = access.AllowsTransactionalId(AclOperation.Write, transaction.TransactionalId)
            ? await EnterAllAsync(transaction, refused.Count + unknown.Count > 0)
            : ErrorCode.TransactionalIdAuthorizationFailed;
        return
        [
            .. transaction.Topics.Select(topic => new TopicResult
            {
                Name = topic.Name,
                ResultsByPartition =
                [
                    .. topic.Partitions.Select(partition => new AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult
                    {
                        PartitionIndex = partition,
                        PartitionErrorCode = (short)ErrorOf(new TopicPartition(topic.Name, partition)),
                    }),
                ],
            }),
        ];

        ErrorCode ErrorOf(TopicPartition partition) =>
            error == ErrorCode.TransactionalIdAuthorizationFailed ? error
            : refused.Contains(partition.Topic) ? ErrorCode.TopicAuthorizationFailed
            : unknown.TryGetValue(partition, out ErrorCode missing) ? missing
            : TransactionErrors.Of(error, knowsFenced);
    }

    // All or nothing: if any partition is unknown or unauthorized, the others are not attempted.
    private async Task<ErrorCode> EnterAllAsync(Transaction transaction, bool isHindered)
    {
        if (string.IsNullOrWhiteSpace(transaction.TransactionalId))
        {
            return ErrorCode.InvalidRequest;
        }
        if (isHindered)
        {
            return ErrorCode.OperationNotAttempted;
        }
        TransactionReply reply = await grains
            .GetGrain<ITransactionGrain>(transaction.TransactionalId)
            .Enter(
                new EnterTransactionRequest(
                    transaction.ProducerId,
                    transaction.ProducerEpoch,
                    [.. ListPartitions(transaction)],
                    transaction.VerifyOnly ? EnterMode.Verify : EnterMode.Add
                )
            );
        return reply.Error;
    }

    private static IEnumerable<TopicPartition> ListPartitions(Transaction transaction) =>
        transaction.Topics.SelectMany(topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition)));
}
