using StreamCoord.Events;
using StreamCoord.Log.Tiering;
using StreamCoord.Problems;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Tiering;

/// <summary>
/// The folders of the clusters that this one was restored or branched off from, until their objects are copied (ADR 0041). Each is listed
/// as a problem, and held so that its own cluster deletes nothing there. Thread-safe, with one round at a time.
/// </summary>
internal sealed class OldFolders(TierTree tree, TierCatalog catalog, TierSetup setup, IEnumerable<ITierTenant> tenants, TimeProvider time)
{
    public static readonly ProblemKind Needed = new("tier-old-folder-needed", SubjectKinds.Tier, "Deleting that folder would lose records.")
    {
        HasNames = true,
    };

    // This silo's hold on each folder, and when it was written. Used only by the rounds.
    private readonly Dictionary<string, (string Key, long At)> _holds = [];
    private volatile IReadOnlyList<string> _needed = [];

    public IEnumerable<ClusterProblem> Problems =>
        _needed.Select(folder =>
            Needed.Of(
                folder,
                $"Objects are still being copied from the tier's folder '{folder}', which belongs to the cluster that this one was "
                    + "restored or branched off from. Keep that folder until this problem ends.",
                "tier status"
            )
        );

    /// <summary>Lists the folders that may still be needed.</summary>
    public async Task<IReadOnlyList<string>> ListAsync()
    {
        // A restored cluster records the original's folder when it takes its own.
        await catalog.FindOwnerAsync();
        return await tree.ListAsync(TierTree.OldFolders);
    }

    /// <summary>Renews the holds, or forgets the folders once everything is copied.</summary>
    public async Task RunRoundAsync(CancellationToken stop)
    {
        IReadOnlyList<string> needed = await ListAsync();
        if (needed.Count > 0 && await IsCopiedAsync())
        {
            await Task.WhenAll(
                needed.Select(folder => tree.RequestAsync(new DeleteOperation($"{TierTree.OldFolders}/{folder}"), ZNodeError.NoNode))
            );
            needed = [];
        }
        _needed = needed;
        foreach (string folder in _holds.Keys.Except(needed).ToArray())
        {
            await ReleaseAsync(folder, stop);
        }
        foreach (string folder in needed)
        {
            if (!_holds.TryGetValue(folder, out (string Key, long At) last) || time.GetElapsedTime(last.At) >= ObjectHolds.RenewalInterval)
            {
                await HoldAsync(folder, stop);
            }
        }
    }

    private async Task<bool> IsCopiedAsync()
    {
        // The cluster may have branched off since the listing began.
        await catalog.FindOwnerAsync();
        return await catalog.MeasureSharedBytesAsync() == 0
            && (await Task.WhenAll(tenants.Select(tenant => tenant.DescribeCopyingAsync(catalog.FindOwnerAsync)))).All(left =>
                left is null
            );
    }

    // Copying needs no permission to write there, and the folder of a self-contained archive may be in another store.
    private async Task HoldAsync(string folder, CancellationToken stop)
    {
        string key = ObjectHolds.NewKey(ObjectHolds.Among(Tier.ClaimsOf(folder)), 0);
        try
        {
            await setup.Store.GetAsync(TierSetup.MarkerOf(folder), 0, new byte[1], stop);
            await setup.Store.PutAsync(key, "Another cluster is copying this folder.\n"u8.ToArray(), stop);
        }
        catch (IOException)
        {
            return;
        }
        await ReleaseAsync(folder, stop);
        _holds[folder] = (key, time.GetTimestamp());
    }

    // A hold that stays ends by itself.
    private async Task ReleaseAsync(string folder, CancellationToken stop)
    {
        if (_holds.Remove(folder, out (string Key, long At) hold))
        {
            await setup.Store.DeleteAsync(hold.Key, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
