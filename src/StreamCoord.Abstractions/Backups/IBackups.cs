namespace StreamCoord.Backups;

/// <summary>Takes online backups of the whole cluster. Thread-safe; only one snapshot point is recorded at a time.</summary>
internal interface IBackups
{
    /// <summary>
    /// Records a snapshot point without copying data. All partitions briefly pause writes, so the snapshot is causally consistent across
    /// topics and znodes.
    /// </summary>
    Task<BackupReply> BeginAsync();
}
