using StreamCoord.Log.Storage;

namespace StreamCoord.Silo.Data;

/// <summary>
/// Replaces small files atomically: readers see the old or the new content, even after a crash. Concurrent writes to one file are not
/// supported.
/// </summary>
internal static class AtomicFile
{
    /// <summary>Writes the file. Its content and name are durable on return.</summary>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        var disk = new PhysicalDisk();
        string temporary = path + ".tmp";
        using (ILogFile file = disk.Open(temporary))
        {
            file.SetLength(0);
            file.Write(content, 0);
            file.Flush();
        }
        disk.Rename(temporary, path);
        disk.FlushDirectory(Path.GetDirectoryName(path)!);
    }
}
