using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tiering;

/// <summary>Reports on a node's tier. Key: the node.</summary>
[Alias("StreamCoord.INodeTierGrain")]
internal interface INodeTierGrain : IGrainWithStringKey
{
    [Alias("Describe")]
    Task<TierStatus> Describe(string? topic);

    /// <summary>Returns why the node cannot use the cluster's tier, or null.</summary>
    /// <exception cref="IOException">The store or the znode tree has failed, which may pass.</exception>
    [Alias("FindObstacle")]
    Task<string?> FindObstacle();
}

/// <inheritdoc cref="INodeTierGrain"/>
[Reentrant, NodePlacement, GrainType("node-tier")]
internal sealed class NodeTierGrain(Attempts attempts, TierSetup? setup = null, TierJob? job = null, TierFolder? folder = null)
    : Grain,
        INodeTierGrain
{
    public const string NoTier = "It has no tier. Start all silos with --tier s3://bucket/prefix, or with a directory that they share.";

    public async Task<TierStatus> Describe(string? topic)
    {
        // Another silo may have just taken the folder over. If the store does not say so, the conflict stays listed.
        await (folder?.Conflict is null ? Task.CompletedTask : attempts.TryAsync(folder.ConfirmConflictAsync));
        return new TierStatus(
            setup?.Location,
            [.. job?.Partitions.Where(each => topic is null || each.Partition.Topic == topic) ?? []],
            [.. job?.Problems ?? []]
        )
        {
            HasOtherOwner = folder?.Conflict is not null,
        };
    }

    public async Task<string?> FindObstacle()
    {
        if (folder is null)
        {
            return NoTier;
        }
        string? obstacle = null;
        string? failure = await attempts.TryAsync(async () =>
            obstacle = await folder.FindMismatchAsync() ?? await folder.ConfirmConflictAsync()
        );
        return failure is null ? obstacle : throw new IOException(failure);
    }
}
