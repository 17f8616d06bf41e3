namespace StreamCoord.Log.Tiering;

/// <summary>
/// One leader's right to change a partition's manifest. Every write is conditional on the version, so opening a writer fences all earlier
/// ones. After a write with an unknown outcome it is broken, and the next writer reads what happened. Thread-safe.
/// </summary>
internal sealed class ManifestWriter
{
    private readonly RemoteLog _remote;

    // The attempts whose objects may still be committed. Its own lock, which also guards _nextAttempt and _changing.
    private readonly SortedSet<long> _attempts = [];
    private long _nextAttempt;
    private Task _changing = Task.CompletedTask;
    private volatile TierManifest _current;
    private volatile bool _isBroken;

    private ManifestWriter(RemoteLog remote, string owner, TierManifest current) => (_remote, Owner, _current) = (remote, owner, current);

    public string Owner { get; }

    public TierManifest Current => _current;

    public bool IsBroken => _isBroken;

    public Tier Tier => _remote.Tier;

    public static async Task<ManifestWriter> OpenAsync(RemoteLog remote, LeaderEpoch epoch)
    {
        var writer = new ManifestWriter(remote, await remote.Tier.Catalog.FindOwnerAsync(), await remote.LoadAsync(syncs: true));
        await writer.ChangeAsync(found =>
            found.Epoch > epoch.Value
                ? throw new TierException($"The partition has a leader in epoch {found.Epoch}, which is newer than {epoch}.")
                : Task.FromResult(found with { Epoch = epoch.Value, Generation = found.Generation + 1, Removals = found.Removals + 1 })
        );
        return writer;
    }

    /// <summary>Stores a change of the newest manifest. Changes run one at a time.</summary>
    public Task ChangeAsync(Func<TierManifest, Task<TierManifest>> change)
    {
        lock (_attempts)
        {
            return _changing = RunAsync(_changing);
        }

        async Task RunAsync(Task earlier)
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            TierManifest next = _isBroken
                ? throw new TierException("The partition's manifest must be read again.")
                : await change(_current);
            lock (_attempts)
            {
                next = next with { Version = _current.Version + 1, SettledBelow = _attempts.Count > 0 ? _attempts.Min : _nextAttempt };
            }
            Task writing = Tier.Catalog.WriteAsync(_remote.Partition, next);
            _isBroken = !(await Task.WhenAny(writing)).IsCompletedSuccessfully;
            await writing;
            _remote.Learn(_current = next);
        }
    }

    /// <summary>Uploads an object under a new key, and then commits it. Without the commit, it is an orphan for the sweep.</summary>
    public async Task CommitAsync(
        (TierEntry Entry, ArraySegment<byte> Content) built,
        Func<TierManifest, TierEntry, Task<TierManifest>> change,
        CancellationToken stop
    )
    {
        (string key, long attempt) = NewKey(built.Entry.From, isPage: false);
        try
        {
            await Tier.PutAsync(key, built.Content, stop);
            await ChangeAsync(manifest => change(manifest, built.Entry with { Key = key }));
        }
        finally
        {
            lock (_attempts)
            {
                _attempts.Remove(attempt);
            }
        }
    }

    /// <summary>Adds an entry. Once a level has twice as many as a page, its oldest move to one. Call it within a change.</summary>
    public async Task<IReadOnlyList<TierEntry>> AppendAsync(IReadOnlyList<TierEntry> entries, TierEntry added, CancellationToken stop)
    {
        List<TierEntry> all = [.. entries, added];
        int count = Tier.Options.PageEntries;
        for (int level = 0; all.Count(entry => entry.Level == level) >= 2 * count; level++)
        {
            int first = all.FindIndex(entry => entry.Level == level);
            all[first] = await PutPageAsync(all.GetRange(first, count), stop);
            all.RemoveRange(first + 1, count - 1);
        }
        return all;
    }

    /// <summary>
    /// Removes the objects that overlap a range of offsets. A replacement takes the place of the one with its first offset. Call it within
    /// a change.
    /// </summary>
    public async Task<TierManifest> ReplaceAsync(TierManifest manifest, long from, long to, TierEntry? replacement, CancellationToken stop)
    {
        return manifest with { Entries = await ReplaceInAsync(manifest.Entries), Removals = manifest.Removals + 1 };

        async Task<List<TierEntry>> ReplaceInAsync(IReadOnlyList<TierEntry> entries)
        {
            List<TierEntry> kept = [];
            foreach (TierEntry entry in entries)
            {
                bool getsReplacement = entry.From <= replacement?.From && replacement.From < entry.Next;
                if (entry.Next <= from || entry.From >= to)
                {
                    kept.Add(entry);
                }
                else if (entry.Level == 0)
                {
                    kept.AddRange(getsReplacement ? [replacement!] : []);
                }
                else if (
                    (getsReplacement || entry.From < from || entry.Next > to)
                    && await ReplaceInAsync(await Tier.GetPageAsync(entry)) is [_, ..] rest
                )
                {
                    kept.Add(await PutPageAsync(rest, stop));
                }
            }
            return kept;
        }
    }

    private Task<TierEntry> PutPageAsync(List<TierEntry> entries, CancellationToken stop) =>
        Tier.PutPageAsync(NewKey(entries[0].From, isPage: true).Key, entries, stop);

    // A page is written within its change, so no other change can count it as settled too early.
    private (string Key, long Attempt) NewKey(long from, bool isPage)
    {
        lock (_attempts)
        {
            long attempt = _nextAttempt++;
            _attempts.UnionWith(isPage ? [] : [attempt]);
            return (TierKeys.Of(Owner, _remote.Partition, from, _current.Generation, attempt, isPage ? "page" : "batches"), attempt);
        }
    }
}
