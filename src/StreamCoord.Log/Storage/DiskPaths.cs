namespace StreamCoord.Log.Storage;

/// <summary>
/// Finds out what a file system has. Only "not found" means absent: any other outcome is an <see cref="IOException"/> (ADR 0079). Blocking
/// and stateless.
/// </summary>
public static class DiskPaths
{
    // What FileSystemInfo.Attributes returns for ENOENT and ENOTDIR. Unlike Exists, it throws for all other errors.
    private const FileAttributes NotFound = (FileAttributes)(-1);

    /// <summary>True if a file, a directory or a link has this name.</summary>
    public static bool Exists(string path) => Find(path) is not null;

    /// <summary>True for a directory, and for a link that leads to one.</summary>
    public static bool IsDirectory(string path) => Find(path)?.HasFlag(FileAttributes.Directory) == true;

    /// <summary>True if a directory exists and is not empty.</summary>
    public static bool HasEntries(string directory) => Read(directory, entries => entries.Any());

    /// <summary>Returns a directory's entries, or none if it does not exist. A link that leads to no directory is a file.</summary>
    public static FileSystemInfo[] List(string directory) =>
        Read<FileSystemInfo[]>(directory, entries => [.. entries.Where(entry => entry.Attributes != NotFound)]);

    private static T Read<T>(string directory, Func<IEnumerable<FileSystemInfo>, T> read)
    {
        FileAttributes? found = Find(directory);
        try
        {
            return read(found is null ? [] : new DirectoryInfo(directory).EnumerateFileSystemInfos());
        }
        catch (DirectoryNotFoundException)
        {
            // It may have been deleted meanwhile.
            return found!.Value.HasFlag(FileAttributes.Directory) ? read([]) : throw NoDirectory(directory);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Explain(failure);
        }
    }

    private static FileAttributes? Find(string path)
    {
        if (path is "")
        {
            return null;
        }
        try
        {
            if (new FileInfo(path).Attributes is not NotFound and var found)
            {
                return found;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw Explain(failure);
        }
        // A link to a disk that is not mounted also gives "not found" for everything below it.
        string? parent = Path.GetDirectoryName(Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)));
        return parent is not null && Find(parent)?.HasFlag(FileAttributes.Directory) == false ? throw NoDirectory(parent) : null;
    }

    private static IOException NoDirectory(string path) =>
        new($"'{path}' is neither a directory nor a link to one. Check the path and its mount.");

    private static IOException Explain(Exception failure) =>
        new($"{failure.Message.TrimEnd('.')}. Check the owner, the permissions and the disk of that path.", failure)
        {
            HResult = failure.HResult,
        };
}
