using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Log;

namespace StreamCoord.Grains.Backups;

/// <inheritdoc cref="IBackupNodeGrain"/>
[Reentrant, NodePlacement, GrainType("backup-node")]
internal sealed class BackupNodeGrain(LogManager logs) : Grain, IBackupNodeGrain
{
    /// <summary>The lease on the maintenance pause. A running backup renews it many times within this period.</summary>
    public static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(60);

    /// <summary>The longest pause of appends: far longer than recording a backup point takes, but below client timeouts.</summary>
    private static readonly TimeSpan HoldMax = TimeSpan.FromSeconds(5);

    public Task<bool> Hold(Guid backup)
    {
        bool isHeld = logs.Gate.TryClose(backup, HoldMax);
        if (isHeld)
        {
            logs.Pause.Extend(backup, PauseMax);
        }
        return Task.FromResult(isHeld);
    }

    public Task<bool> Release(Guid backup) => Task.FromResult(logs.Gate.Open(backup));

    public Task KeepMaintenanceAway(Guid backup)
    {
        logs.Pause.Extend(backup, PauseMax);
        return Task.CompletedTask;
    }

    public Task End(Guid backup)
    {
        logs.Pause.End(backup);
        return Task.CompletedTask;
    }
}
