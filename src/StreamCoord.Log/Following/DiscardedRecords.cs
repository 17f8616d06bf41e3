using System.Globalization;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Following;

/// <summary>
/// The folder in which a silo saves records before it truncates them because an operator has accepted their loss. Only an operator deletes
/// them. Its methods block, and run on an I/O thread. Thread-safe.
/// </summary>
public sealed class DiscardedRecords
{
    private const int ReadBytesMax = 1024 * 1024;

    private readonly ILogDisk _disk;
    private readonly string _logs;

    // -1 until the folder is listed. Then 0 only while it is known to be empty.
    private volatile int _fileCount = -1;

    internal DiscardedRecords(ILogDisk disk, string dataDirectory) =>
        (_disk, _logs, Directory) = (disk, Path.Combine(dataDirectory, LogLayout.Root), Path.Combine(dataDirectory, "discarded"));

    /// <summary>The folder.</summary>
    public string Directory { get; }

    /// <summary>The number of files at the last check.</summary>
    public int FileCount => Math.Max(0, _fileCount);

    internal void Check()
    {
        if (_fileCount != 0)
        {
            _fileCount = _disk.List(Directory).Count(file => file.Name.EndsWith(SegmentFileName.LogSuffix, StringComparison.Ordinal));
        }
    }

    /// <summary>Copies the readable batches from an offset on, durably. Returns the file's path.</summary>
    internal string Save(string logDirectory, Offset from, LeaderEpoch epoch, Func<Offset, int, ReplicaRead> read)
    {
        string partition = Path.GetRelativePath(_logs, logDirectory).Replace(Path.DirectorySeparatorChar, '.');
        string path = Path.Combine(
            Directory,
            string.Create(CultureInfo.InvariantCulture, $"{from.Value:d20}.{partition}.{epoch.Value}.log")
        );
        // A crash may have interrupted the truncation, so a second copy could be shorter.
        if (!_disk.Exists(path))
        {
            _disk.CreateDirectory(Directory);
            _disk.Delete(path + ".tmp");
            using (ILogFile file = _disk.Open(path + ".tmp"))
            {
                Copy(file, from, read);
            }
            _disk.Rename(path + ".tmp", path);
        }
        _disk.FlushDirectory(Directory);
        _fileCount = -1;
        return path;
    }

    private static void Copy(ILogFile file, Offset from, Func<Offset, int, ReplicaRead> read)
    {
        for (long position = 0; ; )
        {
            ReplicaRead next = read(from, ReadBytesMax);
            using RecordData data = next.Data;
            Offset after = next.Damage?.To ?? (next.Batches is [.., var last] ? last.NextOffset : from);
            if (after <= from)
            {
                break;
            }
            file.Write(data.Bytes.Span, position);
            (from, position) = (after, position + data.Bytes.Length);
        }
        file.Flush();
    }
}
