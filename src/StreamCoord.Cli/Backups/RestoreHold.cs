using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Cli.Backups;

/// <summary>Keeps the schedule from deleting a backup while it is read. See <see cref="RestoreHolds"/>. Used once.</summary>
internal sealed class RestoreHold(Invocation call, IObjectStore store, string name)
{
    private static readonly TimeSpan ReleaseLimit = TimeSpan.FromSeconds(5);

    private string? _key;

    public async Task RunAsync(Func<Task> read)
    {
        if (StoredBackup.TryParse(name, 0) is not { } backup || await FindPrefixAsync(backup) is not { } prefix)
        {
            await read();
            return;
        }
        if (await TryRenewAsync(prefix, backup, call.Stop) is { } failure)
        {
            Warn(failure);
        }
        using var ended = new CancellationTokenSource();
        Task renewing = RenewAsync(prefix, backup, ended.Token);
        try
        {
            await read();
        }
        finally
        {
            await ended.CancelAsync();
            await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await ReleaseAsync(_key);
        }
    }

    private async Task<string?> FindPrefixAsync(StoredBackup backup)
    {
        try
        {
            return await RestoreHolds.FindPrefixAsync(store, backup, call.Stop);
        }
        catch (IOException failure)
        {
            Warn(failure.Message);
            return null;
        }
    }

    private void Warn(string failure) =>
        call.Terminal.Note($"If the cluster still runs, its schedule may delete {name} while it is read. {failure}");

    private async Task RenewAsync(string prefix, StoredBackup backup, CancellationToken ended)
    {
        using var timer = new PeriodicTimer(ObjectHolds.RenewalInterval, call.Terminal.Time);
        while (await timer.WaitForNextTickAsync(ended))
        {
            await TryRenewAsync(prefix, backup, ended);
        }
    }

    // Returns the failure, or null. Restoring needs no right to write.
    private async Task<string?> TryRenewAsync(string prefix, StoredBackup backup, CancellationToken stop)
    {
        (string key, string? replaced) = (ObjectHolds.NewKey(prefix, backup.Number), _key);
        try
        {
            await store.PutAsync(key, "A restore is reading this backup.\n"u8.ToArray(), stop);
        }
        catch (IOException failure)
        {
            return failure.Message;
        }
        _key = key;
        await ReleaseAsync(replaced);
        return null;
    }

    // A hold that stays ends by itself.
    private async Task ReleaseAsync(string? key)
    {
        using var limit = new CancellationTokenSource(ReleaseLimit, call.Terminal.Time);
        await (key is null ? Task.CompletedTask : store.DeleteAsync(key, limit.Token)).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );
    }
}
