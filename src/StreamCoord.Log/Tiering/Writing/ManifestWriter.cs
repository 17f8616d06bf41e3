using StreamCoord.Clocks;

namespace StreamCoord.Log.Tiering;

/// <summary>
/// One leader's right to change a partition's manifest. Every write is conditional on the version, so opening a writer fences all earlier
/// ones. After a write with an unknown outcome it is broken, and the next writer reads what happened. Thread-safe.
/// </summary>
/// <remarks>
/// Every object is accounted for. Its key is in the manifest before its upload begins, and leaves the manifest only in a write that also
/// records its deletion.
/// </remarks>
internal sealed class ManifestWriter
{
    private readonly RemoteLog _remote;

    // The uploads that may still be committed, with their attempts. Its own lock, which also guards _nextAttempt and _changing.
    private readonly Dictionary<string, long> _uploads = [];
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
                : found with
                {
                    Epoch = epoch.Value,
                    Generation = found.Generation + 1,
                    Removals = found.Removals + 1,
                }
        );
        return writer;
    }

    /// <summary>Stores a change that neither adds nor removes an object.</summary>
    public Task ChangeAsync(Func<TierManifest, TierManifest> change) => ChangeAsync((manifest, _) => Task.FromResult(change(manifest)));

    /// <summary>Stores a change of the newest manifest. Changes run one at a time.</summary>
    public Task ChangeAsync(Func<TierManifest, EntryChange, Task<TierManifest>> change) => ChangeAsync([], change);

    /// <summary>Uploads an object under a new key, and then commits it.</summary>
    public Task CommitAsync(
        (TierEntry Entry, ArraySegment<byte> Content) built,
        Func<TierManifest, EntryChange, TierEntry, Task<TierManifest>> change,
        CancellationToken stop
    ) =>
        CommitAsync(
            async newKey =>
            {
                string key = await newKey(built.Entry.From);
                await Tier.PutAsync(key, built.Content, stop);
                return [built.Entry with { Key = key }];
            },
            (manifest, entries, uploaded) => change(manifest, entries, uploaded[0]),
            stop
        );

    /// <summary>Commits several objects together. The upload gets a function that returns a new key for a first offset.</summary>
    public async Task CommitAsync(
        Func<Func<long, Task<string>>, Task<IReadOnlyList<TierEntry>>> upload,
        Func<TierManifest, EntryChange, IReadOnlyList<TierEntry>, Task<TierManifest>> change,
        CancellationToken stop
    )
    {
        List<string> keys = [];
        try
        {
            IReadOnlyList<TierEntry> uploaded = await upload(async from =>
            {
                // Checked first, so that an outage does not cost a write of the manifest for each retry.
                await Tier.RequireOwnerAsync(Owner, stop);
                keys.Add(BeginUpload(from, "batches"));
                await ChangeAsync(manifest => manifest);
                return keys[^1];
            });
            await ChangeAsync([.. uploaded.Select(entry => entry.Key)], (manifest, entries) => change(manifest, entries, uploaded));
        }
        finally
        {
            EndUploads(keys);
        }
    }

    private Task ChangeAsync(List<string> committed, Func<TierManifest, EntryChange, Task<TierManifest>> change)
    {
        lock (_uploads)
        {
            return _changing = RunAsync(_changing);
        }

        async Task RunAsync(Task earlier)
        {
            await earlier.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            try
            {
                var entries = new EntryChange(Tier, PutPageAsync);
                TierManifest next = _isBroken
                    ? throw new TierException("The partition's manifest must be read again.")
                    : await change(_current, entries);
                EndUploads(committed);
                await StoreAsync(next, committed, entries);
            }
            finally
            {
                EndUploads(committed);
            }
        }

        async Task<TierEntry> PutPageAsync(IReadOnlyList<TierEntry> entries, CancellationToken stop)
        {
            await Tier.RequireOwnerAsync(Owner, stop);
            committed.Add(BeginUpload(entries[0].From, "page"));
            await StoreAsync(_current, [], null);
            return await Tier.PutPageAsync(committed[^1], entries, stop);
        }
    }

    // Only the running change calls this. An upload that has ended without a commit, also an earlier writer's, is given up here.
    private async Task StoreAsync(TierManifest next, List<string> committed, EntryChange? entries)
    {
        lock (_uploads)
        {
            next = next with
            {
                Version = _current.Version + 1,
                SettledBelow = _uploads.Count > 0 ? _uploads.Values.Min() : _nextAttempt,
                Uploading = [.. _uploads.Keys],
            };
        }
        var deletion = new TierDeletion
        {
            SinceMs = Tier.Time.Read().NowMs,
            Keys = [.. _current.Uploading.Except(next.Uploading).Except(committed).Concat(entries?.RemovedKeys ?? []).Where(IsOwn)],
            Pages = [.. entries?.RemovedPages.Where(page => IsOwn(page.Key)) ?? []],
        };
        Task writing = deletion is { Keys: [], Pages: [] }
            ? Tier.Catalog.WriteAsync(_remote.Partition, next)
            : Tier.Catalog.WriteAsync(_remote.Partition, next, deletion);
        _isBroken = !(await Task.WhenAny(writing)).IsCompletedSuccessfully;
        await writing;
        _remote.Learn(_current = next);

        bool IsOwn(string key) => TierKeys.OwnerOf(key) == Owner;
    }

    private string BeginUpload(long from, string kind)
    {
        lock (_uploads)
        {
            string key = TierKeys.Of(
                Owner,
                _remote.Partition,
                from,
                _current.Generation,
                _nextAttempt,
                Tier.NewId(),
                Tier.Store.KeyMark + kind
            );
            _uploads.Add(key, _nextAttempt++);
            return key;
        }
    }

    private void EndUploads(List<string> keys)
    {
        lock (_uploads)
        {
            keys.ForEach(key => _uploads.Remove(key));
        }
    }
}
