namespace StreamCoord.Log.Tiering;

/// <summary>What became of the object with an offset.</summary>
public enum RepairOutcome
{
    /// <summary>It is intact, or no longer in use.</summary>
    Intact,

    /// <summary>It was uploaded again from a disk.</summary>
    Repaired,

    /// <summary>It is still damaged, because no disk has all its records.</summary>
    Damaged,

    /// <summary>Its damaged part was given up.</summary>
    Discarded,
}

/// <summary>Replaces a damaged or missing object with the same records from a replica's disk. For one caller at a time.</summary>
internal sealed class TierRepair(PartitionLog log, ManifestWriter writer)
{
    private Tier Tier => writer.Tier;

    /// <summary>Checks the object with an offset, and repairs as much of it as a disk has.</summary>
    public async Task<RepairOutcome> RunAsync(
        long offset,
        Func<Task<IReadOnlyList<ReplicaRecords>>> listFollowers,
        bool acceptsLoss,
        CancellationToken stop
    )
    {
        if (await FindDamagedAsync(writer.Current.Entries, offset, stop) is not { } damaged)
        {
            return RepairOutcome.Intact;
        }
        if (damaged.Next <= log.StartOffset.Value)
        {
            // Its records are deleted, and retention has not removed it yet.
            await writer.ChangeAsync(
                (manifest, entries) =>
                    entries.ReplaceAsync(manifest with { Start = Math.Max(manifest.Start, damaged.Next) }, (0, damaged.Next), [], stop)
            );
            return RepairOutcome.Intact;
        }
        var own = new ReplicaRecords(log.LocalStartOffset, (key, from, to) => ReplicaRecords.UploadFromAsync(log, key, from, to, stop));
        List<IOException> failures = [];
        IEnumerable<ReplicaRecords> sources = (await listFollowers()).Prepend(own).Where(each => each.LocalStart.Value < damaged.Next);
        foreach (ReplicaRecords replica in sources.OrderBy(each => Math.Max(each.LocalStart.Value, damaged.From)))
        {
            try
            {
                await ReplaceAsync(damaged, replica, stop);
                break;
            }
            catch (IOException failure) when (!writer.IsBroken)
            {
                // That disk may be damaged too.
                failures.Add(failure);
            }
        }
        if (await FindDamagedAsync(writer.Current.Entries, Math.Max(damaged.From, log.StartOffset.Value), stop) is not { } rest)
        {
            return RepairOutcome.Repaired;
        }
        // Records are not given up while a disk may still deliver them.
        if (failures is [var first, ..] && !(acceptsLoss && log.Health.DamagedFrom?.Value < damaged.Next))
        {
            throw first;
        }
        if (!acceptsLoss)
        {
            return RepairOutcome.Damaged;
        }
        await DiscardAsync(rest, stop);
        return RepairOutcome.Discarded;
    }

    private async Task<TierEntry?> FindDamagedAsync(IReadOnlyList<TierEntry> entries, long offset, CancellationToken stop)
    {
        if (entries.FirstOrDefault(each => each.From <= offset && offset < each.Next) is not { } entry)
        {
            return null;
        }
        try
        {
            if (entry.Level > 0)
            {
                return await FindDamagedAsync(await Tier.ReadPageAsync(entry, stop), offset, stop);
            }
            await Tier.CheckAsync(entry, Math.Max(entry.From, log.StartOffset.Value), entry.Next, stop);
            return null;
        }
        catch (TierException failure) when (failure.IsDamage)
        {
            return entry;
        }
    }

    private Task ReplaceAsync(TierEntry damaged, ReplicaRecords replica, CancellationToken stop)
    {
        long start = Math.Max(damaged.From, log.StartOffset.Value);
        long from = Math.Max(start, replica.LocalStart.Value);
        return writer.CommitAsync(
            async newKey =>
            {
                List<TierEntry> pieces = [];
                for (long next = from; next < damaged.Next; next = pieces[^1].Next)
                {
                    pieces.Add(await replica.UploadAsync(await newKey(next), next, damaged.Next));
                }
                return pieces;
            },
            // The disk's records are not compacted. What the disk lacks stays in the old object.
            (manifest, entries, pieces) =>
                SwapAsync(
                    manifest with
                    {
                        CleanedTo = Math.Min(manifest.CleanedTo, from),
                    },
                    entries,
                    damaged,
                    (from > start ? damaged with { Next = from } : null, pieces),
                    stop
                ),
            stop
        );
    }

    private async Task DiscardAsync(TierEntry damaged, CancellationToken stop)
    {
        using var builder = new ObjectBuilder(damaged.Level == 0 ? (int)damaged.SizeBytes : 0);
        await writer.CommitAsync(
            await new Salvage(Tier, damaged, builder).BuildAsync(writer.Current, stop),
            (manifest, entries, entry) => SwapAsync(manifest, entries, damaged, (null, [entry]), stop),
            stop
        );
    }

    private async Task<TierManifest> SwapAsync(
        TierManifest manifest,
        EntryChange entries,
        TierEntry damaged,
        (TierEntry? Head, IReadOnlyList<TierEntry> Pieces) parts,
        CancellationToken stop
    )
    {
        if (manifest.Entries is not [var oldest, ..] || oldest.From > damaged.From || manifest.End < damaged.Next || parts.Pieces is [])
        {
            throw new TierException("Retention removed the records while they were repaired.");
        }
        IReadOnlyList<TierEntry> added = damaged.Level == 0 ? parts.Pieces : [await entries.PutPageLikeAsync(damaged, parts.Pieces, stop)];
        return await entries.ReplaceAsync(
            manifest with
            {
                Start = Math.Max(manifest.Start, log.StartOffset.Value),
            },
            (damaged.From, damaged.Next),
            parts.Head is { } head ? [head, .. added] : added,
            stop
        );
    }
}
