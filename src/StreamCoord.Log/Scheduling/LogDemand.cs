namespace StreamCoord.Log.Scheduling;

/// <summary>Decides the class of one log's disk work, and whether it must flush early. Thread-safe, except as noted.</summary>
internal sealed class LogDemand(DiskScheduler scheduler, LogSettings settings, LogPositions positions, LogFiles files)
{
    /// <summary>A background flush follows its writer, and readers wait for its end. After this time, the writer lets it finish.</summary>
    public static readonly TimeSpan BackgroundFlushTimeMax = TimeSpan.FromMilliseconds(500);

    private const long Never = long.MaxValue;

    // These three are written under the log's lock.
    private RecentRate _rate;
    private volatile int _unflushedBytes;
    private volatile bool _isLockedForBulk;

    // The scheduler's ticks at which the running background flush is overdue. Volatile.
    private long _overdueAt = Never;

    /// <summary>The claim of a flush of all that is unflushed.</summary>
    public DiskClaim Flush => Write(_unflushedBytes, flushes: true);

    /// <summary>True if the silo is nearing its bound of unflushed bytes, and this log has many of them.</summary>
    public bool ShouldFlush => HasMuch && scheduler.UnflushedBytes > scheduler.UnflushedBytesMax / 2;

    /// <summary>True if this log's writer must wait for a flush: the silo has passed that bound, or a flush is overdue.</summary>
    public bool MustFlush =>
        HasMuch
        && (
            scheduler.UnflushedBytes > scheduler.UnflushedBytesMax
            || (!scheduler.IsFast && scheduler.Now.Ticks > Volatile.Read(ref _overdueAt))
        );

    /// <summary>True if even a small write would wait for bulk work, and so must not hold up other logs.</summary>
    public bool IsSlow => _isLockedForBulk || MustFlush;

    /// <summary>The claim of work that appends wait for.</summary>
    public DiskClaim Prompt => settings.RequiresEpoch ? DiskClaim.Control : DiskClaim.Live;

    /// <summary>The claim of opening the log. After a crash, its first opening may scan a whole segment.</summary>
    public DiskClaim Recovery => files.IsRecovered || settings.RequiresEpoch ? Prompt : DiskClaim.Bulk;

    private bool HasMuch => _unflushedBytes > DiskScheduler.LiveFlushBytesMax;

    /// <summary>
    /// A small write is bulk work too, if it has to wait for a large flush. So are all writes of a heavy log while bandwidth is short.
    /// Otherwise, equally heavy logs would keep passing the one that has fallen behind.
    /// </summary>
    public DiskClaim Write(long sizeBytes, bool flushes) =>
        IsBulkWrite(sizeBytes, flushes) || (!settings.RequiresEpoch && scheduler.MustWriteOnce(_rate))
            ? DiskClaim.BulkAt(_rate.At(scheduler.Now))
            : Prompt;

    /// <summary>
    /// A push goes before this silo's own heavy producers, because its leader's lease waits for it. A small one shares its call with the
    /// pushes of other partitions, so its rate does not count.
    /// </summary>
    public DiskClaim Follow(long sizeBytes, bool flushes) => IsBulkWrite(sizeBytes, flushes) ? DiskClaim.Bulk : Prompt;

    /// <summary>A read is bulk work if it starts well before the log's end, unless a commit waits for it.</summary>
    public DiskClaim Read(Offset from) =>
        !settings.RequiresEpoch && from < positions.HighWatermark && IsBulkFrom(from) ? DiskClaim.Bulk : Prompt;

    /// <summary>Without a recent write at that offset, it assumes that all records of the active segment have the same size.</summary>
    public bool IsBulkFrom(Offset from) =>
        files.Current?.Segments is not [.., var active]
        || from < active.BaseOffset
        || (
            active.FindTail(from) is { } tail
                ? active.SizeBytes - tail.Position
                : (double)active.SizeBytes * (active.NextOffset - from) / Math.Max(active.NextOffset - active.BaseOffset, 1)
        ) > DiskScheduler.LiveBytesMax;

    /// <summary>Requires the log's lock.</summary>
    public void NoteWritten(long sizeBytes) => _rate.Add(sizeBytes, scheduler.Now);

    /// <summary>Requires the log's lock.</summary>
    public void NoteUnflushed(int sizeBytes) => _unflushedBytes = sizeBytes;

    /// <summary>Call it before and after a flush under the log's lock, unless the log's own writer runs it.</summary>
    public void NoteFlush(bool isRunning) => _isLockedForBulk = isRunning && DiskWork.Current == DiskClass.Bulk;

    /// <summary>Call it before and after a flush without that lock.</summary>
    public void NoteBackgroundFlush(bool isRunning) =>
        Volatile.Write(ref _overdueAt, isRunning ? (scheduler.Now + BackgroundFlushTimeMax).Ticks : Never);

    /// <summary>Counts a write for its client, or else for this partition.</summary>
    public void NoteWriter(string? client, long sizeBytes) => NoteUser(client is null ? "writes to" : "writes of", client, sizeBytes);

    /// <summary>Counts a read that could not be served from the page cache at once.</summary>
    public void NoteReader(long sizeBytes) => NoteUser("reads of", client: null, sizeBytes);

    private bool IsBulkWrite(long sizeBytes, bool flushes) =>
        !settings.RequiresEpoch && (sizeBytes > scheduler.LiveWriteBytesMax || (flushes && HasMuch) || IsSlow);

    private void NoteUser(string verb, string? client, long sizeBytes)
    {
        if (scheduler.IsSaturated)
        {
            scheduler.NoteUser(verb, client ?? settings.FindName?.Invoke() ?? settings.Directory, sizeBytes);
        }
    }
}
