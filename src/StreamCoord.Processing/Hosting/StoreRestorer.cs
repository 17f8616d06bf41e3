using StreamCoord.Client;
using StreamCoord.Partitions;
using StreamCoord.Processing.Serialization;
using StreamCoord.Processing.Stores;
using StreamCoord.Records;

namespace StreamCoord.Processing.Hosting;

/// <summary>Restores a task's stores from their changelogs. Stateless.</summary>
internal static class StoreRestorer
{
    private const int FetchBytes = 4 * 1024 * 1024;

    /// <summary>Reads a store's changelog to its end. The previous writer must already be fenced.</summary>
    public static async Task RestoreAsync(StreamCoordClient client, TaskStore store, int partition, CancellationToken stop)
    {
        var changelog = new TopicPartition(store.Changelog, partition);
        Offset end = await client
            .Topics.FindOffsetAsync(changelog, OffsetTimestamps.Latest, IsolationLevel.ReadUncommitted, stop)
            .ConfigureAwait(false);
        if (
            end
            == await client
                .Topics.FindOffsetAsync(changelog, OffsetTimestamps.Earliest, IsolationLevel.ReadUncommitted, stop)
                .ConfigureAwait(false)
        )
        {
            return;
        }
        await using Consumer consumer = client.CreateConsumer(
            new ConsumerOptions
            {
                Partitions = [changelog],
                OffsetReset = OffsetReset.Earliest,
                Isolation = IsolationLevel.ReadCommitted,
                FetchBytes = FetchBytes,
            }
        );
        await foreach (ConsumedBatch batch in consumer.ReadBatchesAsync(stop).ConfigureAwait(false))
        {
            Offset behind = batch.End;
            foreach (ConsumedRecord record in batch)
            {
                while (Restore(store, record) is { } ready)
                {
                    await ready.WaitAsync(stop).ConfigureAwait(false);
                }
            }
            if (behind >= end)
            {
                return;
            }
        }
    }

    /// <summary>Returns null, or what to wait for before repeating the call.</summary>
    private static Task? Restore(TaskStore store, ConsumedRecord record)
    {
        try
        {
            store.Restore(
                record.Key!.Value.Span,
                record.Value is { } value ? new NullableBytes(value.Span) : NullableBytes.Null,
                record.TimestampMs
            );
            return null;
        }
        catch (SerdePendingException pending)
        {
            return pending.Ready;
        }
    }
}
