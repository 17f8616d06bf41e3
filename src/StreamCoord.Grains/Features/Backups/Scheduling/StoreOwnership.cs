using StreamCoord.Backups;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Tiering;
using StreamCoord.Grains.Topics;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <inheritdoc cref="IStoreOwnership"/>
internal sealed class StoreOwnership(
    TierPins pins,
    SiloDirectories directories,
    ClusterVersion version,
    TierFolder? folder = null,
    BackupTarget? target = null
) : IStoreOwnership
{
    public async Task<IReadOnlyList<string>> TakeOverAsync(CancellationToken cancellationToken)
    {
        (string? tier, string? series) = (await FindForeignFolderAsync(), await FindForeignSeriesAsync());
        List<string> done = [];
        // A store that refuses deletions keeps the other cluster's claims. An older silo would forget that they were replaced.
        await ((tier ?? series) is null ? Task.CompletedTask : version.RequireAsync(2, "A take-over"));
        // Before this cluster may delete objects, because the other one's archives need some that are unused here.
        foreach (StoredBackup archive in series is null || folder is null ? [] : await target!.Settings.Target.ListAsync(cancellationToken))
        {
            await (archive.ClusterId == series ? pins.AdoptAsync(archive.Name) : Task.CompletedTask);
        }
        if (tier is not null)
        {
            await folder!.Claim.TakeOverAsync(Tier.ClaimsOf(tier));
            done.Add(
                $"This cluster now owns the folder '{tier}' of the tier. Run 'streamcoord tier verify', because the other cluster may have "
                    + "deleted objects."
            );
        }
        if (series is not null)
        {
            await ChangeProgressAsync(progress => progress with { Series = series });
            await target!.Claim.TakeOverAsync(BackupProgress.ClaimsOf(series));
            done.Add($"This cluster now owns its backups in '{target.Settings.Location}'. New ones will replace the other cluster's.");
        }
        if (await directories.AcceptAsync())
        {
            done.Add("This cluster's data directories now count as the originals.");
        }
        return done;
    }

    public async Task<IReadOnlyList<string>> BranchOffAsync(CancellationToken cancellationToken)
    {
        List<string> done = [];
        if (await FindForeignFolderAsync() is not null)
        {
            done.Add(
                $"This cluster continues in the folder '{await folder!.BranchOffAsync()}' of the tier, and copies its objects there. "
                    + "'streamcoord tier status' shows what is left."
            );
        }
        if (await FindForeignSeriesAsync() is not null)
        {
            var branch = BackupProgress.NewSeries(target!.ClusterId);
            await ChangeProgressAsync(_ => branch);
            done.Add($"This cluster's backups are now named {StoredBackup.Prefix}{branch.Series}-*.tar.");
        }
        return done;
    }

    private async Task<string?> FindForeignFolderAsync() =>
        folder is not null && await folder.FindAsync() is var name && await folder.Claim.IsForeignAsync(Tier.ClaimsOf(name)) ? name : null;

    private async Task<string?> FindForeignSeriesAsync() =>
        target is not null
        && ((await target.OpenProgress().ReadAsync())?.Series ?? target.ClusterId) is var series
        && await target.Claim.IsForeignAsync(BackupProgress.ClaimsOf(series))
            ? series
            : null;

    private async Task ChangeProgressAsync(Func<BackupProgress, BackupProgress> change)
    {
        const int AttemptsMax = 10;
        ProgressNode<BackupProgress> node = target!.OpenProgress();
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                await node.WriteAsync(change(await node.ReadAsync() ?? new()));
                return;
            }
            catch (TreeRefusedException) when (attempt < AttemptsMax)
            {
                // The controller writes it at every try.
            }
        }
    }
}
