namespace StreamCoord.Log.Maintenance;

/// <summary>The log's state at the last compaction check, and when the next check is due. Immutable.</summary>
/// <param name="End">The log end offset at the check.</param>
/// <param name="Changes">Its <see cref="LogMaintenance.Changes"/>.</param>
/// <param name="Config">Its configuration.</param>
/// <param name="DueMs">When compaction may become due without new records, in milliseconds of the monotonic clock.</param>
internal sealed record CompactionLook(Offset End, int Changes, LogConfig Config, long DueMs)
{
    /// <summary>True if the log does not need another check yet.</summary>
    public bool Holds(Offset end, int changes, LogConfig config, long steadyMs) =>
        End == end && Changes == changes && ReferenceEquals(Config, config) && steadyMs < DueMs;
}
