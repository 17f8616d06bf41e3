using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Groups;
using StreamCoord.Groups.Storage;
using StreamCoord.Groups.Transactions;
using StreamCoord.Records;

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
        await log.LoadAsync(end, (in _, in record) => Take(images, record));
        return new TransactionsTerm(log, images);
    }

    private static void Take(ConcurrentDictionary<string, TransactionImage> images, in RecordView record)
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
            images[transactionalId] = TransactionRecords.ReadValue(record.Value.Span);
        }
    }
}
