namespace StreamCoord.Grains.Backups;

/// <summary>A store that can keep objects from being destroyed until a date. Thread-safe. Calls throw <see cref="IOException"/>.</summary>
internal interface IObjectLocks
{
    /// <summary>How many objects a caller locks at once.</summary>
    const int RequestsMax = 32;

    /// <summary>Returns an object's lock, which may have ended, or null if it has none.</summary>
    /// <exception cref="FileNotFoundException">There is no such object.</exception>
    Task<ObjectLock?> FindLockAsync(string key, CancellationToken stop);

    /// <summary>Replaces an object's lock.</summary>
    Task LockAsync(string key, ObjectLock wanted, CancellationToken stop);

    /// <summary>Gives an object the wanted lock, unless it has the needed one. Returns its lock, or null if the object is gone.</summary>
    async Task<ObjectLock?> ExtendAsync(string key, ObjectLock needed, ObjectLock wanted, CancellationToken stop)
    {
        try
        {
            ObjectLock? present = await FindLockAsync(key, stop);
            if (present?.Covers(needed) != true)
            {
                await LockAsync(key, present = wanted.With(present), stop);
            }
            return present;
        }
        catch (FileNotFoundException)
        {
            // The check before each backup reports a lost object.
            return null;
        }
    }
}

/// <param name="Until">When the lock ends.</param>
/// <param name="IsStrict">Whether not even an administrator can remove it: S3's compliance mode, or a locked policy in Azure.</param>
internal sealed record ObjectLock(DateTimeOffset Until, bool IsStrict)
{
    private static readonly TimeSpan MarginMax = TimeSpan.FromDays(7);

    /// <summary>
    /// Returns a lock that ends a little later than that of a backup, so that most of the next backups lock only their new objects. It has
    /// whole seconds, as the stores keep them. An attempt that is repeated gets the same date, and so skips what is locked.
    /// </summary>
    public ObjectLock WithMargin(DateTimeOffset takenAt)
    {
        double marginSeconds = Math.Clamp(((Until - takenAt) / 4).TotalSeconds, 1, MarginMax.TotalSeconds);
        return this with { Until = DateTimeOffset.FromUnixTimeSeconds(Until.ToUnixTimeSeconds() + (long)marginSeconds) };
    }

    public bool Covers(ObjectLock other) => Until >= other.Until && (IsStrict || !other.IsStrict);

    /// <summary>Returns the weakest lock that covers both.</summary>
    public ObjectLock With(ObjectLock? other) =>
        other is null ? this : new(other.Until > Until ? other.Until : Until, IsStrict || other.IsStrict);
}
