using Orleans.Concurrency;
using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Memory;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Caches one znode on this silo. Hosts a <see cref="ZNodeProjection"/>, which the feed updates and which holds the connections' watches.
/// Loads the data on demand and releases it when idle.
/// </summary>
/// <remarks>
/// The projection is attached to the tree before its data is loaded, and updates from the feed override the loaded data, so a read never
/// returns stale data. It stays attached while it has watches.
/// </remarks>
[Reentrant, SiloLocalPlacement, GrainType("znode")]
internal sealed class ZNodeGrain(TreeFeed feed, TreeLease lease, RecordLookup records, ClientLimits? limits = null) : Grain, IZNodeGrain
{
    private ZNodeProjection? _projection;
    private Task? _loading;

    // Null while the znode has always existed.
    private GrainStay? _stay;

    /// <inheritdoc/>
    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        await feed.Loaded;
        lock (feed.Tree.Gate)
        {
            _projection = feed.Tree.Project(this.GetPrimaryKeyString());
        }
    }

    /// <inheritdoc/>
    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        lock (feed.Tree.Gate)
        {
            feed.Tree.TryDrop(_projection!);
        }
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task<ZNodeReply> Read(ZNodeCaller caller, ReadOperation operation, Zxid minZxid) =>
        feed.Tree.Applied >= minZxid && lease.IsServing && TryRead(caller, operation) is { } reply
            ? Task.FromResult(reply)
            : ReadLaterAsync(caller, operation, minZxid);

    /// <inheritdoc/>
    public Task Activate() => LoadAsync();

    /// <inheritdoc/>
    public Task Pin()
    {
        DelayDeactivation(Timeout.InfiniteTimeSpan);
        _stay?.Report(holdsNothing: false);
        return LoadAsync();
    }

    /// <inheritdoc/>
    public Task Unpin()
    {
        DelayDeactivation(TimeSpan.Zero);
        bool exists;
        lock (feed.Tree.Gate)
        {
            exists = feed.Tree.FindStatForWatch(_projection!.Path) is not null;
        }
        // A lock watches a new path at each turn, and never comes back to it.
        _stay ??= exists ? null : new(this, limits);
        _stay?.Report(holdsNothing: !exists);
        return Task.CompletedTask;
    }

    private ZNodeReply? TryRead(ZNodeCaller caller, ReadOperation operation)
    {
        lock (feed.Tree.Gate)
        {
            return ReadRules.TryRead(feed.Tree, caller, operation, out _);
        }
    }

    private async Task<ZNodeReply> ReadLaterAsync(ZNodeCaller caller, ReadOperation operation, Zxid minZxid)
    {
        await lease.RequireAsync();
        await feed.WaitAppliedAsync(minZxid);
        while (true)
        {
            if (TryRead(caller, operation) is { } reply)
            {
                return reply;
            }
            await LoadAsync();
        }
    }

    // Concurrent callers share one load.
    private async Task LoadAsync()
    {
        Task loading = _loading ??= ReadDataAsync();
        try
        {
            await loading;
        }
        finally
        {
            if (ReferenceEquals(_loading, loading))
            {
                _loading = null;
            }
        }
    }

    private async Task ReadDataAsync()
    {
        while (true)
        {
            Offset offset;
            lock (feed.Tree.Gate)
            {
                offset = feed.Tree.FindMissingData(_projection!.Path);
            }
            if (offset == Offset.None)
            {
                return;
            }
            // Null if compaction has just removed the record. The tree then has the offset of a newer one.
            if (await records.FindValueAsync(offset) is not { } value)
            {
                continue;
            }
            lock (feed.Tree.Gate)
            {
                if (feed.Tree.TryProvide(_projection!, offset, value))
                {
                    return;
                }
            }
        }
    }
}
