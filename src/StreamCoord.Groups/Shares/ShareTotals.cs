using StreamCoord.Shares;

namespace StreamCoord.Groups.Shares;

/// <summary>A share partition's counters, as defined in <see cref="ShareProgress"/>. Not thread-safe.</summary>
internal sealed class ShareTotals(ShareHead stored)
{
    public long Completed { get; set; } = stored.Completed;

    public long Retries { get; set; } = stored.Retries;

    public long Failures { get; set; } = stored.Failures;

    public long Purged { get; set; } = stored.Purged;

    public long Dropped { get; set; } = stored.Dropped;

    public long Deleted { get; set; } = stored.Deleted;

    /// <summary>The summary that was last stored.</summary>
    public ShareHead Stored { get; private set; } = stored;

    /// <summary>Adds the totals to a summary that is about to be stored, and notes the time of new losses.</summary>
    public ShareHead Store(ShareHead head, long wallMs) =>
        Stored = head with
        {
            Completed = Completed,
            Retries = Retries,
            Failures = Failures,
            Purged = Purged,
            Dropped = Dropped,
            Deleted = Deleted,
            DroppedMs = Dropped > Stored.Dropped ? wallMs : Stored.DroppedMs,
            DeletedMs = Deleted > Stored.Deleted ? wallMs : Stored.DeletedMs,
        };
}
