using StreamCoord.Grains.Tables;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;
using StreamCoord.Tables;
using StreamCoord.Tables.Maintenance;

namespace StreamCoord.Grains.Backups;

/// <summary>Checks archives, and the objects in the tier that they refer to. It reads each object once. Not thread-safe.</summary>
/// <param name="store">Where the archives are.</param>
/// <param name="tier">Where the objects are expected.</param>
/// <param name="isQuick">Whether to read only the index of each object.</param>
internal sealed class BackupVerifier(IBackupStore store, IObjectStore tier, bool isQuick)
{
    private readonly HashSet<TierEntry> _intact = [];
    private readonly HashSet<TableFile> _intactTables = [];
    private readonly ObjectVerifier _objects = new(store, isQuick);

    /// <summary>Returns why an archive would not restore everything, or null.</summary>
    /// <exception cref="IOException">A store failed, or is not the archive's tier. Nothing is known about its state.</exception>
    public async Task<string?> FindProblemAsync(string name, Action<long, long> progress, CancellationToken stop)
    {
        var manifests = new ArchivedManifests();
        var tables = new ArchivedTables();
        Action<string, ReadOnlyMemory<byte>> extract = manifests.Take;
        BackupContents contents;
        try
        {
            contents = await new BackupReader(store, name)
            {
                Progress = progress,
                Extract = extract + tables.Take,
                ExtractTableFileAsync = tables.TakeFileAsync,
                WantsTopic = TopicName.IsInternal,
                WantsTableObjects = false,
            }.ReadAsync(stop);
        }
        catch (InvalidDataException problem)
        {
            return problem.Message;
        }
        string? lost = contents.Incremental is { } listed ? await _objects.FindProblemAsync(name, listed, progress, stop) : null;
        if ((lost ?? contents.Damage) is { } damage)
        {
            return damage;
        }
        var backup = BackupManifest.Read(contents.Manifest.Span);
        if (await FindGapAsync(backup, contents.Incremental, tables, stop) is { } gap)
        {
            return gap;
        }
        // A backup on request has all records, so without the tier only the tables that have outlived theirs are checked.
        bool hasTier = contents.NeedsTier || StoredBackup.TryParse(name, 0) is not null || !ReferenceEquals(tier, store);
        List<string> problems =
        [
            .. contents.NeedsTier ? await CheckRecordsAsync(name, backup, manifests, stop) : [],
            .. await CheckTablesAsync(name, [.. tables.InTier(backup).Where(table => hasTier || table.NeedsFiles)], stop),
        ];
        return problems is [var first, ..] ? $"It needs {problems.Count} object(s) that the tier cannot deliver. {first}" : null;
    }

    private async Task<string?> FindGapAsync(BackupManifest backup, BackupManifest? listed, ArchivedTables tables, CancellationToken stop)
    {
        if (listed is null)
        {
            return await tables.FindGapAsync(backup, files: null, stop);
        }
        using var objects = new ObjectReader(store, listed, _ => false, (_, _) => { });
        Dictionary<string, long> sizes = listed.Objects!.Files.ToDictionary(
            file => file.Key,
            file => file.Value.Sum(part => (long)part.SizeBytes)
        );
        return await tables.FindGapAsync(backup, new ArchivedTableFiles(sizes, path => objects.ReadTableFileAsync(path, stop)), stop);
    }

    private async Task RequireFolderAsync(string name, string folder, CancellationToken stop)
    {
        try
        {
            await tier.GetAsync(TierSetup.MarkerOf(folder), 0, new byte[1], stop);
        }
        catch (FileNotFoundException)
        {
            throw new IOException(
                $"{name} is complete, but refers to records in the folder '{folder}' of a tier, which was not found. Name the tier "
                    + "with --tier."
            );
        }
    }

    private async Task<List<string>> CheckTablesAsync(string name, ArchivedTable[] tables, CancellationToken stop)
    {
        if (tables is not [] && TableLibraries.FindObstacle() is { } obstacle)
        {
            throw new IOException($"The backup's tables cannot be checked. {obstacle}");
        }
        List<string> problems = [];
        using var threads = new TableThreads();
        foreach ((string topic, TableState state, _) in tables)
        {
            await RequireFolderAsync(name, state.Owner, stop);
            var verifier = new TableVerifier(TableStores.FolderIn(tier, state.Owner, state.Id), threads.RunAsync, stop)
            {
                IsQuick = isQuick,
                Intact = _intactTables,
            };
            problems.AddRange((await verifier.RunAsync(state)).Problems.Select(problem => $"Table {topic}: {problem}"));
        }
        return problems;
    }

    private async Task<List<string>> CheckRecordsAsync(
        string name,
        BackupManifest backup,
        ArchivedManifests manifests,
        CancellationToken stop
    )
    {
        await RequireFolderAsync(name, backup.Tier!, stop);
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
        return problems;
    }
}
