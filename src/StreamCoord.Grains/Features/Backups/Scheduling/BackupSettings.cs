namespace StreamCoord.Grains.Backups;

/// <summary>The options of scheduled backups. Immutable.</summary>
internal sealed class BackupSettings
{
    /// <summary><c>Backup:Schedule</c>: when to take backups, in UTC.</summary>
    public required BackupSchedule Schedule { get; init; }

    /// <summary><c>Backup:Target</c>: where scheduled backups are stored; by default, in the tier.</summary>
    public required IBackupStore Target { get; init; }

    /// <summary><c>Backup:Keep</c>: how many of this cluster's backups to keep; 0 keeps all.</summary>
    public required int Keep { get; init; }

    /// <summary>Names the target in messages.</summary>
    public string Location { get; init; } = "";
}
