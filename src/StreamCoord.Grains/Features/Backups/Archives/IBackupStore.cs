using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>A directory or bucket. Besides the tier's objects, it can hold archives, which are streamed. Thread-safe.</summary>
internal interface IBackupStore : IObjectStore
{
    /// <summary>Lists the complete archives of all clusters.</summary>
    Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken stop);

    /// <summary>Stores an archive, which appears only after the stream has ended without an error. Durable on completion.</summary>
    /// <param name="name">The archive's name.</param>
    /// <param name="content">Its bytes.</param>
    /// <param name="expectedBytes">About how many there are at most.</param>
    /// <param name="stop">Cancels the write.</param>
    Task WriteAsync(string name, Stream content, long expectedBytes, CancellationToken stop);

    /// <summary>Removes what an unfinished write has stored. If that write is still running, it fails.</summary>
    Task AbortAsync(string name, CancellationToken stop);

    /// <summary>Copies an archive to a stream, and reports the bytes copied so far and the archive's size.</summary>
    Task ReadAsync(string name, Stream output, Action<long, long> progress, CancellationToken stop);
}
