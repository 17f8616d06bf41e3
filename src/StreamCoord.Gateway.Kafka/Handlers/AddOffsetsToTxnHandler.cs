using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Groups;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Transactions;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Adds a group's <c>__consumer_offsets</c> partition to a transaction.</summary>
internal sealed class AddOffsetsToTxnHandler(IGrainFactory grains, PartitionLookup partitions)
    : ApiHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>
{
    private const short FirstVersionWithFenced = 2;

    /// <inheritdoc/>
    protected override async Task<AddOffsetsToTxnResponse> HandleAsync(AddOffsetsToTxnRequest request, KafkaRequestContext context) =>
        new()
        {
            ErrorCode = (short)
                TransactionErrors.Of(await EnterAsync(request, context.Access), knowsFenced: context.Version >= FirstVersionWithFenced),
        };

    private async Task<ErrorCode> EnterAsync(AddOffsetsToTxnRequest request, IAccess access)
    {
        if (string.IsNullOrWhiteSpace(request.TransactionalId))
        {
            return ErrorCode.InvalidRequest;
        }
        if (!access.AllowsTransactionalId(AclOperation.Write, request.TransactionalId))
        {
            return ErrorCode.TransactionalIdAuthorizationFailed;
        }
        if (access.CheckGroup(AclOperation.Read, request.GroupId) is { } illegal)
        {
            return illegal;
        }
        if (await partitions.CountAsync(CoordinatorTopics.ConsumerOffsets) is not { } partitionCount)
        {
            return ErrorCode.CoordinatorNotAvailable;
        }
        var partition = new TopicPartition(
            CoordinatorTopics.ConsumerOffsets,
            CoordinatorTopics.PartitionOf(request.GroupId, partitionCount)
        );
        TransactionReply reply = await grains
            .GetGrain<ITransactionGrain>(request.TransactionalId)
            .Enter(new EnterTransactionRequest(request.ProducerId, request.ProducerEpoch, [partition], EnterMode.Add));
        return reply.Error;
    }
}
