using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Tiering;

/// <summary>
/// Takes a <see cref="TierInventory"/> on the controller, has missing objects uploaded again, and reports what remains. Thread-safe.
/// </summary>
internal sealed class TierAudit(DeletedTopics topics, TierReplicas replicas, TierServices services)
{
    // A listing costs one request for each 1,000 objects.
    private const int CheapObjectsMax = 10_000;

    private static readonly TimeSpan Interval = TimeSpan.FromDays(1);

    private volatile Found? _last;
    private volatile IReadOnlyList<(TierPartition Partition, TierEntry Entry)> _missing = [];

    /// <summary>Describes the objects that are lost, or returns null.</summary>
    public string? Loss =>
        _missing is [var (partition, entry), ..] all
            ? $"The tier lacks {all.Count} object(s) that could not be uploaded again, such as '{entry.Key}' with offsets {entry.From} to "
                + $"{entry.Next - 1} of {services.Names.FindName(partition.TopicId)}-{partition.Partition}. Put them back, or give up "
                + "their records with 'streamcoord tier discard-damaged'."
            : null;

    public IEnumerable<string?> Problems =>
        [
            Loss,
            _last is { Unexplained: > 0 } last
                ? $"The tier has {last.Unexplained} object(s) with {last.UnexplainedBytes} bytes that this cluster does not account for, "
                    + "as after a rollback. They are kept. List them with 'streamcoord tier unexplained', and add --delete to remove them."
                : null,
        ];

    public void Reset() => (_last, _missing) = (null, []);

    /// <summary>Lists the folder daily, and after an operator has removed what the last listing found.</summary>
    public async Task RunIfDueAsync(bool hasSeenCommand, CancellationToken stop)
    {
        if (_last is { } last && services.Time.GetElapsedTime(last.At) < Interval && !(hasSeenCommand && last.Unexplained > 0))
        {
            await RepairAsync(_missing);
            return;
        }
        // What another owner adds and deletes says nothing about this cluster.
        await services.Folder.Claim.ConfirmAsync(Tier.ClaimsOf(await services.Folder.FindAsync())).WaitAsync(stop);
        var inventory = new TierInventory(services.Tier, await topics.ListOwnerlessAsync());
        await inventory.RunAsync(stop);
        _last = new(services.Time.GetTimestamp(), inventory.Objects, inventory.Unexplained.Count, inventory.Unexplained.Values.Sum());
        await RepairAsync(inventory.Missing);
    }

    /// <summary>
    /// Looks for missing objects now, unless the folder is too large to list for every backup. Returns how many it found, including those
    /// that it has repaired.
    /// </summary>
    public async Task<int> FindMissingAsync(CancellationToken stop)
    {
        if (_last is { Objects: > CheapObjectsMax })
        {
            return 0;
        }
        var inventory = new TierInventory(services.Tier, await topics.ListOwnerlessAsync());
        await inventory.FindMissingAsync(stop);
        await RepairAsync(inventory.Missing);
        return inventory.Missing.Count;
    }

    // The leader checks each object again, so one that an operator has put back or given up leaves the list.
    private async Task RepairAsync(IEnumerable<(TierPartition Partition, TierEntry Entry)> missing)
    {
        List<(TierPartition, TierEntry)> left = [];
        foreach ((TierPartition partition, TierEntry entry) in missing)
        {
            bool isInUse =
                await services.Catalog.ReadAsync(partition) is { } manifest && manifest.Start < entry.Next && entry.From < manifest.End;
            RepairOutcome outcome = RepairOutcome.Damaged;
            await services.Attempts.TryAsync(async () =>
                outcome = isInUse ? await replicas.RepairAsync(partition, entry.Next - 1, acceptsLoss: false) : RepairOutcome.Intact
            );
            left.AddRange(outcome == RepairOutcome.Damaged ? [(partition, entry)] : []);
        }
        _missing = left;
    }

    private sealed record Found(long At, int Objects, int Unexplained, long UnexplainedBytes);
}
