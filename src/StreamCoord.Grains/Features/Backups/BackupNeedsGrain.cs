using Orleans.Concurrency;
using StreamCoord.Grains.Cluster;
using StreamCoord.Log;

namespace StreamCoord.Grains.Backups;

/// <summary>Narrows a backup's maintenance pause on one silo. Key: <see cref="NodeKey"/> of the node.</summary>
[Alias("StreamCoord.IBackupNeedsGrain")]
internal interface IBackupNeedsGrain : IGrainWithStringKey
{
    /// <summary>
    /// Extends the pause for what the backup still needs. Returns false if a full disk has ended it. A late call only keeps more.
    /// </summary>
    [Alias("Keep")]
    Task<bool> Keep(Guid backup, BackupNeeds needs);
}

/// <inheritdoc cref="IBackupNeedsGrain"/>
[Reentrant, NodePlacement, GrainType("backup-needs")]
internal sealed class BackupNeedsGrain(LogManager logs) : Grain, IBackupNeedsGrain
{
    public Task<bool> Keep(Guid backup, BackupNeeds needs) =>
        Task.FromResult(logs.Pause.TryNarrow(backup, BackupNodeGrain.PauseMax, needs.ToLookup()));
}
