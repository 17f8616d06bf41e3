using System.Globalization;
using StreamCoord.Log.Storage;

namespace StreamCoord.Silo.Data;

/// <summary>
/// Gives one process exclusive use of a data directory by locking the file <c>lock</c>. The operating system releases the lock when the
/// process exits or crashes. The file <c>lock-holder</c> identifies the process.
/// </summary>
internal sealed class DirectoryLock : IDisposable
{
    public const string FileName = "lock";
    public const string HolderFileName = "lock-holder";

    private readonly FileStream _file;

    private DirectoryLock(FileStream file) => _file = file;

    /// <summary>Takes the lock.</summary>
    /// <param name="directory">The data directory.</param>
    /// <param name="time">The clock.</param>
    /// <param name="makeRoom">Runs under the lock, before anything is written.</param>
    /// <exception cref="StartRefusedException">Another process holds the lock.</exception>
    public static DirectoryLock Take(string directory, TimeProvider time, Action? makeRoom = null)
    {
        string holder = Path.Combine(directory, HolderFileName);
        var disk = new PhysicalDisk();
        FileStream file;
        try
        {
            file = disk.Retry(() =>
                File.Open(Path.Combine(directory, FileName), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None)
            );
        }
        catch (IOException failure) when (IsHeldByAnother(failure))
        {
            throw InUse(directory);
        }
        makeRoom?.Invoke();
        string who = string.Create(
            CultureInfo.InvariantCulture,
            $"process {Environment.ProcessId}, started {time.GetUtcNow():yyyy-MM-ddTHH:mm:ssZ}\n"
        );
        disk.Retry(() => File.WriteAllText(holder, who));
        return new DirectoryLock(file);
    }

    /// <summary>Refuses a directory that a silo runs in. Changes nothing.</summary>
    /// <exception cref="StartRefusedException">Another process holds the lock.</exception>
    public static void RequireFree(string directory)
    {
        try
        {
            new PhysicalDisk()
                .Retry(() => File.Open(Path.Combine(directory, FileName), FileMode.Open, FileAccess.Read, FileShare.None))
                .Dispose();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            // Taking the lock reports any other cause.
            if (failure is IOException refusal && IsHeldByAnother(refusal))
            {
                throw InUse(directory);
            }
        }
    }

    private static StartRefusedException InUse(string directory)
    {
        string holder = Path.Combine(directory, HolderFileName);
        string who = DiskPaths.Exists(holder) ? PlainFiles.ReadText(holder).Trim() : "another process";
        return new StartRefusedException(
            $"The data directory '{directory}' is in use by {who}. "
                + "Stop that process, or set StreamCoord:DataDirectory to another directory."
        );
    }

    // EAGAIN of Linux and of macOS, and Windows' sharing and lock violations. Anything else, such as a read-only file system, has another
    // cause.
    public static bool IsHeldByAnother(IOException failure) => (failure.HResult & 0xFFFF) is 11 or 35 or 32 or 33;

    public void Dispose() => _file.Dispose();
}
