namespace StreamCoord.Backups;

/// <summary>
/// A backup whose snapshot point is recorded but whose data is not yet copied. Protects that data from retention and compaction until
/// disposed. Not thread-safe.
/// </summary>
internal interface IBackup : IAsyncDisposable
{
    /// <summary>The last znode transaction in the backup.</summary>
    Zxid Zxid { get; }

    /// <summary>About the most that the archive will hold; 0 if that is unknown.</summary>
    long ExpectedBytes => 0;

    /// <summary>Whether the archive is written encrypted.</summary>
    bool IsEncrypted => false;

    /// <summary>What the written archive lacks, or null.</summary>
    string? Gap => null;

    /// <summary>
    /// Writes a tar archive of a data directory that a silo can start from. The manifest comes last, so a truncated archive is detected.
    /// </summary>
    /// <exception cref="BackupFailedException">Some data could not be read. The output is unusable.</exception>
    Task WriteAsync(Stream output, CancellationToken cancellationToken);
}
