namespace StreamCoord.Log.Maintenance;

/// <summary>What each kind of maintenance last left in a log because of its <see cref="RecordHolds"/>. Thread-safe.</summary>
internal sealed class HeldBytes
{
    // Each is written by one job, and read from any thread.
    private long _expired;
    private long _uncompacted;

    /// <summary>The two overlap, so this is the larger.</summary>
    public long Total => Math.Max(Volatile.Read(ref _expired), Volatile.Read(ref _uncompacted));

    public void NoteExpired(long sizeBytes) => Volatile.Write(ref _expired, sizeBytes);

    public void NoteUncompacted(long sizeBytes) => Volatile.Write(ref _uncompacted, sizeBytes);
}
