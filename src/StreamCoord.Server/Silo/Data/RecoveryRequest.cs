using System.Text;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log.Storage;

namespace StreamCoord.Silo.Data;

/// <summary>The file that makes a silo replace its cluster's quorum at the next start. It lists the nodes whose data is lost.</summary>
internal static class RecoveryRequest
{
    private const string FileName = "recovery-request";

    /// <exception cref="StartRefusedException">The silo is running, or the directory does not hold a surviving node's data.</exception>
    public static void Write(string directory, IReadOnlyList<NodeId> without)
    {
        if (!KnownLeadership.Exists(directory))
        {
            throw new StartRefusedException($"'{directory}' does not hold a cluster's data. Name the data directory of a surviving silo.");
        }
        using DirectoryLock held = DirectoryLock.Take(directory, TimeProvider.System);
        AtomicFile.Write(Path.Combine(directory, FileName), Encoding.ASCII.GetBytes(NodeList.Format(without)));
    }

    public static IReadOnlyList<NodeId>? Find(string directory) =>
        Path.Combine(directory, FileName) is var path && DiskPaths.Exists(path) ? NodeList.Parse(PlainFiles.ReadText(path).Trim()) : null;

    /// <summary>Returns when the request was made, in milliseconds since 1970.</summary>
    public static long ReadTimeMs(string directory) =>
        new DateTimeOffset(File.GetLastWriteTimeUtc(Path.Combine(directory, FileName))).ToUnixTimeMilliseconds();

    public static void Delete(string directory)
    {
        var disk = new PhysicalDisk();
        disk.Delete(Path.Combine(directory, FileName));
        disk.FlushDirectory(directory);
    }
}
