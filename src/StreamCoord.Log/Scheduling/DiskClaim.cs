namespace StreamCoord.Log.Scheduling;

/// <summary>The place of a work item in the queue for a disk thread.</summary>
/// <param name="Class">Its class.</param>
/// <param name="Patience">More urgent work passes it only if that arrives within this time, so nothing starves.</param>
internal readonly record struct DiskClaim(DiskClass Class, TimeSpan Patience)
{
    public static readonly DiskClaim Control = new(DiskClass.Control, TimeSpan.Zero);
    public static readonly DiskClaim Live = new(DiskClass.Live, TimeSpan.FromMilliseconds(200));
    public static readonly DiskClaim Bulk = new(DiskClass.Bulk, TimeSpan.FromMilliseconds(400));

    /// <summary>For work that serves several logs, which may include internal ones.</summary>
    public static readonly DiskClaim Shared = new(DiskClass.Live, TimeSpan.Zero);

    private const double HeavyBytesPerSecond = 4e6;

    private static readonly TimeSpan HeavyPatience = TimeSpan.FromMilliseconds(500);

    /// <summary>For work that must start after all that is queued.</summary>
    public static DiskClaim Last => BulkAt(HeavyBytesPerSecond);

    /// <summary>For a large write. A log that has written little goes before one that has written much.</summary>
    public static DiskClaim BulkAt(double bytesPerSecond) =>
        new(DiskClass.Bulk, Bulk.Patience + (HeavyPatience * Math.Min(bytesPerSecond / HeavyBytesPerSecond, 1)));
}
