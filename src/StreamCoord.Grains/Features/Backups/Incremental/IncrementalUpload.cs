using System.Text.Json;
using StreamCoord.Backups;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>
/// Uploads what one incremental backup adds to the last, and makes its manifest. What is uploaded is saved as a draft, which the next
/// instant or the next controller continues. Used by one caller: <see cref="PrepareAsync"/> once, then <see cref="TryTakeAsync"/>.
/// </summary>
internal sealed class IncrementalUpload(IncrementalBackups shared, IncrementalRun run, IBackupStore store, BackupKeys keys)
{
    // An instant that has lost records is given up for a later one. Some applications delete records all the time, so that must end.
    private const int ExactInstantsMax = 3;
    private const int InstantsMax = 10;
    private const int RepairsMax = 8;

    private static readonly TimeSpan DraftInterval = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LastDraftLimit = TimeSpan.FromSeconds(5);

    private readonly BackupObjects _objects = shared.Target.Objects;
    private DraftCopies _draft = new(BackupCopies.None(null));
    private UploadTarget? _target;
    private BackupManifest? _base;
    private string? _baseName;
    private CheckPosition? _checked;
    private int _instants;

    /// <summary>What the backup lacks, or null.</summary>
    public string? Gap { get; private set; }

    /// <summary>Finds what earlier backups and attempts have uploaded, and has lost objects uploaded again.</summary>
    public async Task PrepareAsync(IReadOnlyList<StoredBackup> listed, CancellationToken stop)
    {
        string? keyId = await shared.Target.ChooseKeyAsync();
        _target = await shared.Target.PrepareAsync(keys, keyId, stop);
        // Any other backup may have another history, or objects that a later one has released.
        if (listed is [var newest, ..] && newest.Name == run.Progress.Base && newest.Number == keys.Number - 1)
        {
            BackupManifest? found = await FindAsync(() => new BackupReader(store, newest.Name).FindIncrementalAsync(stop));
            (_base, _baseName) = found is not null && found.Objects!.KeyId == keyId ? (found, newest.Name) : (null, null);
        }
        BackupCopies? drafted =
            run.Progress.Draft is { } draft && draft.Number == keys.Number && draft.Base == _baseName
                ? await FindAsync(async () =>
                    JsonSerializer.Deserialize(await _objects.ReadAsync(draft.Content, stop), BackupJson.Default.BackupCopies)
                )
                : null;
        BackupCopies earlier = (drafted?.KeyId == keyId ? drafted : null) ?? _base?.Objects ?? BackupCopies.None(keyId);
        _draft = new(earlier);

        var audit = new ObjectAudit(_objects, earlier);
        await (await shared.ListIfDueAsync(keys.Folder, stop) is { } stored ? audit.FindMissingAsync(stored) : Task.CompletedTask);
        _checked = await audit.CheckAsync(run.Progress.Checked, shared.Time.GetUtcNow() - _base?.TakenAt ?? TimeSpan.Zero, stop);
        foreach ((ListedObject Object, string Damage)[] some in audit.Lost.Chunk(RepairsMax))
        {
            bool[] repaired = await Task.WhenAll(some.Select(each => TryRepairAsync(each.Object, stop)));
            foreach (((ListedObject lost, string damage), bool isRepaired) in some.Zip(repaired))
            {
                NoteLost(lost, damage, isRepaired, listed);
            }
        }
    }

    /// <summary>Uploads the rest of an instant, and returns its manifest. Returns null if a later instant must be taken.</summary>
    public async Task<BackupManifest?> TryTakeAsync(Backup instant, CancellationToken stop)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task drafting = SaveDraftsAsync(ended);
        Task<BackupManifest?> taking = UploadAsync(instant, ended.Token);
        await ((Task)taking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await ended.CancelAsync();
        await drafting;
        if (!taking.IsCompletedSuccessfully)
        {
            using var limit = new CancellationTokenSource(LastDraftLimit, shared.Time);
            await SaveDraftAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        return await taking;
    }

    /// <summary>Call it once the backup is stored. Before, the next attempt must find the same lost objects again.</summary>
    public void Complete() => run.Progress = run.Progress with { Checked = _checked, LastNumber = keys.Number };

    // A backup that cannot be read only costs its uploads.
    private static async Task<T?> FindAsync<T>(Func<Task<T?>> read)
        where T : class
    {
        try
        {
            return await read();
        }
        catch (Exception failure)
            when (failure is InvalidDataException or MissingKeyException or ColdObjectException or TierException { IsDamage: true }
                || failure.InnerException is MissingKeyException
            )
        {
            return null;
        }
    }

    private async Task<BackupManifest?> UploadAsync(Backup instant, CancellationToken stop)
    {
        var upload = new InstantUpload(instant, _draft, _target!, shared.Leaders);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task<BackupCopies> records = upload.RunAsync(ended.Token);
        Task<IReadOnlyDictionary<string, StoredBytes[]>> files = shared.Tables.RunAsync(_draft, keys, ended.Token);
        Task<(IReadOnlyList<StoredGrain>?, string?)> subscriptions = instant.ReadSubscriptionsAsync();
        await (await Task.WhenAny(records, files) is { IsCompletedSuccessfully: false } ? ended.CancelAsync() : Task.CompletedTask);
        await Task.WhenAll(records, files, subscriptions);

        if (upload.Deleted is { } deleted)
        {
            return ++_instants < InstantsMax
                ? null
                : throw new BackupFailedException($"Topics such as '{deleted.Partition.Topic}' were deleted during each of its tries.");
        }
        string? lacked = upload.Missed is { } missed
            ? $"The first records of {missed.Partition} were deleted before they could be uploaded."
            : null;
        if (lacked is not null && ++_instants <= ExactInstantsMax)
        {
            return null;
        }
        instant.Pauses.FailIfLapsed(upload.Missed);
        await shared.Target.RequireKeyAsync(_target!.KeyId);
        BackupCopies copies = await records with { Files = await files };
        (IReadOnlyList<StoredGrain>? current, string? failure) = await subscriptions;
        string? outdated = failure is null ? null : $"It has the stream subscriptions of the backup before it, because {failure}";
        Gap = lacked ?? outdated;
        return instant.Manifest with
        {
            Version = BackupManifest.NewestVersion,
            Tier = copies.Tiered.Values.FirstOrDefault()?.Owner,
            Objects = copies,
            Subscriptions = current ?? _base?.Subscriptions,
            Gap = outdated,
        };
    }

    private async Task<bool> TryRepairAsync(ListedObject lost, CancellationToken stop) =>
        lost.Entry is { Level: 0 } entry
        && TierPartition.TryParse(lost.Owner) is { } partition
        && await shared.Leaders.TryRepairAsync(_target!, partition, entry, stop);

    private void NoteLost(ListedObject lost, string damage, bool isRepaired, IReadOnlyList<StoredBackup> listed)
    {
        if (!isRepaired)
        {
            _draft.Forget(lost.Owner);
        }
        else if (run.Progress.Locked is { } locked)
        {
            // The new upload has only the target's own lock.
            run.Progress = run.Progress with { Locked = locked with { Lock = null } };
        }
        StoredBackup[] needing = [.. listed.Where(each => each.Number >= BackupKeys.NumberOf(lost.Key)).Reverse()];
        if (needing is [var first, ..])
        {
            string message = $"{lost.Describe(_base)}: {damage} {ListedObject.DescribeNeed([.. needing.Select(each => each.Name)])}";
            shared.ReportLost(message, isRepaired);
            run.Progress = isRepaired ? run.Progress : run.Progress with { Lost = new(message, new(first.Number, needing[^1].Number)) };
        }
    }

    // A former controller fails here, and ends its uploads.
    private async Task SaveDraftsAsync(CancellationTokenSource ended)
    {
        using var timer = new PeriodicTimer(DraftInterval, shared.Time);
        try
        {
            while (await timer.WaitForNextTickAsync(ended.Token))
            {
                await SaveDraftAsync(ended.Token);
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // An interrupted draft is saved again if it is needed.
            _draft.NoteChange();
        }
        finally
        {
            await ended.CancelAsync();
        }
    }

    private async Task SaveDraftAsync(CancellationToken stop)
    {
        if (_draft.TakeIfChanged() is not { } copies)
        {
            return;
        }
        BackupDraft? replaced = run.Progress.Draft;
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(copies, BackupJson.Default.BackupCopies);
        run.Progress = run.Progress with { Draft = new(keys.Number, _baseName, await _objects.PutAsync(keys, "draft", json, stop)) };
        await run.SaveAsync();
        await (replaced is null ? Task.CompletedTask : _objects.DeleteAsync(replaced.Content.Key, stop)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );
    }
}
