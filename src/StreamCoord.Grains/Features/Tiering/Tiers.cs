using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Jobs;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Tiering;

/// <inheritdoc cref="ITiers"/>
internal sealed class Tiers(
    IGrainFactory grains,
    IClusterNodes nodes,
    MetadataStart start,
    TierTree tree,
    TierPins pins,
    TierReplicas replicas,
    UntieringCheck untiering,
    TimeProvider time,
    IEnumerable<ITierTenant> tenants,
    Attempts attempts,
    TierSetup? setup = null,
    Tier? tier = null,
    TierCatalog? catalog = null,
    TierFolder? folder = null,
    DeletedTopics? deleted = null,
    TierJob? job = null
) : ITiers
{
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(20);

    private Tier Tier => tier ?? throw new IOException($"Node {nodes.Self}: {NodeTierGrain.NoTier}");

    public async Task<TierStatus> DescribeAsync(string? topic)
    {
        if (catalog is null)
        {
            return new TierStatus(null, [], []);
        }
        Task<string[]> probing = topic is null ? ProbeAsync() : Task.FromResult<string[]>([]);
        TierStatus[] all = await AskNodesAsync(topic);
        TieredPartition[] partitions = PartitionsOf(all);
        IEnumerable<string> failures = (await probing).Union(all.SelectMany(each => each.Problems));
        string[] restoring =
            topic is null && await catalog.MeasureSharedBytesAsync() is > 0 and var bytes
                ?
                [
                    $"Up to {bytes} bytes are still being copied from the cluster that this one was restored or branched off from. "
                        + "Keep its objects.",
                ]
                : [];
        string?[] copying = topic is null
            ? await Task.WhenAll(tenants.Select(tenant => tenant.DescribeCopyingAsync(folder!.FindAsync)))
            : [];
        int leaderless = job!
            .Uploaded.Where(each => topic is null || each.Topic == topic)
            .Except(partitions.Select(each => each.Partition))
            .Count();
        string[] missing = leaderless == 0 ? [] : [$"The sizes lack {leaderless} partition(s), whose leaders have not reported them."];
        return new TierStatus(
            setup!.Location,
            partitions,
            [.. failures, .. restoring, .. copying.OfType<string>(), .. missing],
            topic is null ? (await pins.ListAsync()).Count : 0
        )
        {
            HasOtherOwner = Array.Exists(all, each => each.HasOtherOwner),
        };
    }

    /// <summary>Returns the partitions that their leaders have reported.</summary>
    public async Task<TieredPartition[]> ListPartitionsAsync() => PartitionsOf(await AskNodesAsync(null));

    public async Task<string?> FindObstacleAsync()
    {
        string?[] found = await Task.WhenAll(
            nodes
                .Alive.Select(replica => replica.Node)
                .OrderBy(node => node.Value)
                .Select(async node =>
                {
                    string? obstacle = null;
                    string? failure = await attempts.TryAsync(async () =>
                        obstacle = await GrainOf(node).FindObstacle().WaitAsync(CheckTimeout, time)
                    );
                    return failure is not null
                            ? throw new OperationRefusedException(
                                ErrorCode.RequestTimedOut,
                                $"Nothing was changed, because it is unknown whether node {node} can use the tier. {failure} Try again."
                            )
                        : obstacle is null ? null
                        : $"Tiering cannot be turned on because of node {node}. {obstacle}";
                })
        );
        return Array.Find(found, obstacle => obstacle is not null);
    }

    public Task<TierCheck> VerifyAsync(TopicId topicId, int partition, CancellationToken cancellationToken) =>
        CheckAsync(new(topicId, partition), acceptsLoss: false, cancellationToken);

    public Task<TierCheck> DiscardDamagedAsync(TopicId topicId, int partition, CancellationToken cancellationToken) =>
        CheckAsync(new(topicId, partition), acceptsLoss: true, cancellationToken);

    public Task<string?> FindLossAsync(TopicDescription topic, IReadOnlyDictionary<string, string> wanted) =>
        untiering.FindLossAsync(topic, wanted);

    public Task DeleteTopicAsync(TopicId topicId) => deleted?.RecordAsync(topicId) ?? Task.CompletedTask;

    public async Task<IDictionary<string, long>> FindUnexplainedAsync(bool removes, CancellationToken cancellationToken)
    {
        List<TierPartition> ownerless = deleted is null ? [] : await deleted.ListOwnerlessAsync();
        var inventory = new TierInventory(Tier, ownerless);
        await inventory.RunAsync(cancellationToken);
        if (removes)
        {
            await inventory.RemoveUnexplainedAsync(cancellationToken);
            await deleted!.DeleteAsync(ownerless, isByCommand: true);
        }
        return inventory.Unexplained;
    }

    public async Task ReleaseBackupsAsync() => await pins.ReleaseAsync(await pins.ListAsync());

    public async Task ReleaseMissingBackupsAsync() => await pins.ReleaseAsync(await pins.ListMissingAsync());

    /// <summary>
    /// Returns why a starting silo must not join, or null: it would lead partitions whose old records it cannot read. A check that cannot
    /// be completed does not stop the silo, and <see cref="DescribeAsync"/> reports the problem later.
    /// </summary>
    public async Task<string?> FindMismatchAsync()
    {
        string? mismatch = null;
        if (setup is null ? nodes is not LoneNode : setup.KnownOwner is null)
        {
            await attempts.TryAsync(async () =>
            {
                await start.Done;
                mismatch = await (folder?.FindMismatchAsync() ?? FindMissingTierAsync()).WaitAsync(CheckTimeout, time);
            });
        }
        return mismatch;
    }

    private static TieredPartition[] PartitionsOf(TierStatus[] all) =>
        [
            .. all.SelectMany(each => each.Partitions)
                .DistinctBy(each => each.Partition)
                .OrderBy(each => each.Partition.Topic, StringComparer.Ordinal)
                .ThenBy(each => each.Partition.Partition),
        ];

    // Each silo probes the store once a minute. The one that is asked does it now.
    private async Task<string[]> ProbeAsync()
    {
        string? failure;
        try
        {
            failure = await attempts.TryAsync(folder!.ProbeAsync).WaitAsync(ProbeTimeout, time);
        }
        catch (TimeoutException)
        {
            failure = $"The tier '{setup!.Location}' did not answer within {ProbeTimeout.TotalSeconds} s. Check the mount or the bucket.";
        }
        return failure is null ? [] : [$"Node {nodes.Self}: {failure}"];
    }

    private Task<TierStatus[]> AskNodesAsync(string? topic) =>
        Task.WhenAll(
            nodes
                .Running.OrderBy(node => node.Value)
                .Select(async node =>
                {
                    var status = new TierStatus(null, [], []);
                    string? failure = await attempts.TryAsync(async () =>
                        status = await GrainOf(node).Describe(topic).WaitAsync(StatusTimeout, time)
                    );
                    string[] problems =
                        failure is not null ? [$"It did not respond: {failure}"]
                        : status.Location is null ? [NodeTierGrain.NoTier]
                        : status.Problems;
                    return status with { Problems = [.. problems.Select(problem => $"Node {node}: {problem}")] };
                })
        );

    private async Task<TierCheck> CheckAsync(TierPartition partition, bool acceptsLoss, CancellationToken stop)
    {
        var verifier = new TierVerifier(Tier, partition);
        (List<string> problems, int resolved) = ([], 0);
        IReadOnlyList<string> all = await verifier.RunAsync(stop);
        if (verifier is { Damage.Count: 0, StoreFailure: { } unread })
        {
            throw new TierException($"The tier could not be read, so it is not known whether its objects are intact. {unread}");
        }
        // Without its mount, every object seems lost.
        await (verifier.Damage.Count == 0 ? Task.CompletedTask : folder!.RequireMarkerAsync(await folder.FindAsync()));
        foreach (string problem in all)
        {
            RepairOutcome outcome = RepairOutcome.Damaged;
            string? failure = verifier.Damage.TryGetValue(problem, out long offset)
                ? await attempts.TryAsync(async () => outcome = await replicas.RepairAsync(partition, offset, acceptsLoss).WaitAsync(stop))
                : null;
            resolved += outcome == RepairOutcome.Damaged ? 0 : 1;
            string found = TierException.WithoutRemedy(problem);
            problems.Add(
                outcome switch
                {
                    RepairOutcome.Repaired or RepairOutcome.Intact => $"{found} It has been uploaded again from a disk.",
                    RepairOutcome.Discarded => $"{found} Its damaged records have been given up.",
                    _ when failure is not null => $"{found} It could not be repaired: {failure}",
                    _ when found != problem => $"{found} No disk has all its records. Put an intact version back, or give them up with "
                        + "'streamcoord tier discard-damaged'.",
                    _ => problem,
                }
            );
        }
        return new TierCheck(verifier.Objects, verifier.SizeBytes, problems) { Resolved = resolved };
    }

    private async Task<string?> FindMissingTierAsync()
    {
        IEnumerable<NodeId> asked = await tree.FindAsync(TierTree.Root) is null ? [] : nodes.Running;
        TierStatus[] all = await Task.WhenAll(asked.Select(node => GrainOf(node).Describe(null)));
        return Array.Find(all, status => status.Partitions.Length > 0) is { } used
            ? $"The cluster has tiered topics. Start this silo with --tier {used.Location}."
            : null;
    }

    private INodeTierGrain GrainOf(NodeId node) => grains.GetGrain<INodeTierGrain>(NodeKey.Of(node, ""));
}
