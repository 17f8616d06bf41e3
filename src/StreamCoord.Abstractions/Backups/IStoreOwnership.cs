namespace StreamCoord.Backups;

/// <summary>
/// Ends a conflict over the tier's folder or the backup target, as when a copy of a data directory has been started. Each method returns
/// one sentence for each store that it has changed. Thread-safe. Calls throw <see cref="IOException"/>.
/// </summary>
internal interface IStoreOwnership
{
    /// <summary>Makes this cluster the owner. The other one stops writing and deleting there.</summary>
    Task<IReadOnlyList<string>> TakeOverAsync(CancellationToken cancellationToken);

    /// <summary>Leaves the stores to the other cluster, and continues in a folder and a series of archives of its own.</summary>
    Task<IReadOnlyList<string>> BranchOffAsync(CancellationToken cancellationToken);
}
