namespace StreamCoord.Log.Maintenance;

/// <summary>How far a log is compacted after its turn.</summary>
public enum CompactionOutcome
{
    /// <summary>Nothing was due, or one pass has compacted all of it.</summary>
    CaughtUp,

    /// <summary>More is due: there are too many keys for one pass, a backup needs the records, or the disk is full or has failed.</summary>
    Behind,

    /// <summary>A pass is due, but would read more than the caller allows.</summary>
    TooLarge,
}
