using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tiering;

/// <inheritdoc cref="ITiers"/>
internal sealed class Tiers(
    IGrainFactory grains,
    IClusterNodes nodes,
    IClusterManifestProvider manifests,
    MetadataStart start,
    TierTree tree,
    TimeProvider time,
    TierSetup? setup = null,
    Tier? tier = null,
    TierCatalog? catalog = null
) : ITiers
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(20);

    private IEnumerable<NodeId> Upgraded => nodes.WithGrain(manifests, NodeTierGrain.TypeName);

    public async Task<TierStatus> DescribeAsync(string? topic)
    {
        if (catalog is null)
        {
            return new TierStatus(null, [], []);
        }
        TierStatus[] all = await Task.WhenAll(
            Upgraded
                .OrderBy(node => node.Value)
                .Select(async node =>
                {
                    var status = new TierStatus(null, [], []);
                    string? failure = await Attempts.TryAsync(async () =>
                        status = await GrainOf(node).Describe(topic).WaitAsync(StatusTimeout, time)
                    );
                    string[] problems =
                        failure is not null ? [$"It did not respond: {failure}"]
                        : status.Location is null ? [NodeTierGrain.NoTier]
                        : status.Problems;
                    return status with { Problems = [.. problems.Select(problem => $"Node {node}: {problem}")] };
                })
        );
        IEnumerable<TieredPartition> partitions = all.SelectMany(each => each.Partitions)
            .DistinctBy(each => each.Partition)
            .OrderBy(each => each.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(each => each.Partition.Partition);
        string[] restoring =
            topic is null && await catalog.MeasureSharedBytesAsync() is > 0 and var bytes
                ? [$"Up to {bytes} bytes are still being copied from the cluster that this one was restored from. Keep its objects."]
                : [];
        return new TierStatus(
            setup!.Location,
            [.. partitions],
            [.. all.SelectMany(each => each.Problems), .. restoring],
            topic is null ? (await catalog.ListPinsAsync()).Count : 0
        );
    }

    public async Task<string?> FindObstacleAsync()
    {
        string?[] found = await Task.WhenAll(
            nodes
                .Alive.Select(replica => replica.Node)
                .OrderBy(node => node.Value)
                .Select(async node =>
                {
                    string? obstacle = "It runs a version without tiered storage. Upgrade all silos first.";
                    string? failure = Upgraded.Contains(node)
                        ? await Attempts.TryAsync(async () => obstacle = await GrainOf(node).FindObstacle().WaitAsync(CheckTimeout, time))
                        : null;
                    return (failure ?? obstacle) is { } reason ? $"Tiering cannot be turned on because of node {node}. {reason}" : null;
                })
        );
        return Array.Find(found, obstacle => obstacle is not null);
    }

    public async Task<TierCheck> VerifyAsync(TopicId topicId, int partition, CancellationToken cancellationToken)
    {
        var verifier = new TierVerifier(
            tier ?? throw new IOException($"Node {nodes.Self}: {NodeTierGrain.NoTier}"),
            new(topicId, partition)
        );
        IReadOnlyList<string> problems = await verifier.RunAsync(cancellationToken);
        return new TierCheck(verifier.Objects, verifier.SizeBytes, problems);
    }

    public async Task ReleaseBackupsAsync() => await (catalog?.ReleaseAsync(await catalog.ListPinsAsync()) ?? Task.CompletedTask);

    /// <summary>
    /// Returns why a starting silo must not join, or null: it would lead partitions whose old records it cannot read. A check that cannot
    /// be completed does not stop the silo, and <see cref="DescribeAsync"/> reports the problem later.
    /// </summary>
    public async Task<string?> FindMismatchAsync()
    {
        string? mismatch = null;
        if (setup is null ? nodes is not LoneNode : setup.KnownOwner is null)
        {
            await Attempts.TryAsync(async () =>
            {
                await start.Done;
                mismatch = await (catalog?.FindMismatchAsync() ?? FindMissingTierAsync()).WaitAsync(CheckTimeout, time);
            });
        }
        return mismatch;
    }

    private async Task<string?> FindMissingTierAsync()
    {
        IEnumerable<NodeId> asked = await tree.FindAsync(TierTree.Root) is null ? [] : Upgraded;
        TierStatus[] all = await Task.WhenAll(asked.Select(node => GrainOf(node).Describe(null)));
        return Array.Find(all, status => status.Partitions.Length > 0) is { } used
            ? $"The cluster has tiered topics. Start this silo with --tier {used.Location}."
            : null;
    }

    private INodeTierGrain GrainOf(NodeId node) => grains.GetGrain<INodeTierGrain>(NodeKey.Of(node, ""));
}
