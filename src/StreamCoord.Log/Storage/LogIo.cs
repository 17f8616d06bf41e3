namespace StreamCoord.Log.Storage;

/// <summary>
/// The disk I/O threads, which keep Orleans and pool threads from blocking. To prevent starvation, there are separate pools for appends
/// (including their flushes), background flushes, reads and maintenance.
/// </summary>
/// <remarks>Owns its threads. Safe for concurrent use. Disposing it finishes the work that is queued.</remarks>
public sealed class LogIo : IDisposable
{
    /// <summary>Starts the threads.</summary>
    /// <param name="appendThreads">The threads that write and flush partitions; 1 or more.</param>
    /// <param name="readThreads">The maximum number of concurrent reads; 1 or more.</param>
    public LogIo(int appendThreads, int readThreads)
        : this(appendThreads, readThreads, TimeProvider.System) { }

    internal LogIo(int appendThreads, int readThreads, TimeProvider time)
    {
        Appends = new IoThreadPool("log-append", appendThreads);
        Rounds = new WriteRounds(Appends, time);
        Flushes = new IoThreadPool("log-flush", appendThreads);
        Reads = new IoThreadPool("log-read", readThreads);
        Maintenance = new IoThreadPool("log-maintenance", 1);
    }

    internal IoThreadPool Appends { get; }

    internal WriteRounds Rounds { get; }

    internal IoThreadPool Flushes { get; }

    internal IoThreadPool Reads { get; }

    internal IoThreadPool Maintenance { get; }

    /// <inheritdoc/>
    public void Dispose()
    {
        Reads.Dispose();
        Maintenance.Dispose();
        Flushes.Dispose();
        Appends.Dispose();
    }
}
