using System.Globalization;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Space;

/// <summary>
/// Disk space that a silo holds in placeholder files, and releases when the disk is full. It has many files, so that a program that fills
/// the disk again takes only the one that was just released. Not thread-safe; its methods block.
/// </summary>
public sealed class DiskReserve(ILogDisk disk, string dataDirectory)
{
    /// <summary>The directory of the files, in the data directory.</summary>
    public const string DirectoryName = "reserve";

    /// <summary>The number of files in a complete reserve.</summary>
    internal const int Slices = 32;

    private readonly string _directory = Path.Combine(dataDirectory, DirectoryName);

    /// <summary>The files, which the first use lists.</summary>
    private List<string> Files => field ??= [.. disk.List(_directory).Select(file => file.Name).Order(StringComparer.Ordinal)];

    /// <summary>The number of files that are left.</summary>
    internal int Count => Files.Count;

    /// <summary>Releases as much as it takes for this much free space, or everything.</summary>
    public void MakeRoom(long freeBytes)
    {
        while (disk.MeasureVolume(dataDirectory).UsableBytes < freeBytes && TryRelease()) { }
    }

    /// <summary>Releases one file. Returns false if none is left.</summary>
    internal bool TryRelease()
    {
        if (Files is not [.., string last])
        {
            return false;
        }
        disk.Delete(Path.Combine(_directory, last));
        Files.RemoveAt(Files.Count - 1);
        return true;
    }

    /// <summary>Adds one file.</summary>
    internal void Add(long sizeBytes)
    {
        string name = Enumerable.Range(0, Slices + 1).Select(i => i.ToString("00", CultureInfo.InvariantCulture)).Except(Files).First();
        disk.CreateDirectory(_directory);
        try
        {
            disk.Allocate(Path.Combine(_directory, name), sizeBytes);
        }
        catch (IOException)
        {
            disk.Delete(Path.Combine(_directory, name));
            throw;
        }
        Files.Add(name);
    }
}
