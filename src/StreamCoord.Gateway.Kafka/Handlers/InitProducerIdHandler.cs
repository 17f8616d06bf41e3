using StreamCoord.Gateway.Kafka.Clients;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;
using StreamCoord.Security;
using StreamCoord.Transactions;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>
/// Assigns a new id to an idempotent producer. A transactional producer gets the next epoch of its transactional id, which fences the
/// previous producer.
/// </summary>
internal sealed class InitProducerIdHandler(IProducerIds ids, IGrainFactory grains)
    : ApiHandler<InitProducerIdRequest, InitProducerIdResponse>
{
    private const short FirstVersionWithFenced = 4;

    /// <summary>Version 6 adds two-phase commit, which is not supported.</summary>
    public override short VersionMax => 5;

    /// <inheritdoc/>
    protected override async Task<InitProducerIdResponse> HandleAsync(InitProducerIdRequest request, KafkaRequestContext context)
    {
        if (request.TransactionalId is { } transactionalId)
        {
            return context.Access.AllowsTransactionalId(AclOperation.Write, transactionalId)
                ? await InitTransactionalAsync(transactionalId, request, context.Version)
                : new InitProducerIdResponse { ErrorCode = (short)ErrorCode.TransactionalIdAuthorizationFailed };
        }
        // Write permission on any topic also permits idempotent writes (KIP-679).
        if (
            !context.Access.Quiet.AllowsCluster(AclOperation.IdempotentWrite)
            && !context.Access.AllowsSomewhere(AclOperation.Write, AclResourceType.Topic)
        )
        {
            return new InitProducerIdResponse { ErrorCode = (short)ErrorCode.ClusterAuthorizationFailed };
        }
        // A producer that cannot continue its sequence also gets a new id, which every partition accepts from its first batch.
        return await ids.NextAsync() is { } producerId
            ? new InitProducerIdResponse { ProducerId = producerId }
            : new InitProducerIdResponse { ErrorCode = (short)ErrorCode.CoordinatorNotAvailable };
    }

    private async Task<InitProducerIdResponse> InitTransactionalAsync(string transactionalId, InitProducerIdRequest request, short version)
    {
        if (string.IsNullOrWhiteSpace(transactionalId) || (request.ProducerId < 0) != (request.ProducerEpoch < 0))
        {
            return new InitProducerIdResponse { ErrorCode = (short)ErrorCode.InvalidRequest };
        }
        ProducerReply reply = await grains
            .GetGrain<ITransactionGrain>(transactionalId)
            .InitProducer(new InitProducerRequest(request.TransactionTimeoutMs, request.ProducerId, request.ProducerEpoch));
        return new InitProducerIdResponse
        {
            ErrorCode = (short)TransactionErrors.Of(reply.Error, version >= FirstVersionWithFenced),
            ProducerId = reply.ProducerId,
            ProducerEpoch = reply.ProducerEpoch,
        };
    }
}
