using System.IO.Pipelines;
using StreamCoord.Backups;
using StreamCoord.Grains.Backups;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Backups;

/// <summary>
/// One attempt to store the backup that is due, read it back, and only then delete the old ones. It can be interrupted anywhere, and the
/// next attempt continues. Saving the progress must fail once another silo is the controller.
/// </summary>
internal sealed class BackupRun(
    BackupSettings settings,
    IBackups backups,
    string clusterId,
    BackupProgress progress,
    Func<BackupProgress, Task> save,
    TimeProvider time,
    TierBackups? tiered = null
)
{
    private static readonly TimeSpan AbortLimit = TimeSpan.FromSeconds(5);

    private readonly IBackupStore _store = settings.Target;
    private BackupProgress _progress = progress;

    /// <summary>Returns the name of the new archive, or null if only an earlier attempt had to be finished.</summary>
    public async Task<string?> RunAsync(CancellationToken stop)
    {
        // A former controller fails here, before it can abort its successor's upload.
        await save(_progress);
        try
        {
            await SettlePendingAsync(stop);
            await ReleaseTierAsync(stop);
            string? name = settings.Schedule.FindOverdue(_progress.LastSuccess, time.GetUtcNow()) is null ? null : await TakeAsync(stop);
            List<StoredBackup> stored = await ListOwnAsync(stop);
            if ((name ?? stored.FirstOrDefault()?.Name) is { } newest && newest != _progress.Verified)
            {
                await VerifyAsync(newest, stored.Find(backup => backup.Name != newest), stop);
            }
            foreach (StoredBackup old in settings.Keep == 0 ? [] : stored.Skip(settings.Keep))
            {
                await _store.DeleteAsync(old.Name, stop);
            }
            await ReleaseTierAsync(stop);
            await save(new BackupProgress(_progress.LastSuccess));
            return name;
        }
        catch (Exception failure) when (!stop.IsCancellationRequested)
        {
            await save(_progress with { Error = failure.Message.ReplaceLineEndings(" ") })
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private Task ReleaseTierAsync(CancellationToken stop) =>
        tiered?.KeepOnlyAsync(async () =>
        {
            // A former controller fails here, before it can release its successor's unfinished backup.
            await save(_progress);
            return (await ListOwnAsync(stop)).Select(backup => backup.Name);
        })
        ?? Task.CompletedTask;

    private async Task SettlePendingAsync(CancellationToken stop)
    {
        if (_progress.Pending is { } pending && StoredBackup.TryParse(pending, 0) is not null)
        {
            // Abort first, so that the archive cannot appear after the listing.
            await _store.AbortAsync(pending, stop);
            StoredBackup? completed = (await ListOwnAsync(stop)).Find(backup => backup.Name == pending);
            _progress = _progress with { Pending = null, LastSuccess = completed?.TakenAt ?? _progress.LastSuccess };
        }
    }

    private async Task<string> TakeAsync(CancellationToken stop)
    {
        long number = await ListOwnAsync(stop) is [var newest, ..] ? newest.Number + 1 : 1;
        string name = new StoredBackup(clusterId, number, time.GetUtcNow()).Name;
        await save(_progress = _progress with { Pending = name });
        var pipe = new Pipe();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        Task producing = ProduceAsync(name, pipe.Writer, ended.Token);
        try
        {
            await _store.WriteAsync(name, pipe.Reader.AsStream(), stop);
        }
        catch
        {
            // If this fails too, the next attempt repeats it.
            using var limit = new CancellationTokenSource(AbortLimit, time);
            await _store.AbortAsync(name, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
        finally
        {
            await ended.CancelAsync();
            // Releases a writer that is waiting for room.
            await pipe.Reader.CompleteAsync();
            await producing;
        }
        _progress = new BackupProgress(time.GetUtcNow());
        return name;
    }

    // An archive that cannot be read may be intact. It stays, and the schedule continues, but nothing is deleted.
    private async Task VerifyAsync(string name, StoredBackup? previous, CancellationToken stop)
    {
        string? problem;
        try
        {
            problem = await new BackupReader(_store, name).FindProblemAsync(stop);
        }
        catch (IOException failure)
        {
            throw new BackupFailedException($"{name} could not be read back, so no older backup was deleted. {failure.Message}");
        }
        if (problem is not null)
        {
            await save(_progress = new BackupProgress(previous?.TakenAt, Pending: name));
            await _store.DeleteAsync(name, stop);
            throw new BackupFailedException($"{name} was damaged when it was read back, and has been deleted. Check the target. {problem}");
        }
        _progress = _progress with { Verified = name };
    }

    // Passes failures to the reader.
    private async Task ProduceAsync(string name, PipeWriter writer, CancellationToken stop)
    {
        try
        {
            BackupReply reply = await (tiered?.BeginAsync(name) ?? backups.BeginAsync());
            await using (IBackup backup = reply.Backup ?? throw new BackupFailedException(reply.Message!))
            {
                await backup.WriteAsync(writer.AsStream(leaveOpen: true), stop);
            }
            // Only the current controller may complete an archive.
            await save(_progress);
            await writer.CompleteAsync();
        }
        catch (Exception failure)
        {
            await writer.CompleteAsync(failure);
        }
    }

    private async Task<List<StoredBackup>> ListOwnAsync(CancellationToken stop) =>
        [.. (await _store.ListAsync(stop)).Where(backup => backup.ClusterId == clusterId).OrderByDescending(backup => backup.Number)];
}
