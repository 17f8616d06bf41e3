using System.Text;
using StreamCoord.Grains.Cluster;
using StreamCoord.Log.Tiering;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tiering;

/// <summary>The folder of the tier in which this cluster writes. The silos agree on its name through a znode. Thread-safe.</summary>
internal sealed class TierFolder(
    TierTree tree,
    TierPins pins,
    TierSetup setup,
    ClaimLedger ledger,
    ClusterIdentity identity,
    IdSource newId,
    TimeProvider time
)
{
    private readonly ObjectHolds _holds = new(setup.Store, time);

    // Guards _agreed, which is replaced after a failure, and when the cluster has branched off.
    private readonly Lock _lock = new();
    private Task<string>? _agreed;

    private volatile string? _known;

    /// <summary>This silo's claim on the folder.</summary>
    public StoreClaim Claim { get; } =
        ledger.ClaimOn(
            setup.Store,
            $"This cluster's folder in the tier '{setup.Location}'",
            () => FindCreationAsync(tree, setup),
            refusesOlderStore: true
        );

    /// <summary>The name that <see cref="FindAsync"/> last returned, or null.</summary>
    public string? Known => _known;

    /// <summary>Describes the other cluster that owns the folder, or returns null.</summary>
    public string? Conflict => _known is { } name ? Claim.FindConflict(Tier.ClaimsOf(name)) : null;

    public async Task<string> FindAsync()
    {
        string? stored = _known is null ? null : NameIn(await tree.FindAsync(TierTree.Root));
        Task<string> agreed;
        lock (_lock)
        {
            bool isOutdated = _agreed is null or { HasFailed: true } || (_agreed.IsCompleted && stored is not null && stored != _known);
            agreed = _agreed = isOutdated ? Task.Run(AgreeAsync) : _agreed!;
        }
        return _known = await agreed;
    }

    /// <summary>Like <see cref="Conflict"/>, but asks the store again, because another silo may have just taken the folder over.</summary>
    public async Task<string?> ConfirmConflictAsync() =>
        Conflict is { } conflict && await Claim.IsForeignAsync(Tier.ClaimsOf(await FindAsync())) ? conflict : null;

    /// <summary>Reads from the folder. Without that, an idle tier would look healthy after it has lost its mount or its rights.</summary>
    /// <exception cref="IOException">The folder cannot be read.</exception>
    public async Task ProbeAsync() => await RequireMarkerAsync(await FindAsync());

    /// <summary>Whether a cluster that was restored or branched off from this one is still copying the folder.</summary>
    public async Task<bool> IsHeldAsync(CancellationToken stop) =>
        (await _holds.ListAsync(ObjectHolds.Among(Tier.ClaimsOf(await FindAsync())), stop)).Count > 0;

    /// <summary>Returns a message if the cluster uses another location than this silo.</summary>
    public async Task<string?> FindMismatchAsync()
    {
        try
        {
            await FindAsync();
            return null;
        }
        catch (TierException failure) when (failure.InnerException is FileNotFoundException)
        {
            return failure.Message;
        }
    }

    /// <summary>Continues in a new folder, as a restored cluster does, and returns its name. The leaders then copy their objects.</summary>
    /// <exception cref="TierException">The store lacks the present folder.</exception>
    public async Task<string> BranchOffAsync()
    {
        // An empty mount point looks like a tier that has lost this cluster's claim. Objects there would be hidden when the mount returns.
        await RequireMarkerAsync(await FindAsync());
        await OfferAsync(await tree.FindAsync(TierTree.Root));
        await tree.SyncAsync();
        return await FindAsync();
    }

    private static async Task<DateTimeOffset?> FindCreationAsync(TierTree tree, TierSetup setup) =>
        await tree.FindAsync(TierTree.Root) is { Stat: { } stat } root && NameIn(root) == setup.KnownOwner
            ? DateTimeOffset.FromUnixTimeMilliseconds(stat.MtimeMs)
            : null;

    private static string NameIn(ZNodeReply? root) => Encoding.UTF8.GetString((root?.Data ?? default).Span);

    private async Task<string> AgreeAsync()
    {
        while (true)
        {
            await tree.SyncAsync();
            ZNodeReply? root = await tree.FindAsync(TierTree.Root);
            string name = NameIn(root);
            // Otherwise the znode came with a backup, and the folder is the original cluster's.
            if (
                root?.Stat!.Value.Mzxid.Value > setup.RestoredZxid
                && name[..name.LastIndexOf('-')] == Uri.EscapeDataString(identity.ClusterId)
            )
            {
                if (name != setup.KnownOwner)
                {
                    await RequireMarkerAsync(name);
                    await setup.RememberOwner(name);
                }
                return name;
            }
            await OfferAsync(root);
        }
    }

    // The name is random, because a new or restored cluster may be given an old one's id.
    private async Task OfferAsync(ZNodeReply? root)
    {
        string name = $"{Uri.EscapeDataString(identity.ClusterId)}-{newId().ToString("n")[..12]}";
        byte[] offer = Encoding.UTF8.GetBytes(name);
        await setup.Store.PutAsync(TierSetup.MarkerOf(name), offer, CancellationToken.None);
        WriteOperation[] writes = root is null
            ?
            [
                new CreateOperation(TierTree.Root, offer, AclEntry.ReadOnly),
                new CreateOperation(TierTree.Partitions, null, AclEntry.ReadOnly),
                new CreateOperation(TierTree.Pins, null, AclEntry.ReadOnly),
            ]
            :
            [
                new SetDataOperation(TierTree.Root, offer, root.Stat!.Value.Version),
                new CreateOperation(TierTree.OldFolders, null, AclEntry.ReadOnly, MayExist: true),
                new CreateOperation($"{TierTree.OldFolders}/{NameIn(root)}", null, AclEntry.ReadOnly, MayExist: true),
                .. (await pins.ListAsync()).Select(backup => new DeleteOperation($"{TierTree.Pins}/{backup}")),
            ];
        if (!(await tree.RequestAsync(new MultiOperation(writes), ZNodeError.NodeExists, ZNodeError.BadVersion)).IsOk)
        {
            await tree.SyncAsync();
            // An earlier try with an unknown outcome may have been the winner.
            bool isTaken = NameIn(await tree.FindAsync(TierTree.Root)) == name;
            await (isTaken ? Task.CompletedTask : setup.Store.DeleteAsync(TierSetup.MarkerOf(name), CancellationToken.None));
        }
    }

    /// <exception cref="TierException">The store lacks the folder, as it does without its mount.</exception>
    public async Task RequireMarkerAsync(string name)
    {
        try
        {
            await setup.Store.GetAsync(TierSetup.MarkerOf(name), 0, new byte[1], CancellationToken.None);
        }
        catch (FileNotFoundException missing)
        {
            throw new TierException(TierSetup.DescribeMismatch(setup.Location, name), missing);
        }
    }
}
