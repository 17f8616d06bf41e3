namespace StreamCoord.Grains.Recovery;

/// <summary>A shared store's part in a recovery: the request, the silos' reports and the rebuilt table.</summary>
internal interface IRecoveryTable
{
    /// <summary>Reads a value that changes when the store is replaced.</summary>
    Task<string> ReadIdentityAsync();

    /// <summary>Whether a recovery is requested, and not finished.</summary>
    Task<bool> IsRequestedAsync();

    /// <summary>Whether a recovery ran in this store, rather than in one that it was restored from.</summary>
    Task<bool> IsRecoveredAsync(string identity);

    /// <summary>Adds, or replaces, a silo's report.</summary>
    Task ReportAsync(RecoveryReport report);

    /// <summary>
    /// Writes the leadership table if there are enough reports. Returns a description of what is still needed, or null if this or another
    /// silo has finished the recovery.
    /// </summary>
    /// <exception cref="Storage.DatabaseException">The store or a report belongs to another cluster.</exception>
    Task<string?> TryFinishAsync(string clusterId, string identity);

    /// <summary>Describes the finished recovery.</summary>
    Task<string> ReadOutcomeAsync();
}
