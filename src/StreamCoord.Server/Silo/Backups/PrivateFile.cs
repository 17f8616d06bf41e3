using StreamCoord.Log.Storage;

namespace StreamCoord.Silo.Backups;

/// <summary>Creates files that only their owner can read, because a backup contains all records and password hashes.</summary>
internal static class PrivateFile
{
    /// <summary>Creates a file, which must not exist.</summary>
    public static FileStream Create(string path) => OperatingSystem.IsWindows() ? WindowsFiles.CreatePrivateFile(path) : CreateData(path);

    /// <summary>Creates a file of a data directory. On Windows, it inherits the permissions, which may name a service's account.</summary>
    public static FileStream CreateData(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }
        return new FileStream(path, options);
    }

    /// <summary>Creates a directory and its parents inside a data directory, with the permissions of a file there.</summary>
    public static void CreateDataDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else if (!DiskPaths.Exists(path))
        {
            // .NET gives the mode only to the last directory of a path.
            CreateDataDirectory(Path.GetDirectoryName(path)!);
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    /// <summary>Opens an existing file at its end.</summary>
    public static FileStream Append(string path) => new PhysicalDisk().Retry(() => new FileStream(path, FileMode.Append));

    /// <summary>Makes a file's content durable, and makes the next read come from the disk.</summary>
    public static void Flush(FileStream file)
    {
        var disk = new PhysicalDisk();
        try
        {
            disk.Flush(file);
        }
        catch (IOException failure)
        {
            throw new IOException(
                $"'{file.Name}' could not be written to the disk: {failure.Message}. Free up space or check the disk.",
                failure.HResult
            );
        }
        disk.Evict(file);
    }
}
