using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Tiering;

/// <summary>Asks the replicas of a tiered partition, on any silo. Thread-safe. Calls throw <see cref="IOException"/>.</summary>
internal sealed class TierReplicas(IGrainFactory grains, IClusterNodes nodes, LeadershipCache rows, Attempts attempts)
{
    /// <summary>Returns what a node's disk has of a partition, or null if it has no replica.</summary>
    public Task<LocalPart?> FindLocalPartAsync(NodeId node, TierPartition partition) =>
        CallAsync(node, grain => grain.FindLocalPart(partition.TopicId, partition.Partition));

    /// <summary>Lists the other in-sync replicas that respond.</summary>
    public async Task<IReadOnlyList<ReplicaRecords>> ListFollowersAsync(TierPartition partition)
    {
        List<ReplicaRecords> followers = [];
        IEnumerable<NodeId> inSync = rows.Find(partition.TopicId, partition.Partition)?.InSync.Members.Select(each => each.Node) ?? [];
        foreach (NodeId node in inSync.Where(node => node != nodes.Self))
        {
            await attempts.TryAsync(async () =>
                followers.AddRange(await FindLocalPartAsync(node, partition) is { } part ? [new(part.Start, UploadAsync)] : [])
            );

            async Task<TierEntry> UploadAsync(string key, long from, long to) =>
                TierManifest
                    .Parse(await CallAsync(node, grain => grain.Upload(partition.TopicId, partition.Partition, key, from, to)))
                    .Entries[0];
        }
        return followers;
    }

    /// <summary>Runs <see cref="TierWriter.RepairAsync"/> on the partition's leader.</summary>
    public async Task<RepairOutcome> RepairAsync(TierPartition partition, long offset, bool acceptsLoss) =>
        rows.Find(partition.TopicId, partition.Partition)?.LeaderNode is { } leader
        && await CallAsync(leader, grain => grain.Repair(partition.TopicId, partition.Partition, offset, acceptsLoss)) is { } outcome
            ? outcome
            : throw new IOException("The partition's leader is not ready. Retry.");

    private async Task<T> CallAsync<T>(NodeId node, Func<INodeTierReplicasGrain, Task<T>> call)
    {
        try
        {
            return nodes.Running.Contains(node)
                ? await call(grains.GetGrain<INodeTierReplicasGrain>(NodeKey.Of(node, "")))
                : throw new IOException($"Node {node} is down.");
        }
        catch (Exception failure) when (failure.IsUnavailable())
        {
            throw new IOException($"Node {node} did not respond: {failure.Brief()}", failure);
        }
    }
}
