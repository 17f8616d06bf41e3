namespace StreamCoord.Grains.Tiering;

/// <summary>A capability that keeps files of its own in the cluster's folder of the tier. Thread-safe.</summary>
internal interface ITierTenant
{
    /// <summary>Says what it has yet to copy into the folder, as after a restore. Returns null if nothing.</summary>
    /// <param name="findFolder">Returns the folder's name. It can fail while the store is away.</param>
    Task<string?> DescribeCopyingAsync(Func<Task<string>> findFolder);
}
