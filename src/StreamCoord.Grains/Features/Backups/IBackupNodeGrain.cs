using StreamCoord.Grains.Cluster;

namespace StreamCoord.Grains.Backups;

/// <summary>The backup operations on one silo. Key: <see cref="NodeKey"/> of the node.</summary>
[Alias("StreamCoord.IBackupNodeGrain")]
internal interface IBackupNodeGrain : IGrainWithStringKey
{
    /// <summary>
    /// Pauses log maintenance and all appends except those of the znode tree. Returns false if another backup has paused appends or the
    /// silo is stopping.
    /// </summary>
    [Alias("Hold")]
    Task<bool> Hold(Guid backup);

    /// <summary>Resumes appends. Returns true if they were paused without interruption.</summary>
    [Alias("Release")]
    Task<bool> Release(Guid backup);

    /// <summary>Extends the maintenance pause. Only the <see cref="Brokers.PreviousRelease"/> calls it.</summary>
    [Alias("KeepMaintenanceAway")]
    Task KeepMaintenanceAway(Guid backup);

    /// <summary>Ends the maintenance pause after the backup is written or abandoned.</summary>
    [Alias("End")]
    Task End(Guid backup);
}
