using StreamCoord.Log.Tiering;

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

    /// <summary><c>Backup:Incremental</c>: whether backups upload only new records, as objects that they share.</summary>
    public bool IsIncremental { get; init; }

    /// <summary><c>Backup:KeepDays</c>: for how many days one incremental backup a day is kept too; 0 keeps only the newest.</summary>
    public int KeepDays { get; init; }

    /// <summary>The sizes of an incremental backup's objects and pages.</summary>
    public TierOptions ObjectOptions { get; init; } = BackupObjects.DefaultOptions;

    /// <summary>Names the target in messages.</summary>
    public string Location { get; init; } = "";
}
