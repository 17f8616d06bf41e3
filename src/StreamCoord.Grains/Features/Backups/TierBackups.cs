using StreamCoord.Backups;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Takes backups that refer to the uploaded records instead of copying them. The manifests are znodes, so the backup has those of its
/// instant. Thread-safe.
/// </summary>
internal sealed class TierBackups(IBackups backups, Tier tier, TierCatalog catalog)
{
    /// <summary>Keeps the backup's objects until <see cref="KeepOnlyAsync"/> leaves out its name.</summary>
    public async Task<BackupReply> BeginAsync(string name)
    {
        string owner = await catalog.FindOwnerAsync();
        await catalog.PinAsync(name);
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
                && await tier.FindProducersAsync(manifest, stop) is { } producers
                ? new UploadedPart(owner, new(manifest.End), producers)
                : null;
        }
    }

    /// <summary>Releases the other backups. The pins are listed first, so that a later backup's is never among them.</summary>
    public async Task KeepOnlyAsync(Func<Task<IEnumerable<string>>> listKept) =>
        await catalog.ReleaseAsync((await catalog.ListPinsAsync()).Except(await listKept()));
}

/// <summary>The records of a partition that a backup leaves in a cluster's folder of the tier, and the producer state after them.</summary>
internal sealed record UploadedPart(string Owner, Offset End, byte[] Producers);
