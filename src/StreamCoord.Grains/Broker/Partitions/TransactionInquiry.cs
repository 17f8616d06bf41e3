using StreamCoord.Grains.Replicas;
using StreamCoord.Log.Producers;
using StreamCoord.Records;
using StreamCoord.Transactions;

namespace StreamCoord.Grains.Partitions;

/// <summary>Verifies a transaction with its coordinator before its first write to a partition (KIP-890). Stateless.</summary>
internal static class TransactionInquiry
{
    private const int AttemptsMax = 3;

    /// <summary>
    /// Ensures that the partition is part of a batch's transaction. A malformed batch, or one without a producer, is left for the append to
    /// reject.
    /// </summary>
    /// <param name="admission">The partition's admitted producers.</param>
    /// <param name="doubts">The partition's transactions that must not continue.</param>
    /// <param name="grains">Used to reach the coordinator.</param>
    /// <param name="transactionalId">The producer's transactional id.</param>
    /// <param name="batch">The batch to append.</param>
    /// <param name="partition">The target partition.</param>
    /// <param name="enters">True to add the partition to the transaction; false to verify that it was already added.</param>
    public static ValueTask<TransactionReply> AdmitAsync(
        TransactionAdmission admission,
        DoubtedTransactions doubts,
        IGrainFactory grains,
        string transactionalId,
        ReadOnlyMemory<byte> batch,
        TopicPartition partition,
        bool enters
    ) =>
        BatchHeader.TryRead(batch.Span, out BatchHeader header) && header is { IsTransactional: true, HasProducer: true }
            ? AdmitAsync(
                admission,
                doubts,
                grains,
                new TransactionalWriter(transactionalId, header.ProducerId, header.ProducerEpoch, enters),
                partition
            )
            : new(TransactionReply.Done);

    /// <summary>Ensures that the partition is part of the writer's transaction. Success is cached until the transaction ends.</summary>
    /// <param name="admission">The partition's admitted producers.</param>
    /// <param name="doubts">The partition's transactions that must not continue.</param>
    /// <param name="grains">Used to reach the coordinator.</param>
    /// <param name="writer">The producer.</param>
    /// <param name="partition">The target partition.</param>
    public static async ValueTask<TransactionReply> AdmitAsync(
        TransactionAdmission admission,
        DoubtedTransactions doubts,
        IGrainFactory grains,
        TransactionalWriter writer,
        TopicPartition partition
    )
    {
        for (int attempt = 1; !admission.IsKnown(writer.ProducerId, writer.ProducerEpoch); attempt++)
        {
            TransactionReply? reply = await TryAdmitAsync(admission, doubts, grains, writer, partition);
            if (reply is not null)
            {
                return reply;
            }
            if (attempt == AttemptsMax)
            {
                return new TransactionReply(
                    ErrorCode.ConcurrentTransactions,
                    "The producer's previous transaction is still completing. Retry the request."
                );
            }
        }
        return TransactionReply.Done;
    }

    // Returns null if a marker was written during the call, usually the previous transaction's. The response may refer to that transaction.
    private static async ValueTask<TransactionReply?> TryAdmitAsync(
        TransactionAdmission admission,
        DoubtedTransactions doubts,
        IGrainFactory grains,
        TransactionalWriter writer,
        TopicPartition partition
    )
    {
        TransactionAdmission.Inquiry inquiry = admission.Begin(writer.ProducerId, writer.ProducerEpoch);
        bool isAdmitted = false;
        try
        {
            TransactionReply reply = await grains
                .GetGrain<ITransactionGrain>(writer.TransactionalId)
                .Enter(
                    new EnterTransactionRequest(
                        writer.ProducerId,
                        writer.ProducerEpoch,
                        [partition],
                        writer.Enters ? EnterMode.AddByLeader : EnterMode.Verify
                    )
                );
            // Refused only now, so that the transaction includes the partition and its abort ends the doubt.
            if (reply.Error == ErrorCode.None && doubts.Contains(writer.ProducerId))
            {
                return new TransactionReply(
                    ErrorCode.TransactionAbortable,
                    $"{partition} has lost records during a transaction of this producer. Abort the transaction and start a new one."
                );
            }
            inquiry.TransactionalId = reply.Error == ErrorCode.None ? writer.TransactionalId : inquiry.TransactionalId;
            isAdmitted = reply.Error == ErrorCode.None && admission.TryAdmit(inquiry);
            return isAdmitted || reply.Error != ErrorCode.None ? reply : null;
        }
        finally
        {
            if (!isAdmitted)
            {
                admission.Drop(inquiry);
            }
        }
    }
}
