namespace StreamCoord.Grains.Backups;

/// <summary>A store that can keep objects from being destroyed until a date. Thread-safe. Calls throw <see cref="IOException"/>.</summary>
internal interface IObjectLocks
{
    /// <summary>Returns an object's lock, which may have ended, or null if it has none.</summary>
    /// <exception cref="FileNotFoundException">There is no such object.</exception>
    Task<ObjectLock?> FindLockAsync(string key, CancellationToken stop);

    /// <summary>Replaces an object's lock.</summary>
    Task LockAsync(string key, ObjectLock wanted, CancellationToken stop);
}

/// <param name="Until">When the lock ends.</param>
/// <param name="IsStrict">Whether not even an administrator can remove it: S3's compliance mode, or a locked policy in Azure.</param>
internal sealed record ObjectLock(DateTimeOffset Until, bool IsStrict)
{
    public bool Covers(ObjectLock other) => Until >= other.Until && (IsStrict || !other.IsStrict);

    /// <summary>Returns the weakest lock that covers both.</summary>
    public ObjectLock With(ObjectLock? other) =>
        other is null ? this : new(other.Until > Until ? other.Until : Until, IsStrict || other.IsStrict);
}
