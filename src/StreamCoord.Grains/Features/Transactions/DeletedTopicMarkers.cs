using StreamCoord.Clocks;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups.Transactions;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Transactions;

/// <summary>
/// Ends transactions in topics that were deleted but can return. A transaction knows its partitions by name, so it would stay open there,
/// and block read_committed consumers after the undo. Thread-safe.
/// </summary>
internal sealed class DeletedTopicMarkers(
    DeletedTopicCache deleted,
    TopicStore store,
    DeferredMarkers deferred,
    ReplicaRegistry replicas,
    IGrainFactory grains,
    TimeProvider time,
    Attempts attempts
)
{
    /// <summary>An earlier coordinator may have noted the transaction's start by another clock. A needless marker is harmless.</summary>
    private const long ClockSkewMs = 60_000;

    /// <summary>After this many failures, the marker is deferred, so that the producer can continue.</summary>
    private const int AttemptsMax = 4;

    /// <inheritdoc cref="DeletedTopicCache.Loaded"/>
    public Task Loaded => deleted.Loaded;

    /// <summary>True while a topic is unknown to clients, but this silo cannot tell yet whether it is kept.</summary>
    public async Task<bool> IsUndecidedAsync(string topic)
    {
        await store.SyncAsync();
        return await store.ReadAsync(topic) is { IsBeingDeleted: true } stored && deleted.Find(DeletedTopic.IdOf(stored.Czxid)) is null;
    }

    /// <summary>Lists the topics that may have had a name during a transaction. Reads only memory.</summary>
    public IEnumerable<TopicId> ListFormer(string name, TransactionImage transaction) =>
        from topic in deleted.All
        where topic.Name == name && topic.State != DeletionState.Purging
        where
            deleted.AgeOf(topic).TotalMilliseconds
            <= Math.Max(transaction.TimeoutMs, time.Read().AgeMs(transaction.StartedMs)) + ClockSkewMs
        select topic.TopicId;

    /// <summary>Returns the call that makes one attempt to write a marker.</summary>
    public Func<Task<MarkerReply>> Prepare(TopicId topicId, TopicPartition partition, ProducerMarker marker)
    {
        int attempts = 0;
        return () => WriteAsync(topicId, partition, marker, isFailing: ++attempts > AttemptsMax);
    }

    private async Task<MarkerReply> WriteAsync(TopicId topicId, TopicPartition partition, ProducerMarker marker, bool isFailing)
    {
        if (await replicas.FindRowAsync(topicId, partition.Partition) is not { } row)
        {
            return new(ErrorCode.UnknownTopicOrPartition, null);
        }
        Task<bool> isDeferred = deferred.CoversAsync(topicId, marker, defers: isFailing || deferred.IsOffline(row));
        if (await attempts.TryAsync(() => isDeferred) is { } failure)
        {
            return new(ErrorCode.CoordinatorNotAvailable, failure);
        }
        return await isDeferred
            ? new(ErrorCode.None, null)
            : await grains
                .GetGrain<INodeDeletionsGrain>(NodeKey.Of(row.LeaderNode ?? row.InSync.Members[0].Node, ""))
                .WriteMarker(topicId, partition, marker);
    }
}
