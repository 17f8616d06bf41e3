using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>What a controller leaves for the next about incremental backups. Immutable.</summary>
internal sealed record IncrementalProgress
{
    // Keeps the znode small. Beyond it, only the listing of the target knows the oldest backups.
    private const int KeptMax = 2_500;

    /// <summary>The newest backup that this cluster has completed. Only it is extended, and only while no backup is newer.</summary>
    public string? Base { get; init; }

    /// <summary>The number of the last backup that was incremental. Those up to it thin out, whatever a later controller writes.</summary>
    public long LastNumber { get; init; }

    /// <summary>The backups that this cluster has not deleted, oldest first. A listing that lacks one does not free its objects.</summary>
    public IReadOnlyList<KeptBackup> Kept { get; init; } = [];

    /// <summary>The decision to delete the objects that only the deleted backups among these numbers needed.</summary>
    public BackupRange? Released { get; init; }

    /// <summary>What an unfinished backup has uploaded.</summary>
    public BackupDraft? Draft { get; init; }

    /// <summary>Where the check of the objects continues; null at their start.</summary>
    public CheckPosition? Checked { get; init; }

    /// <summary>The last object that was found to be lost and could not be uploaded again, while a kept backup needs it.</summary>
    public LostObject? Lost { get; init; }

    /// <summary>How far the locks of the objects follow those of the manifests; null on a target that cannot have locks.</summary>
    public LockedBackups? Locked { get; init; }

    public IncrementalProgress With(IEnumerable<StoredBackup> listed) =>
        this with
        {
            Kept = [.. listed.Select(KeptBackup.Of).UnionBy(Kept, each => each.Number).OrderBy(each => each.Number).TakeLast(KeptMax)],
        };

    public IncrementalProgress Without(long number) =>
        this with
        {
            Kept = [.. Kept.Where(each => each.Number != number)],
            Released = new(Math.Min(number, Released?.First ?? number), Math.Max(number, Released?.Last ?? number)),
            Lost = Kept.Any(each => each.Number != number && Lost?.Backups.Contains(each.Number) == true) ? Lost : null,
        };
}

/// <summary>A backup's number, and its Unix time in seconds.</summary>
internal sealed record KeptBackup(long Number, long At)
{
    public static KeptBackup Of(StoredBackup backup) => new(backup.Number, backup.TakenAt.ToUnixTimeSeconds());

    public StoredBackup In(string series) => new(series, Number, DateTimeOffset.FromUnixTimeSeconds(At));
}

/// <summary>Numbers of backups, with both ends.</summary>
internal sealed record BackupRange(long First, long Last)
{
    public bool Contains(long number) => First <= number && number <= Last;
}

/// <summary>An object with the <see cref="BackupCopies"/> of an unfinished backup, and the backup that those extend.</summary>
internal sealed record BackupDraft(long Number, string? Base, StoredBytes Content);

/// <summary>A <see cref="ListedObject.Owner"/>, and an offset in it.</summary>
internal sealed record CheckPosition(string Owner, long Offset);

/// <summary>The last backup whose objects are locked for long enough, and the lock that they all have at least, if any.</summary>
internal sealed record LockedBackups(long Number, ObjectLock? Lock);

/// <summary>What is lost, and the backups that need it.</summary>
internal sealed record LostObject(string Message, BackupRange Backups);
