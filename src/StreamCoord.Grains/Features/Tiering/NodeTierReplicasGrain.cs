using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Tiering;

/// <summary>A node's replicas of tiered partitions. Key: the node.</summary>
[Alias("StreamCoord.INodeTierReplicasGrain")]
internal interface INodeTierReplicasGrain : IGrainWithStringKey
{
    /// <summary>Returns what the node's disk has of a partition, or null without a replica.</summary>
    [Alias("FindLocalPart")]
    Task<LocalPart?> FindLocalPart(TopicId topicId, int partition);

    /// <summary>See <see cref="ReplicaRecords.UploadFromAsync"/>. Returns a manifest with only the object's entry.</summary>
    [Alias("Upload"), ResponseTimeout("00:05:00")]
    Task<byte[]> Upload(TopicId topicId, int partition, string key, long from, long limit);

    /// <summary>See <see cref="TierWriter.RepairAsync"/>. Returns null unless the node leads the partition.</summary>
    [Alias("Repair"), ResponseTimeout("00:10:00")]
    Task<RepairOutcome?> Repair(TopicId topicId, int partition, long offset, bool acceptsLoss);
}

/// <summary>The first offset and the size of what a replica has on its disk.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.LocalPart")]
internal sealed record LocalPart([property: Id(0)] Offset Start, [property: Id(1)] long SizeBytes);

/// <inheritdoc cref="INodeTierReplicasGrain"/>
[Reentrant, NodePlacement, GrainType("node-tier-replicas")]
internal sealed class NodeTierReplicasGrain(ReplicaRegistry replicas, TierJob? job = null) : Grain, INodeTierReplicasGrain
{
    public async Task<LocalPart?> FindLocalPart(TopicId topicId, int partition)
    {
        if (await replicas.FindAsync(topicId, partition) is not { Log: var log })
        {
            return null;
        }
        // Measuring opens the log, whose start is unknown before.
        long sizeBytes = (await log.Lookups.MeasureAsync()).SizeBytes;
        return new LocalPart(log.LocalStartOffset, sizeBytes);
    }

    public Task<byte[]> Upload(TopicId topicId, int partition, string key, long from, long limit) =>
        RunAsync(async () =>
        {
            PartitionReplica replica = await replicas.FindAsync(topicId, partition) ?? throw new IOException("The replica has moved.");
            TierEntry entry = await ReplicaRecords.UploadFromAsync(replica.Log, key, from, limit, replicas.HandingOver);
            return new TierManifest { Entries = [entry] }.ToBytes();
        });

    public Task<RepairOutcome?> Repair(TopicId topicId, int partition, long offset, bool acceptsLoss) =>
        RunAsync(async () =>
            replicas.TryFind(topicId, partition) is { } replica && job?.Find(replica) is { } tiered
                ? await tiered.RepairAsync(offset, acceptsLoss, replicas.HandingOver)
                : null
        );

    // The work checks whole objects, which is too long for a grain's turn. Only its message crosses to another silo.
    private static async Task<T> RunAsync<T>(Func<Task<T>> work)
    {
        try
        {
            return await Task.Run(work);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            throw new IOException(failure.Message);
        }
    }
}
