namespace StreamCoord.Log.Tiering;

/// <summary>Downloads and checks every byte of a partition's objects, without the caches. Used once, by one caller.</summary>
public sealed class TierVerifier(Tier tier, TierPartition partition)
{
    private const int ProblemsMax = 100;

    private readonly List<string> _problems = [];
    private long _next;
    private bool _isFixed;

    /// <summary>The number of intact objects.</summary>
    public int Objects { get; private set; }

    /// <summary>The size of their batches.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>For each problem that is a missing or damaged object, an offset in it.</summary>
    public IDictionary<string, long> Damage { get; } = new Dictionary<string, long>();

    /// <summary>The first problem that is a failure of the store, and so says nothing about its object. Null if there is none.</summary>
    public string? StoreFailure { get; private set; }

    /// <summary>If set, only each object's index is read. That finds missing and truncated objects.</summary>
    public bool IsQuick { get; init; }

    /// <summary>The objects that are known to be intact. Verifiers of several backups share it.</summary>
    public ISet<TierEntry>? Intact { get; init; }

    /// <summary>Returns the first problems of a manifest that does not change, such as a backup's.</summary>
    /// <exception cref="TierException">The store failed, so nothing is known of the objects.</exception>
    public async Task<IReadOnlyList<string>> RunAsync(TierManifest manifest, CancellationToken stop)
    {
        (_next, _isFixed) = (manifest.Start, true);
        await TryCheckAsync(manifest, manifest.Entries, stop);
        return _problems;
    }

    /// <summary>Returns the first problems.</summary>
    /// <exception cref="TierException">This silo lacks the key of an object.</exception>
    public async Task<IReadOnlyList<string>> RunAsync(CancellationToken stop)
    {
        await tier.Catalog.SyncAsync();
        while (await tier.Catalog.ReadAsync(partition) is { } manifest)
        {
            _next = Math.Max(_next, manifest.Start);
            if (await TryCheckAsync(manifest, manifest.Entries, stop))
            {
                break;
            }
        }
        return _problems;
    }

    // Returns false if the check must continue with a newer manifest.
    private async Task<bool> TryCheckAsync(TierManifest manifest, IReadOnlyList<TierEntry> entries, CancellationToken stop)
    {
        foreach (TierEntry entry in entries.Where(each => each.Next > _next && _problems.Count < ProblemsMax))
        {
            _problems.AddRange(entry.From > _next ? [$"No object has the offsets {_next} to {entry.From - 1}."] : []);
            _next = Math.Max(_next, entry.From);
            try
            {
                if (entry.Level == 0)
                {
                    await CheckAsync(entry, stop);
                }
                else if (!await TryCheckAsync(manifest, await tier.ReadPageAsync(entry, stop), stop))
                {
                    return false;
                }
            }
            catch (TierException problem) when (problem.IsDamage || !(_isFixed || problem.InnerException is MissingKeyException))
            {
                if (
                    !_isFixed
                    && problem.InnerException is FileNotFoundException
                    && (await tier.Catalog.ReadAsync(partition))?.Removals != manifest.Removals
                )
                {
                    return false;
                }
                _problems.Add($"Offsets {entry.From} to {entry.Next - 1}: {problem.Message}");
                StoreFailure ??= problem.IsDamage ? null : _problems[^1];
                if (problem.IsDamage)
                {
                    Damage[_problems[^1]] = entry.Next - 1;
                }
            }
            _next = entry.Next;
        }
        return true;
    }

    private async Task CheckAsync(TierEntry entry, CancellationToken stop)
    {
        if (Intact?.Contains(entry) != true)
        {
            await (IsQuick ? tier.ReadIndexAsync(entry, stop) : tier.CheckAsync(entry, _next, entry.Next, stop));
            Intact?.Add(entry);
        }
        (Objects, SizeBytes) = (Objects + 1, SizeBytes + entry.SizeBytes);
    }
}
