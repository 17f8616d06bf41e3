using StreamCoord.Clocks;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// Compares a listing of the cluster's folder with its manifests. It only reports: a listing may be incomplete, and another cluster may
/// have written an object. Used once, by one caller.
/// </summary>
/// <param name="tier">The tier.</param>
/// <param name="ownerless">The partitions whose manifests explain nothing, because their topics are gone.</param>
public sealed class TierInventory(Tier tier, IReadOnlyCollection<TierPartition> ownerless)
{
    // Each object that the listing lacks costs a request.
    private const int ChecksMax = 1_000;
    private const int KeysPerDecision = 1_000;

    private int _checks;

    /// <summary>The number of listed objects.</summary>
    public int Objects { get; private set; }

    /// <summary>The objects that a manifest leads to, and that the store does not have.</summary>
    public IList<(TierPartition Partition, TierEntry Entry)> Missing { get; } = [];

    /// <summary>The sizes of the objects that neither a manifest nor a deletion accounts for, by key.</summary>
    public IDictionary<string, long> Unexplained { get; } = new SortedDictionary<string, long>(StringComparer.Ordinal);

    /// <summary>Fills <see cref="Missing"/> and <see cref="Unexplained"/>.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        string owner = await CompareAsync(stop);
        await foreach ((string key, long sizeBytes) in tier.Store.ListFolderAsync(TierKeys.Trash(owner), stop))
        {
            Unexplained[key] = sizeBytes;
        }
        // Read after the manifests, because a key moves from a manifest to a decision.
        HashSet<string> decided = [];
        foreach (TierDeletion deletion in Unexplained.Count == 0 ? [] : (await tier.Catalog.ListDeletionsAsync()).Values)
        {
            decided.UnionWith(await DeletedKeys.ListAsync(tier, owner, deletion, stop));
        }
        // A store may list an unfinished upload under its key with a suffix.
        foreach (string key in Unexplained.Keys.Where(key => decided.Overlaps([key, Path.ChangeExtension(key, null)])).ToList())
        {
            Unexplained.Remove(key);
        }
        await DropVanishedAsync(stop);
    }

    /// <summary>Fills only <see cref="Missing"/>, which takes fewer requests.</summary>
    public async Task FindMissingAsync(CancellationToken stop)
    {
        await CompareAsync(stop);
        Unexplained.Clear();
    }

    /// <summary>Records the decision to delete the unexplained objects. As with any other, the backups that exist now keep them.</summary>
    /// <exception cref="TierException">Another cluster owns the folder, so they may be its records.</exception>
    public async Task RemoveUnexplainedAsync(CancellationToken stop)
    {
        await tier.ConfirmOwnerAsync(await tier.Catalog.FindOwnerAsync(), stop);
        foreach (string[] keys in Unexplained.Keys.Chunk(KeysPerDecision))
        {
            await tier.Catalog.RecordAsync(
                new()
                {
                    SinceMs = tier.Time.Read().NowMs,
                    Keys = keys,
                    IsByCommand = true,
                }
            );
        }
    }

    // Since the first listing, an upload may have finished under another name, or a sweep may have carried out a decision.
    private async Task DropVanishedAsync(CancellationToken stop)
    {
        HashSet<string> vanished = [.. Unexplained.Keys];
        foreach (string folder in Unexplained.Keys.Select(key => key[..(key.LastIndexOf('/') + 1)]).Distinct())
        {
            vanished.ExceptWith(await tier.Store.ListFolderAsync(folder, stop).Select(listed => listed.Key).ToListAsync(stop));
        }
        foreach (string key in vanished)
        {
            Unexplained.Remove(key);
        }
    }

    private async Task<string> CompareAsync(CancellationToken stop)
    {
        string owner = await tier.Catalog.FindOwnerAsync();
        HashSet<TierPartition> unlisted = [.. await tier.Catalog.ListAsync()];
        (TierPartition? current, Dictionary<string, long> listed) = (null, []);
        await foreach ((string key, long sizeBytes) in tier.Store.ListFolderAsync(TierKeys.Partitions(owner), stop))
        {
            if (TierKeys.TryParse(key) is var (partition, _, _))
            {
                await (current is { } done && done != partition ? CompareAsync(owner, done, listed, stop) : Task.CompletedTask);
                (current, listed[key]) = (partition, sizeBytes);
                unlisted.Remove(partition);
            }
        }
        foreach (TierPartition partition in current is { } last ? unlisted.Prepend(last) : unlisted)
        {
            await CompareAsync(owner, partition, listed, stop);
        }
        return owner;
    }

    // The manifest is read after the listing, so it knows every listed key that this cluster has written. Empties the listing.
    private async Task CompareAsync(string owner, TierPartition partition, Dictionary<string, long> listed, CancellationToken stop)
    {
        Objects += listed.Count;
        await tier.Catalog.SyncAsync();
        TierManifest? manifest = ownerless.Contains(partition) ? null : await tier.Catalog.ReadAsync(partition);
        // Without one of its pages, nothing is known of a partition's other objects.
        if (manifest is null || await TryCrossOffAsync(manifest.Entries))
        {
            foreach ((string key, long sizeBytes) in listed.Where(each => !MayBeCommitted(each.Key)))
            {
                Unexplained[key] = sizeBytes;
            }
        }
        listed.Clear();

        bool MayBeCommitted(string key) =>
            TierKeys.TryParse(key) is var (_, generation, attempt)
            && (manifest?.Uploading.Contains(key) == true || (generation == manifest?.Generation && attempt >= manifest.SettledBelow));

        async Task<bool> TryCrossOffAsync(IReadOnlyList<TierEntry> entries)
        {
            bool isComplete = true;
            foreach (TierEntry entry in entries.Where(each => TierKeys.OwnerOf(each.Key) == owner))
            {
                try
                {
                    await (
                        listed.Remove(entry.Key) || _checks++ >= ChecksMax
                            ? Task.CompletedTask
                            : tier.ReadAsync(new(entry.Key, 0, 1), _ => 0, stop)
                    );
                    isComplete &= entry.Level == 0 || await TryCrossOffAsync(await tier.GetPageAsync(entry));
                }
                catch (TierException failure) when (failure.IsDamage)
                {
                    isComplete &= entry.Level == 0;
                    if ((await tier.Catalog.ReadAsync(partition))?.Removals == manifest!.Removals)
                    {
                        Missing.Add((partition, entry));
                    }
                }
            }
            return isComplete;
        }
    }
}
