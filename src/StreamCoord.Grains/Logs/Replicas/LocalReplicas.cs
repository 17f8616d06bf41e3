using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Leadership;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Replicas;

/// <inheritdoc cref="ILocalReplicas"/>
internal sealed class LocalReplicas(
    ReplicaRegistry replicas,
    LeadershipCache rows,
    ClusterIdentity identity,
    InternalTopics internalTopics,
    IClusterNodes nodes
) : ILocalReplicas
{
    /// <inheritdoc/>
    public async ValueTask<ReplicaSize?> MeasureAsync(TopicId topicId, int partition)
    {
        try
        {
            if (await replicas.FindAsync(topicId, partition) is not { } replica)
            {
                return null;
            }
            // Recovers the log if it has not been opened yet.
            await replica.HasRecordsAsync();
            (long sizeBytes, int _) = await replica.Log.Lookups.MeasureAsync();
            return new ReplicaSize(sizeBytes, Math.Max(replica.Log.HighWatermark.Value - replica.Log.EndOffset.Value, 0));
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<ProducerDescription>?> ReadProducersAsync(TopicId topicId, int partition)
    {
        try
        {
            if (await replicas.FindAsync(topicId, partition) is not { } replica)
            {
                return null;
            }
            await replica.HasRecordsAsync();
            return await replica.Log.Lookups.ReadProducersAsync();
        }
        catch (ObjectDisposedException)
        {
            return null;
        }
    }

    /// <inheritdoc/>
    public int CountBehind() =>
        // A journal or a deleted topic that has lost its only replica must not stop a rolling restart.
        rows.All.Count(row =>
            rows.Roles.IsToLead(row, identity.NodeId)
            && !row.InSync.Members.Contains(identity.Replica)
            && !internalTopics.IsJournal(row.TopicId)
            && (!rows.Bindings.IsHidden(row.TopicId) || row.InSync.Members.Any(nodes.Alive.Contains))
        );

    /// <inheritdoc/>
    public bool IsBehindEverywhere() =>
        !rows.All.Any(row => row.InSync.Members.Count > 1 && row.InSync.Contains(identity.Replica)) && CountBehind() > 0;
}
