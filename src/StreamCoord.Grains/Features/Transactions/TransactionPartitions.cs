using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Transactions;
using StreamCoord.Records;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Transactions;

/// <summary>This silo's partitions of <c>__transaction_state</c>, which stores transactional ids.</summary>
internal sealed class TransactionPartitions(
    InternalTopics topics,
    ReplicaRegistry replicas,
    IGrainFactory grains,
    TimeProvider time,
    ILogger<TransactionPartitions> logger
) : CoordinatorPartitions<TransactionsTerm>(CoordinatorTopics.TransactionState, topics, replicas, grains, time, logger)
{
    /// <inheritdoc/>
    public override async Task<TransactionsTerm> LoadAsync(CoordinatorLog log, Offset end)
    {
        var images = new ConcurrentDictionary<string, TransactionImage>();
        await log.LoadAsync(end, (in batch, in record) => Take(images, record, UncleanEpochs.IsBetween(batch.LeaderEpoch, log.Epoch)));
        return new TransactionsTerm(log, images);
    }

    private static void Take(ConcurrentDictionary<string, TransactionImage> images, in RecordView record, bool precedesLoss)
    {
        if (TransactionRecords.ReadKey(record.Key.Span) is not { } transactionalId)
        {
            return;
        }
        if (record.Value.IsNull)
        {
            images.TryRemove(transactionalId, out TransactionImage? _);
        }
        else
        {
            TransactionImage image = TransactionRecords.ReadValue(record.Value.Span);
            images[transactionalId] = precedesLoss ? TransactionRules.Retire(image) : image;
        }
    }
}
