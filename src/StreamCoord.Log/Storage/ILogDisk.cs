using StreamCoord.Partitions;

namespace StreamCoord.Log.Storage;

/// <summary>
/// The file system operations that a log needs. <see cref="PhysicalDisk"/> uses the OS; tests use a simulated disk that injects failures
/// and data loss.
/// </summary>
/// <remarks>
/// All calls block, so they are made on the threads of <see cref="LogIo"/> only. Safe for concurrent use on different
/// paths. Failures are <see cref="IOException"/>; a full disk is recognised by <see cref="DiskErrors.IsFull"/>.
/// </remarks>
public interface ILogDisk
{
    /// <summary>Opens or creates a file for reading and writing.</summary>
    ILogFile Open(string path);

    /// <summary>Opens a file for reading. Throws <see cref="FileNotFoundException"/> if it does not exist.</summary>
    ILogFile OpenRead(string path);

    /// <summary>True if the file exists. Throws if that cannot be found out.</summary>
    bool Exists(string path);

    /// <summary>Renames a file, replacing any existing target. Atomic with respect to crashes.</summary>
    void Rename(string path, string newPath);

    /// <summary>Deletes a file if it exists. Open handles remain readable.</summary>
    void Delete(string path);

    /// <summary>Creates a directory and its parents if they do not exist. Durable on return.</summary>
    void CreateDirectory(string path);

    /// <summary>Deletes a directory recursively if it exists.</summary>
    void DeleteDirectory(string path);

    /// <summary>Deletes a directory that has no entries, and returns whether it did. Not durable, and never throws.</summary>
    bool TryDeleteEmptyDirectory(string path) => false;

    /// <summary>Makes the names in a directory durable: files created, renamed and deleted before survive a power failure.</summary>
    void FlushDirectory(string path);

    /// <summary>Lists the files in a directory, in no particular order; empty if it does not exist.</summary>
    IReadOnlyList<DiskEntry> List(string path);

    /// <summary>Returns the size of the volume that contains an existing directory.</summary>
    VolumeSize MeasureVolume(string path);

    /// <summary>Creates or replaces a file that takes this much space. Its content does not matter, and it is not flushed.</summary>
    void Allocate(string path, long sizeBytes)
    {
        using ILogFile file = Open(path);
        file.Write(new byte[sizeBytes], 0);
    }

    /// <summary>True if so many files are open that the process is nearing its limit. Does not block.</summary>
    bool IsNearFileLimit => false;

    /// <summary>False if <see cref="Rename"/> may refuse a target that is open. After its <see cref="Delete"/>, the name is free.</summary>
    bool ReplacesOpenFiles => true;

    /// <summary>True if the silo should watch whether this disk fills up or stalls.</summary>
    bool IsWatched => false;
}

/// <summary>A file in a directory.</summary>
/// <param name="Name">Without the directory.</param>
/// <param name="SizeBytes">Its length.</param>
public readonly record struct DiskEntry(string Name, long SizeBytes);
