using StreamCoord.Backups;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Takes backups that refer to the uploaded records instead of copying them. The manifests are znodes, so the backup has those of its
/// instant. Thread-safe.
/// </summary>
internal sealed class TierBackups(
    Backups backups,
    Tier tier,
    TierCatalog catalog,
    TierFolder folder,
    TierPins pins,
    TierLocks locks,
    TierAudit audit,
    OldFolders oldFolders,
    Attempts attempts
)
{
    // Why the last backup lacks the producer state of a partition, or null. Backups run one at a time.
    private volatile string? _gap;

    /// <summary>The backups that keep objects.</summary>
    public TierPins Pins => pins;

    public TierLocks Locks => locks;

    /// <summary>Whether a backup that begins now may refer to the folder of the cluster that this one came from.</summary>
    public async Task<bool> IsCopyingAsync() => await oldFolders.ListAsync() is [_, ..];

    /// <summary>Keeps the backup's objects until it is released.</summary>
    public async Task<BackupReply> BeginAsync(string name)
    {
        string owner = await catalog.FindOwnerAsync();
        await pins.AddAsync(name);
        _gap = null;
        // Read before the instant, so that the backup's manifests reach at least this far.
        Dictionary<TierPartition, TierManifest?> before = [];
        foreach (TierPartition partition in await catalog.ListAsync())
        {
            before[partition] = await catalog.ReadAsync(partition);
        }
        BackupReply reply = await backups.BeginAsync();
        (reply.Backup as Backup)?.FindUploaded = FindUploadedAsync;
        return reply;

        async Task<UploadedPart?> FindUploadedAsync(PartitionCut cut, CancellationToken stop)
        {
            var partition = new TierPartition(cut.TopicId, cut.Partition.Partition);
            // A manifest becomes shorter only if tiering is turned off or the log is truncated.
            return
                before.GetValueOrDefault(partition) is { } manifest
                && cut.Start.Value < manifest.End
                && manifest.End <= cut.End.Value
                && (await catalog.ReadAsync(partition))?.Cuts == manifest.Cuts
                && await FindProducersAsync(manifest, stop) is { } producers
                ? new UploadedPart(owner, manifest.End, producers)
                : null;
        }
    }

    /// <summary>Checks that the tier has what the newest backup refers to. Returns the gap, and whether records are lost.</summary>
    public async Task<(string? Gap, bool IsLoss)> CheckAsync(CancellationToken stop)
    {
        int missing = 0;
        string? failure = await attempts.TryAsync(async () =>
        {
            // From now on, a data directory that does not know this backup cannot delete its objects.
            await folder.Claim.ConfirmAsync(Tier.ClaimsOf(await folder.FindAsync())).WaitAsync(stop);
            missing = await audit.FindMissingAsync(stop);
        });
        return failure is not null ? ($"Its records in the tier could not be checked. {failure}", false)
            : audit.Loss is { } loss ? (loss, true)
            : missing > 0
                ? ($"The tier had lost {missing} of its objects. They are uploaded again, so the next backup will be whole.", true)
            : (_gap, false);
    }

    // A failing tier must not keep everything else from being backed up.
    private async Task<byte[]?> FindProducersAsync(TierManifest manifest, CancellationToken stop)
    {
        try
        {
            return await tier.FindProducersAsync(manifest, stop);
        }
        catch (TierException failure)
        {
            _gap = $"It lacks the idempotent producers of a partition. {failure.Message}";
            return Tier.NoProducersAt(manifest);
        }
    }
}

/// <summary>The records of a partition that a backup leaves in a cluster's folder of the tier, and the producer state after them.</summary>
internal sealed record UploadedPart(string Owner, long End, byte[] Producers);
