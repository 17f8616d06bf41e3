using System.Security.Cryptography;
using System.Text;
using StreamCoord.Log.Tiering;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tiering;

/// <summary>Stores each manifest in a znode, whose version fences writers. Backups therefore include the manifests. Thread-safe.</summary>
internal sealed class TierCatalog(TierTree tree, TierSetup setup, ClusterIdentity identity) : ITierCatalog
{
    // Guards _owner, which is replaced after a failure.
    private readonly Lock _lock = new();
    private Task<string>? _owner;

    // Once true, it stays true: a cluster adds objects only to its own folder.
    private volatile bool _ownsAll;

    // The folder that this silo offers. It is random, because a new or restored cluster may be given an old one's id.
    private readonly string _offer =
        $"{Uri.EscapeDataString(identity.ClusterId)}-{RandomNumberGenerator.GetHexString(12, lowercase: true)}";

    public Task<string> FindOwnerAsync()
    {
        lock (_lock)
        {
            return _owner = _owner is null or { IsFaulted: true } ? Task.Run(AgreeOnOwnerAsync) : _owner;
        }
    }

    /// <summary>Returns a message if the cluster uses another location than this silo.</summary>
    public async Task<string?> FindMismatchAsync()
    {
        try
        {
            await FindOwnerAsync();
            return null;
        }
        catch (TierException failure) when (failure.InnerException is FileNotFoundException)
        {
            return failure.Message;
        }
    }

    public Task<long> SyncAsync() => tree.SyncAsync();

    public async Task<IReadOnlyList<TierPartition>> ListAsync() =>
        [.. (await tree.ListAsync(TierTree.Partitions)).Select(TierPartition.TryParse).OfType<TierPartition>()];

    public async Task<TierManifest?> ReadAsync(TierPartition partition) =>
        (await tree.FindAsync(PathOf(partition)))?.Data is { } data ? TierManifest.Parse(data.Span) : null;

    // A znode's version counts the writes after the first.
    public Task WriteAsync(TierPartition partition, TierManifest manifest) =>
        tree.RequestAsync(
            manifest.Version == 1
                ? new CreateOperation(PathOf(partition), manifest.ToBytes(), AclEntry.ReadOnly)
                : new SetDataOperation(PathOf(partition), manifest.ToBytes(), manifest.Version - 2)
        );

    /// <summary>Returns what a restored cluster has not copied yet. It includes partitions that have no leader.</summary>
    public async Task<long> MeasureSharedBytesAsync()
    {
        long sizeBytes = 0;
        foreach (TierPartition partition in _ownsAll ? [] : await ListAsync())
        {
            sizeBytes += (await ReadAsync(partition))?.BytesOutside(await FindOwnerAsync()) ?? 0;
        }
        _ownsAll = sizeBytes == 0;
        return sizeBytes;
    }

    public Task DeleteAsync(TierPartition partition) => tree.RequestAsync(new DeleteOperation(PathOf(partition)), ZNodeError.NoNode);

    public async Task<long> FindOldestPinAsync()
    {
        await tree.SyncAsync();
        long oldest = long.MaxValue;
        foreach (string backup in await ListPinsAsync())
        {
            oldest = Math.Min(oldest, (await tree.FindAsync($"{TierTree.Pins}/{backup}"))?.Stat!.Value.Czxid.Value ?? oldest);
        }
        return oldest;
    }

    public Task<IReadOnlyList<string>> ListPinsAsync() => tree.ListAsync(TierTree.Pins);

    /// <summary>Keeps all objects that are in use from now on, until the backup is released.</summary>
    public Task PinAsync(string backup) =>
        tree.RequestAsync(new CreateOperation($"{TierTree.Pins}/{backup}", null, AclEntry.ReadOnly, MayExist: true));

    public Task ReleaseAsync(IEnumerable<string> backups) =>
        Task.WhenAll(backups.Select(backup => tree.RequestAsync(new DeleteOperation($"{TierTree.Pins}/{backup}"), ZNodeError.NoNode)));

    private static string PathOf(TierPartition partition) => $"{TierTree.Partitions}/{partition}";

    private async Task<string> AgreeOnOwnerAsync()
    {
        while (true)
        {
            await tree.SyncAsync();
            ZNodeReply? root = await tree.FindAsync(TierTree.Root);
            string owner = Encoding.UTF8.GetString((root?.Data ?? default).Span);
            // Otherwise the znode came with a backup, and the folder is the original cluster's.
            if (root?.Stat!.Value.Mzxid.Value > setup.RestoredZxid && owner[..owner.LastIndexOf('-')] == _offer[.._offer.LastIndexOf('-')])
            {
                if (owner != setup.KnownOwner)
                {
                    await RequireMarkerAsync(owner);
                    await setup.RememberOwner(owner);
                }
                return owner;
            }
            byte[] offer = Encoding.UTF8.GetBytes(_offer);
            await setup.Store.PutAsync(TierSetup.MarkerOf(_offer), offer, CancellationToken.None);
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
                    .. (await ListPinsAsync()).Select(backup => new DeleteOperation($"{TierTree.Pins}/{backup}")),
                ];
            if (!(await tree.RequestAsync(new MultiOperation(writes), ZNodeError.NodeExists, ZNodeError.BadVersion)).IsOk)
            {
                await tree.SyncAsync();
                // An earlier attempt with an unknown outcome may have been the winner.
                bool isTaken = (await tree.FindAsync(TierTree.Root))?.Data?.Span.SequenceEqual(offer) == true;
                await (isTaken ? Task.CompletedTask : setup.Store.DeleteAsync(TierSetup.MarkerOf(_offer), CancellationToken.None));
            }
        }
    }

    private async Task RequireMarkerAsync(string owner)
    {
        try
        {
            await setup.Store.GetAsync(TierSetup.MarkerOf(owner), 0, new byte[1], CancellationToken.None);
        }
        catch (FileNotFoundException missing)
        {
            throw new TierException(TierSetup.DescribeMismatch(setup.Location, owner), missing);
        }
    }
}
