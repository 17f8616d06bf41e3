using StreamCoord.Cluster.Tests.Running;
using StreamCoord.Log.Space;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests.Faults;

/// <summary>A copy of a node's data directory at one instant, as a volume snapshot has it. Disposing it deletes the copy.</summary>
internal sealed class DiskSnapshot : IDisposable
{
    private readonly TemporaryDirectory _copy = new();

    private DiskSnapshot(ClusterNode node) => Node = node;

    public ClusterNode Node { get; }

    /// <summary>The partitions' directories, relative to the data directory.</summary>
    public string[] Partitions => Relative(Directory.GetDirectories(_copy.Combine("logs")).SelectMany(Directory.GetDirectories));

    /// <summary>The files that the silo changes after creating them, relative to the data directory.</summary>
    public string[] Files =>
        [
            // An older format version next to a newer write-ahead log is refused, with the remedy.
            .. Relative(Directory.GetFiles(_copy.Path, "*", SearchOption.AllDirectories))
                .Except(["format-version", "identity.json", "lock"]),
        ];

    /// <summary>Copies the directory of a running or stopped node.</summary>
    public static DiskSnapshot Take(ClusterNode node)
    {
        var snapshot = new DiskSnapshot(node);
        bool isRunning = node.Serves;
        if (isRunning)
        {
            node.Pause();
        }
        Copy(node.DataDirectory, snapshot._copy.Path);
        if (isRunning)
        {
            node.Resume();
        }
        return snapshot;
    }

    /// <summary>Copies a directory's content, without the placeholder files of the reserve.</summary>
    public static void Copy(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (FileSystemInfo entry in new DirectoryInfo(from).GetFileSystemInfos().Where(each => each.Name != DiskReserve.DirectoryName))
        {
            if (entry is DirectoryInfo)
            {
                Copy(entry.FullName, Path.Combine(to, entry.Name));
            }
            else if (entry.Name != "lock")
            {
                CopyFile(entry.FullName, Path.Combine(to, entry.Name));
            }
        }
    }

    /// <summary>Puts back the whole directory, or one file or directory in it. The node must be stopped.</summary>
    public void Restore(string part = "")
    {
        (string from, string to) = (Path.Combine(_copy.Path, part), Path.Combine(Node.DataDirectory, part));
        if (File.Exists(from))
        {
            File.Copy(from, to, overwrite: true);
            return;
        }
        foreach (FileSystemInfo entry in Directory.CreateDirectory(to).GetFileSystemInfos())
        {
            (entry is DirectoryInfo directory ? () => directory.Delete(recursive: true) : (Action)entry.Delete)();
        }
        Copy(from, to);
    }

    public void Dispose() => _copy.Dispose();

    private static void CopyFile(string from, string to)
    {
        try
        {
            File.Copy(from, to);
        }
        catch (FileNotFoundException)
        {
            // A temporary file was renamed before the pause took effect.
        }
    }

    private string[] Relative(IEnumerable<string> paths) =>
        [.. paths.Select(path => Path.GetRelativePath(_copy.Path, path)).Order(StringComparer.Ordinal)];
}
