using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.Win32.SafeHandles;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Storage;

/// <summary>The operating system's file system.</summary>
public sealed class PhysicalDisk : ILogDisk
{
    // The paths of the running calls of CreateDirectory. Guarded by its own monitor.
    private readonly List<string> _creating = [];

    // The parent of the last directory created, which is durable. Saves listing a topic's partitions for each new one.
    private volatile string? _lastParent;

    // Whether the first file was on overlayfs. It stands for all, because the call can be slow. A race only repeats it.
    private volatile StrongBox<bool>? _isOverlay;

    /// <summary>False selects the portable .NET calls, as on Windows and macOS. Tests set it to run them on Linux.</summary>
    internal bool UsesLinuxCalls { get; init; } = OperatingSystem.IsLinux();

    /// <summary>Called after each <see cref="FlushDirectory"/>, which tests cannot observe otherwise.</summary>
    internal Action<string>? DirectoryFlushed { get; init; }

    /// <summary>Waits for so many milliseconds while another program holds a file. Null where that does not fail a change.</summary>
#pragma warning disable RS0030 // Runs on a disk thread.
    internal Action<int>? Pause { get; init; } = OperatingSystem.IsWindows() ? Thread.Sleep : null;
#pragma warning restore RS0030

    /// <inheritdoc/>
    public bool IsWatched => true;

    /// <inheritdoc/>
    public bool ReplacesOpenFiles => !OperatingSystem.IsWindows();

    /// <inheritdoc/>
    public bool IsNearFileLimit => DescriptorShares.Process.HasTooManyFiles;

    /// <inheritdoc/>
    public ILogFile Open(string path) =>
        Track(Change(() => File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete)));

    /// <inheritdoc/>
    public ILogFile OpenRead(string path) =>
        Track(Change(() => File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete)));

    /// <inheritdoc/>
    public void Allocate(string path, long sizeBytes)
    {
        using SafeFileHandle file = Change(() => File.OpenHandle(path, FileMode.Create, FileAccess.Write, preallocationSize: sizeBytes));
        try
        {
            // Windows frees the space beyond the length when the file is closed.
            RandomAccess.SetLength(file, sizeBytes);
        }
        catch (ArgumentOutOfRangeException exception)
        {
            throw DiskErrors.BeyondFileSizeLimit(exception);
        }
    }

    /// <inheritdoc/>
    public bool Exists(string path) => DiskPaths.Exists(path);

    /// <inheritdoc/>
    public void Rename(string path, string newPath) =>
        Change(() =>
        {
            if (OperatingSystem.IsWindows())
            {
                WindowsFiles.Rename(path, newPath);
            }
            else
            {
                File.Move(path, newPath, overwrite: true);
            }
        });

    /// <inheritdoc/>
    public void Delete(string path)
    {
        try
        {
            Change(() =>
            {
                if (OperatingSystem.IsWindows())
                {
                    WindowsFiles.Delete(path);
                }
                else
                {
                    File.Delete(path);
                }
            });
        }
        catch (DirectoryNotFoundException)
        {
            // The file is already gone.
        }
    }

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        lock (_creating)
        {
            _creating.Add(path);
        }
        try
        {
            CreateWithParents(path);
        }
        finally
        {
            lock (_creating)
            {
                _creating.Remove(path);
            }
        }
    }

    /// <summary>
    /// Durably creates a data or backup directory that only this user can open, unless it exists. Unlike <see cref="CreateDirectory"/>, it
    /// flushes only the parents that it changes, because others may be unreadable or on a read-only file system.
    /// </summary>
    public void CreateRoot(string path)
    {
        var root = new DirectoryInfo(Path.TrimEndingDirectorySeparator(path));
        List<string> changed = [];
        for (DirectoryInfo missing = root; !DiskPaths.Exists(missing.FullName) && missing.Parent is { } parent; missing = parent)
        {
            changed.Add(parent.FullName);
        }
        if (OperatingSystem.IsWindows())
        {
            WindowsFiles.CreatePrivateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
        changed.ForEach(FlushDirectory);
    }

    /// <inheritdoc/>
    public void DeleteDirectory(string path)
    {
        _lastParent = null;
        if (DiskPaths.Exists(path))
        {
            Change(() => Directory.Delete(path, recursive: true));
        }
    }

    /// <inheritdoc/>
    public bool TryDeleteEmptyDirectory(string path)
    {
        lock (_creating)
        {
            try
            {
                // A running creation relies on its parent. A link is the operator's, and .NET would delete it whatever it leads to.
                if (
                    _creating.Exists(each => each.StartsWith(path, StringComparison.Ordinal))
                    || !DiskPaths.IsDirectory(path)
                    || DiskPaths.HasEntries(path)
                    || new DirectoryInfo(path).LinkTarget is not null
                )
                {
                    return false;
                }
                _lastParent = null;
                Directory.Delete(path);
                return true;
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                return false;
            }
        }
    }

    /// <summary>Like <see cref="TryDeleteEmptyDirectory"/>, for each directory in this one.</summary>
    public void DeleteEmptyDirectoriesIn(string path)
    {
        foreach (DirectoryInfo each in DiskPaths.List(path).OfType<DirectoryInfo>().Where(each => !SystemFiles.Contains(each.Name)))
        {
            TryDeleteEmptyDirectory(each.FullName);
        }
    }

    /// <inheritdoc/>
    public void FlushDirectory(string path)
    {
        // NTFS journals names in order, and the next flush of a file also flushes the journal.
        if (!OperatingSystem.IsWindows())
        {
            using SafeFileHandle handle = Posix.OpenDirectory(path);
            Posix.Flush(handle);
        }
        DirectoryFlushed?.Invoke(path);
    }

    /// <summary>Makes all that was written to a stream durable. On Unix, the flushes of .NET ignore the errors of fsync.</summary>
    /// <exception cref="IOException">The data may be lost.</exception>
    public void Flush(FileStream file)
    {
        file.Flush();
        Flush(file.SafeFileHandle);
    }

    /// <summary>Returns when a directory was created, or null if that is unknown.</summary>
    public DateTimeOffset? FindBirthTime(string path) =>
        // On Linux, the creation time of .NET is that of the last change.
        UsesLinuxCalls ? Posix.ReadBirthTime(path)
        : OperatingSystem.IsLinux() ? null
        : Directory.GetCreationTimeUtc(path);

    /// <summary>Makes the next read of a flushed file come from the disk instead of the page cache. Only on Linux.</summary>
    public void Evict(FileStream file)
    {
        if (UsesLinuxCalls && Environment.Is64BitProcess)
        {
            Posix.Evict(file.SafeFileHandle);
        }
    }

    /// <inheritdoc/>
    public VolumeSize MeasureVolume(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            // There, DriveInfo knows only drive letters: it refuses a network path, and misses a volume that is mounted in a folder.
            return Win32.MeasureVolume(path);
        }
        var drive = new DriveInfo(path);
        return new VolumeSize(drive.TotalSize, drive.AvailableFreeSpace);
    }

    /// <inheritdoc/>
    public IReadOnlyList<DiskEntry> List(string path) =>
        [
            .. SystemFiles
                .ListOthers(path)
                .OfType<FileInfo>()
                .Select(file => new DiskEntry(file.Name, OperatingSystem.IsWindows() ? WindowsFiles.LengthOf(file) : file.Length)),
        ];

    /// <summary>Runs a call on files. On Windows, repeats it for 2 s while another program, such as a virus scanner, holds one.</summary>
    public T Retry<T>(Func<T> call) => Pause is null ? call() : HeldFiles.Retry(call, Pause);

    /// <inheritdoc cref="Retry{T}"/>
    public void Retry(Action call) =>
        Retry(() =>
        {
            call();
            return true;
        });

    // Existence does not prove durability: another thread, or a killed process, may not have flushed the parent. An entry does, because
    // entries are added only after this method returns.
    private void CreateWithParents(string path)
    {
        if (!DiskPaths.HasEntries(path) && Path.GetDirectoryName(Path.GetFullPath(path)) is { } parent)
        {
            if (parent != _lastParent)
            {
                CreateWithParents(parent);
            }
            Change(() => Directory.CreateDirectory(path));
            FlushDirectory(parent);
            _lastParent = parent;
        }
    }

    private T Change<T>(Func<T> change)
    {
        try
        {
            return Retry(change);
        }
        catch (UnauthorizedAccessException exception)
        {
            throw DiskErrors.Denied(exception);
        }
    }

    private void Change(Action change) =>
        Change(() =>
        {
            change();
            return true;
        });

    private void Flush(SafeFileHandle file)
    {
        if (UsesLinuxCalls)
        {
            Posix.FlushData(file);
        }
        else if (OperatingSystem.IsWindows())
        {
            Win32.Flush(file);
        }
        else
        {
            Posix.Flush(file);
        }
    }

    private PhysicalFile Track(SafeFileHandle handle)
    {
        DescriptorShares.Process.AddFiles(1);
        _isOverlay ??= new(UsesLinuxCalls && Environment.Is64BitProcess && Posix.IsOnOverlay(handle));
        return new PhysicalFile(this, handle, _isOverlay.Value);
    }

    // Overlayfs keeps a file's pages in the file below it. Of the calls on pages, only those on a mapping reach that file.
    private sealed class PhysicalFile(PhysicalDisk disk, SafeFileHandle handle, bool isOverlaid) : ILogFile, IFilePages
    {
        private bool _writesDirectly = disk.UsesLinuxCalls && Environment.Is64BitProcess;

        public IFilePages? Pages => disk.UsesLinuxCalls && Environment.Is64BitProcess ? this : null;

        public long LengthBytes => RandomAccess.GetLength(handle);

        public long? ModifiedMs => new DateTimeOffset(File.GetLastWriteTimeUtc(handle)).ToUnixTimeMilliseconds();

        public int Read(Span<byte> buffer, long position)
        {
            int total = 0;
            while (total < buffer.Length)
            {
                int count = RandomAccess.Read(handle, buffer[total..], position + total);
                if (count == 0)
                {
                    break;
                }
                total += count;
            }
            return total;
        }

        public bool TryReadCached(Span<byte> buffer, long position) =>
            isOverlaid
                ? CountUncachedBytes(position, buffer.Length) == 0 && RandomAccess.Read(handle, buffer, position) == buffer.Length
                : disk.UsesLinuxCalls && Posix.ReadCached(handle, buffer, position) == buffer.Length;

        public void Evict(long endPosition)
        {
            if (disk.UsesLinuxCalls)
            {
                Posix.Evict(handle, endPosition);
            }
        }

        // With larger pages, a folio could exceed LargeFiles.StepBytes.
        public bool CanSend(long position, int sizeBytes) =>
            disk.UsesLinuxCalls
            && Environment.Is64BitProcess
            && Environment.SystemPageSize == 4096
            && CountUncachedBytes(position, sizeBytes) == 0;

        public long CountUncachedBytes(long position, int sizeBytes) =>
            Posix.CountUncachedBytes(handle, position, sizeBytes, needsMapping: isOverlaid);

        public void AllowReadAhead(bool isAllowed) => Posix.AllowReadAhead(handle, isAllowed);

        public void WriteOut(long position, int sizeBytes)
        {
            if (isOverlaid)
            {
                Posix.WriteOutMapped(handle, position, sizeBytes);
            }
            else
            {
                Posix.WriteOut(handle, position, sizeBytes);
            }
        }

        public int SendTo(SafeSocketHandle socket, long position, int sizeBytes) => Posix.Send(handle, socket, position, sizeBytes);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            try
            {
                RandomAccess.Write(handle, bytes, position);
            }
            catch (UnauthorizedAccessException exception)
            {
                throw DiskErrors.Denied(exception);
            }
            catch (ArgumentOutOfRangeException exception)
            {
                throw DiskErrors.BeyondFileSizeLimit(exception);
            }
        }

        // Not every file system has direct I/O. If the disk itself has failed, the ordinary write or its flush reports that.
        public void WriteUncached(ReadOnlySpan<byte> pages, long position)
        {
            _writesDirectly = _writesDirectly && Posix.TryWriteDirectly(handle, pages, position);
            if (!_writesDirectly)
            {
                Write(pages, position);
            }
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            try
            {
                RandomAccess.Write(handle, buffers, position);
            }
            catch (UnauthorizedAccessException exception)
            {
                throw DiskErrors.Denied(exception);
            }
            catch (ArgumentOutOfRangeException exception)
            {
                throw DiskErrors.BeyondFileSizeLimit(exception);
            }
        }

        public void SetLength(long lengthBytes) => disk.Change(() => RandomAccess.SetLength(handle, lengthBytes));

        public void Flush() => disk.Flush(handle);

        public void Dispose()
        {
            if (!handle.IsClosed)
            {
                DescriptorShares.Process.AddFiles(-1);
                handle.Dispose();
            }
        }
    }
}
