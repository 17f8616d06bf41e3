using System.Globalization;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.WriteAhead;

/// <summary>Creates, finds and deletes the files of a write-ahead log. Blocking and stateless.</summary>
/// <remarks>
/// The files count only while the directory's format version says so, which releases that cannot replay them refuse. Those therefore never
/// miss an entry, and never change a segment that a replay would later overwrite.
/// </remarks>
internal static class WalFiles
{
    private static IReadOnlyList<string> AllNames => LogLayout.WalFileNamesOf(LogLayout.FormatVersionWithWalPair);

    /// <summary>Creates two empty files; durable on return. After a failure, the caller must call <see cref="Delete"/>.</summary>
    public static List<WalFile> Create(ILogDisk disk, string directory, int lengthBytes)
    {
        // An earlier log is empty, but still counts if its deletion failed.
        Delete(disk, directory);
        List<WalFile> files = [];
        try
        {
            foreach (string path in AllNames.Select(name => Path.Combine(directory, name)))
            {
                files.Add(new WalFile(disk.Open(path), path, lengthBytes: 0));
                files[^1].GrowTo(lengthBytes);
                files[^1].Reset();
            }
            disk.FlushDirectory(directory);
            WriteFormatVersion(disk, directory, LogLayout.FormatVersionWithWalPair);
            return files;
        }
        catch
        {
            files.ForEach(file => file.Dispose());
            throw;
        }
    }

    /// <summary>Passes the files that an earlier process left to a reader, unless there are none.</summary>
    public static void ReadLeft(ILogDisk disk, string directory, Action<IReadOnlyList<WalFile>> read)
    {
        List<WalFile> files = [];
        try
        {
            foreach (string path in FindInUse(disk, directory).Select(name => Path.Combine(directory, name)))
            {
                ILogFile file = disk.OpenRead(path);
                files.Add(new WalFile(file, path, file.LengthBytes));
            }
            if (files.Count > 0)
            {
                read(files);
            }
        }
        finally
        {
            files.ForEach(file => file.Dispose());
        }
    }

    /// <summary>Durably restores the directory's format version, and deletes the files that exist.</summary>
    public static void Delete(ILogDisk disk, string directory)
    {
        string[] paths = [.. AllNames.Select(name => Path.Combine(directory, name)).Where(disk.Exists)];
        if (paths.Length == 0)
        {
            return;
        }
        if (FindInUse(disk, directory).Count > 0)
        {
            WriteFormatVersion(disk, directory, LogLayout.FormatVersion);
        }
        // An earlier attempt may have failed before its new version was durable.
        disk.FlushDirectory(directory);
        Array.ForEach(paths, disk.Delete);
    }

    private static void WriteFormatVersion(ILogDisk disk, string directory, int version) =>
        CheckedFile.Write(disk, Path.Combine(directory, LogLayout.FormatFileName), LogLayout.FormatFileOf(version));

    private static IReadOnlyList<string> FindInUse(ILogDisk disk, string directory) =>
        CheckedFile.ReadAll(disk, Path.Combine(directory, LogLayout.FormatFileName)) is { } text
        && int.TryParse(text, CultureInfo.InvariantCulture, out int version)
            ? LogLayout.WalFileNamesOf(version)
            : [];
}
