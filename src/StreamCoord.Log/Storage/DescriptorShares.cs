namespace StreamCoord.Log.Storage;

/// <summary>Divides the process's file descriptors, so that neither logs nor clients can take those of the other.</summary>
public static class DescriptorShares
{
    /// <summary>For the runtime's libraries, the quorum, other silos, and the logs that open while others are being closed.</summary>
    private const int ReserveMin = 600;

    private static readonly long Limit = OperatingSystem.IsWindows() ? int.MaxValue : Posix.ReadFileLimit();
    private static readonly long Shared = Math.Max(Limit - Math.Max(ReserveMin, Limit / 50), Limit / 4);

    /// <summary>Beyond this many open files, idle logs are closed.</summary>
    public static long ForLogs => Shared / 5 * 3;

    /// <summary>The most connections of clients.</summary>
    public static long ForClients => Shared - ForLogs;
}
