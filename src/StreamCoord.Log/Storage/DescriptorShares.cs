namespace StreamCoord.Log.Storage;

/// <summary>Divides a process's file descriptors between logs and clients. Each has a share of its own. Thread-safe.</summary>
/// <param name="limit">The process's limit of open files.</param>
public sealed class DescriptorShares(long limit)
{
    /// <summary>For the runtime's libraries, the quorum, other silos, and the logs that open while others are being closed.</summary>
    private const int ReserveMin = 600;

    /// <summary>Logs lend none of so many, because they would be closed and opened all the time.</summary>
    private const int KeptForLogsMin = 1_000;

    private readonly long _shared = Math.Max(limit - Math.Max(ReserveMin, limit / 50), limit / 4);

    // Both updated atomically.
    private long _files;
    private long _connections;

    /// <summary>The descriptors of this process.</summary>
    public static DescriptorShares Process { get; } = new(OperatingSystem.IsWindows() ? int.MaxValue : Posix.ReadFileLimit());

    /// <summary>True if idle logs must be closed. They leave the last fifth of the connections, which is for small clients.</summary>
    public bool HasTooManyFiles => Volatile.Read(ref _files) > WithinLogShare(_shared - (Volatile.Read(ref _connections) * 5 / 4));

    /// <summary>The connections that clients can always have.</summary>
    public long ForClients => _shared - ForLogs;

    /// <summary>The most connections at present. Clients borrow what the logs do not use.</summary>
    public long ConnectionsMax => _shared - WithinLogShare(Volatile.Read(ref _files));

    private long ForLogs => _shared / 5 * 3;

    /// <summary>Counts connections that were opened, or closed if the count is negative.</summary>
    public void AddConnections(long count) => Interlocked.Add(ref _connections, count);

    internal void AddFiles(long count) => Interlocked.Add(ref _files, count);

    private long WithinLogShare(long files) => Math.Min(ForLogs, Math.Max(files, Math.Max(_shared / 4, KeptForLogsMin)));
}
