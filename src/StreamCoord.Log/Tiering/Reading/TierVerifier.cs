namespace StreamCoord.Log.Tiering;

/// <summary>Downloads and checks every byte of a partition's objects, without the caches. Used once, by one caller.</summary>
public sealed class TierVerifier(Tier tier, TierPartition partition)
{
    private const int ProblemsMax = 100;

    private readonly List<string> _problems = [];
    private long _next;

    /// <summary>The number of intact objects.</summary>
    public int Objects { get; private set; }

    /// <summary>The size of their batches.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>Returns the first problems.</summary>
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
            catch (TierException problem)
            {
                if (
                    problem.InnerException is FileNotFoundException
                    && (await tier.Catalog.ReadAsync(partition))?.Removals != manifest.Removals
                )
                {
                    return false;
                }
                _problems.Add($"Offsets {entry.From} to {entry.Next - 1}: {problem.Message}");
            }
            _next = entry.Next;
        }
        return true;
    }

    private async Task CheckAsync(TierEntry entry, CancellationToken stop)
    {
        await tier.ReadProducersAsync(entry, stop);
        foreach (ArraySegment<ObjectBlock> window in (await tier.ReadIndexAsync(entry, stop)).ListWindows())
        {
            (await tier.ReadBlocksAsync(entry.Key, window, stop)).Dispose();
        }
        (Objects, SizeBytes) = (Objects + 1, SizeBytes + entry.SizeBytes);
    }
}
