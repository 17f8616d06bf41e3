namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Orders the reads of topic configurations in this process. Several jobs and grains read them and apply them later, so a slow one could
/// undo a change. Each takes a stamp before it reads. Thread-safe.
/// </summary>
internal readonly record struct ConfigStamp(long Value)
{
    private static long _last;

    /// <summary>Returns a stamp that is higher than all earlier ones.</summary>
    public static ConfigStamp Next() => new(Interlocked.Increment(ref _last));
}
