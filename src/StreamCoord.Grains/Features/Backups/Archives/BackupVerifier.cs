using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>Checks archives, and the objects in the tier that they refer to. It reads each object once. Not thread-safe.</summary>
/// <param name="store">Where the archives are.</param>
/// <param name="tier">Where the objects are expected.</param>
/// <param name="isQuick">Whether to read only the index of each object.</param>
internal sealed class BackupVerifier(IBackupStore store, IObjectStore tier, bool isQuick)
{
    private readonly HashSet<TierEntry> _intact = [];

    /// <summary>Returns why an archive would not restore everything, or null.</summary>
    /// <exception cref="IOException">A store failed, or is not the archive's tier. Nothing is known about its state.</exception>
    public async Task<string?> FindProblemAsync(string name, Action<long, long> progress, CancellationToken stop)
    {
        var manifests = new ArchivedManifests();
        BackupContents contents;
        try
        {
            contents = await new BackupReader(store, name) { Progress = progress, Extract = manifests.Take }.ReadAsync(stop);
        }
        catch (InvalidDataException problem)
        {
            return problem.Message;
        }
        return contents is { Damage: null, NeedsTier: true }
            ? await FindMissingAsync(name, BackupManifest.Read(contents.Manifest.Span), manifests, stop)
            : contents.Damage;
    }

    private async Task<string?> FindMissingAsync(string name, BackupManifest backup, ArchivedManifests manifests, CancellationToken stop)
    {
        try
        {
            await tier.GetAsync(TierSetup.MarkerOf(backup.Tier!), 0, new byte[1], stop);
        }
        catch (FileNotFoundException)
        {
            throw new IOException(
                $"{name} is complete, but refers to records in the folder '{backup.Tier}' of a tier, which was not found. Name the tier "
                    + "with --tier."
            );
        }
        using var reader = new Tier(tier, manifests, new TierOptions(), TimeProvider.System);
        Dictionary<Guid, string> topics = backup.Topics.ToDictionary(topic => topic.TopicId, topic => topic.Name);
        List<string> problems = [];
        foreach (TierPartition partition in (await manifests.ListAsync()).Where(each => topics.ContainsKey(each.TopicId.Value)))
        {
            var verifier = new TierVerifier(reader, partition) { IsQuick = isQuick, Intact = _intact };
            problems.AddRange(
                (await verifier.RunAsync((await manifests.ReadAsync(partition))!, stop)).Select(problem =>
                    $"{topics[partition.TopicId.Value]}-{partition.Partition}: {TierException.WithoutRemedy(problem)}"
                )
            );
        }
        return problems is [var first, ..] ? $"It needs {problems.Count} object(s) that the tier cannot deliver. {first}" : null;
    }
}
