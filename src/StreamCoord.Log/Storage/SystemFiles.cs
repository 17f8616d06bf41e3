namespace StreamCoord.Log.Storage;

/// <summary>Recognizes what file systems and file managers put into a directory on their own, and what deletions leave.</summary>
public static class SystemFiles
{
    private static readonly HashSet<string> Names = new(StringComparer.OrdinalIgnoreCase)
    {
        "lost+found",
        ".snapshot",
        ".zfs",
        ".DS_Store",
        ".DocumentRevisions-V100",
        ".fseventsd",
        ".Spotlight-V100",
        ".TemporaryItems",
        ".Trashes",
        "$RECYCLE.BIN",
        "desktop.ini",
        "System Volume Information",
        "Thumbs.db",
    };

    /// <summary>True for such a name. On other systems' volumes, macOS keeps the attributes of a file <c>x</c> in <c>._x</c>.</summary>
    public static bool Contains(string name) =>
        Names.Contains(name) || name.StartsWith("._", StringComparison.Ordinal) || UnlinkedFiles.Contains(name);

    /// <summary>Finishes the deletions that a crash has interrupted, in a directory that nothing lists.</summary>
    public static void FinishDeletions(string directory) => _ = ListOthers(directory).Count();

    /// <summary>Returns the other entries of a directory, and finishes the deletions that a crash has interrupted.</summary>
    public static IEnumerable<FileSystemInfo> ListOthers(string directory)
    {
        foreach (FileSystemInfo entry in DiskPaths.List(directory))
        {
            if (UnlinkedFiles.Contains(entry.Name))
            {
                UnlinkedFiles.TryDelete(entry.FullName);
            }
            else if (!Contains(entry.Name))
            {
                yield return entry;
            }
        }
    }
}
