using StreamCoord.Log.Scheduling;

namespace StreamCoord.Log.Storage;

/// <summary>
/// The disk I/O threads, which keep Orleans and pool threads from blocking. To prevent starvation, there are separate pools for appends
/// (including their flushes), background flushes, reads, maintenance and key indexes.
/// </summary>
/// <remarks>Owns its threads. Safe for concurrent use. Disposing it finishes the work that is queued.</remarks>
public sealed class LogIo : IDisposable
{
    private const string MaintenanceName = "log-maintenance";
    private const string KeysName = "log-keys";

    /// <summary>Starts the threads.</summary>
    /// <param name="appendThreads">The threads that write and flush partitions; 1 or more.</param>
    /// <param name="readThreads">The maximum number of concurrent reads; 1 or more.</param>
    public LogIo(int appendThreads, int readThreads)
        : this(appendThreads, readThreads, TimeProvider.System, StartPool) { }

    internal LogIo(int appendThreads, int readThreads, TimeProvider time, Func<string, int, IoThreads> start)
    {
        Appends = start("log-append", appendThreads);
        Rounds = new WriteRounds(Appends, time);
        Flushes = start("log-flush", appendThreads);
        Reads = start("log-read", readThreads);
        Maintenance = start(MaintenanceName, 1);
        Keys = start(KeysName, 1);
        Scheduler = new DiskScheduler(time) { Loaders = Reads };
        Appends.Started = Flushes.Started = Reads.Started = Scheduler.NoteStarted;
    }

    internal DiskScheduler Scheduler { get; }

    internal IoThreads Appends { get; }

    internal WriteRounds Rounds { get; }

    internal IoThreads Flushes { get; }

    internal IoThreads Reads { get; }

    internal IoThreads Maintenance { get; }

    /// <summary>Builds and merges key indexes, which must not wait for a compaction.</summary>
    internal IoThreads Keys { get; }

    internal static IoThreads StartPool(string name, int threadCount) =>
        new IoThreadPool(name, threadCount) { IsBulk = name is MaintenanceName or KeysName };

    /// <inheritdoc/>
    public void Dispose()
    {
        Reads.Dispose();
        Maintenance.Dispose();
        Keys.Dispose();
        Flushes.Dispose();
        Appends.Dispose();
    }
}
