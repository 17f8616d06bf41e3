using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using StreamCoord.Grains.Backups;
using StreamCoord.Log.Storage;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Silo.Backups;

/// <summary>A directory, which the first write creates.</summary>
internal sealed class DirectoryStore(string directory) : IBackupStore
{
    private const int ChunkBytes = 1024 * 1024;
    private const int CreationsMax = 10;

    // EROFS, as .NET reports it in HResult on Unix.
    private const int ReadOnlyFileSystem = 30;

    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(2);

    private readonly PhysicalDisk _disk = new();

    // The folders in which this process has deleted the empty ones that a crash has left.
    private readonly ConcurrentDictionary<string, bool> _tidied = [];

    /// <summary>Flushes a new archive. Tests replace it with a disk that fails or loses data.</summary>
    public Action<FileStream> Flush { get; init; } = PrivateFile.Flush;

    /// <inheritdoc/>
    public async Task<IReadOnlyList<StoredBackup>> ListAsync(CancellationToken stop) =>
        await RunAsync(
            () =>
                SystemFiles
                    .ListOthers(directory)
                    .OfType<FileInfo>()
                    .Where(file => file.Extension == ".tar")
                    .Select(file => StoredBackup.TryParse(file.Name, file.Length))
                    .OfType<StoredBackup>()
                    .ToList(),
            stop
        );

    /// <inheritdoc/>
    public Task WriteAsync(string name, Stream content, long expectedBytes, CancellationToken stop) =>
        ExplainAsync(RunAsync(() => Write(name, content), stop));

    /// <inheritdoc/>
    public Task AbortAsync(string name, CancellationToken stop) =>
        RunAsync(
            () =>
            {
                // On a read-only file system, even deleting a missing file fails, which would hide the cause that Write reports.
                if (DiskPaths.Exists(PartialPath(name)))
                {
                    _disk.Delete(PartialPath(name));
                }
            },
            stop
        );

    /// <inheritdoc/>
    public async Task ReadAsync(string name, Stream output, Action<long, long> progress, CancellationToken stop)
    {
        await using FileStream file = await RunAsync(() => PlainFiles.OpenRead(Path.Combine(directory, name)), stop);
        // A named pipe has no size.
        long sizeBytes = await RunAsync(() => file.CanSeek ? file.Length : 0, stop);
        byte[] buffer = new byte[ChunkBytes];
        long copiedBytes = 0;
        while (await RunAsync(() => file.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false), stop) is > 0 and var count)
        {
            await output.WriteAsync(buffer.AsMemory(0, count), stop);
            progress(copiedBytes += count, sizeBytes);
        }
    }

    /// <inheritdoc/>
    public Task DeleteAsync(string key, CancellationToken stop) =>
        CallAsync(
            () =>
            {
                // The write of the newest archive may have ended between its rename and this flush.
                _disk.FlushDirectory(directory);
                string path = Path.Combine(directory, key);
                if (DiskPaths.Exists(Path.GetDirectoryName(path)!))
                {
                    _disk.Delete($"{path}.partial");
                    _disk.Delete(path);
                    DeleteEmptyFolders(key);
                }
            },
            stop
        );

    /// <inheritdoc/>
    public Task PutAsync(string key, ArraySegment<byte> content, CancellationToken stop) =>
        CallAsync(
            () =>
            {
                string path = Path.Combine(directory, key);
                // If the mount has gone, the records must not land on the disk beneath it.
                if (key.Split('/') is [var top, _, _, ..] && !DiskPaths.Exists(Path.Combine(directory, top)))
                {
                    throw new IOException($"'{Path.Combine(directory, top)}' no longer exists. Check the mount.");
                }
                // Deleting the key removes what a crash leaves.
                string partial = $"{path}.partial";
                try
                {
                    using (FileStream file = CreateWithFolder(partial))
                    {
                        file.Write(content);
                        Flush(file);
                    }
                    _disk.Rename(partial, path);
                }
                finally
                {
                    _disk.Delete(partial);
                }
                _disk.FlushDirectory(Path.GetDirectoryName(path)!);
            },
            stop
        );

    /// <inheritdoc/>
    public Task GetAsync(string key, long position, Memory<byte> target, CancellationToken stop) =>
        CallAsync(
            () =>
            {
                string path = Path.Combine(directory, key);
                using FileStream file = DiskPaths.Exists(path)
                    ? PlainFiles.OpenRead(path)
                    : throw new FileNotFoundException($"There is no file '{path}'.");
                file.Position = position + target.Length <= file.Length ? position : throw TierException.TooShort(key);
                file.ReadExactly(target.Span);
            },
            stop
        );

    /// <inheritdoc/>
    public async IAsyncEnumerable<(string Key, long SizeBytes)> ListFolderAsync(
        string folder,
        [EnumeratorCancellation] CancellationToken stop
    )
    {
        FileSystemInfo[] entries = [];
        await CallAsync(() => entries = [.. SystemFiles.ListOthers(Path.Combine(directory, folder))], stop);
        IEnumerable<(string, long)> files = entries.OfType<FileInfo>().Select(file => (folder + file.Name, file.Length));
        IEnumerable<DirectoryInfo> folders = entries.OfType<DirectoryInfo>();
        await foreach (
            (string, long) file in files
                .ToAsyncEnumerable()
                .Concat(folders.ToAsyncEnumerable().SelectMany(each => ListFolderAsync($"{folder}{each.Name}/", stop)))
        )
        {
            yield return file;
        }
    }

    private Task CallAsync(Action work, CancellationToken stop) =>
        ExplainAsync(RunAsync(work, stop).WaitAsync(StallTimeout, TimeProvider.System, stop));

    private async Task ExplainAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception failure)
            when (failure
                    is TimeoutException
                        or UnauthorizedAccessException
                        or IOException { HResult: ReadOnlyFileSystem }
                        or IOException { InnerException: UnauthorizedAccessException }
            )
        {
            throw new IOException(
                $"The directory '{directory}' is not usable. Check its owner and its mount. Under systemd, add it to ReadWritePaths in "
                    + $"the unit. Cause: {failure.Message}",
                failure.InnerException as UnauthorizedAccessException ?? failure
            );
        }
    }

    // A stalled network mount must block neither the pool nor the logs' threads.
    private static Task<T> RunAsync<T>(Func<T> work, CancellationToken stop) =>
        Task.Factory.StartNew(work, stop, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(stop);

    private static Task RunAsync(Action work, CancellationToken stop) =>
        Task.Factory.StartNew(work, stop, TaskCreationOptions.LongRunning, TaskScheduler.Default).WaitAsync(stop);

    // Any silo may delete the folder while it is empty. If another has created it again at once, .NET calls the file missing.
    private FileStream CreateWithFolder(string path)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                if (!DiskPaths.Exists(Path.GetDirectoryName(path)!))
                {
                    _disk.CreateRoot(Path.GetDirectoryName(path)!);
                }
                return PrivateFile.Create(path);
            }
            catch (IOException failure) when (failure is DirectoryNotFoundException or FileNotFoundException && attempt < CreationsMax) { }
        }
    }

    // A bucket's folder ends with its last object. Here it would stay, and every listing would open it.
    private void DeleteEmptyFolders(string key)
    {
        string folder = Path.GetDirectoryName(Path.Combine(directory, key))!;
        int depth = key.Count(each => each == '/');
        // Nearer to the top, the neighbors may be the operator's.
        if (depth > 0 && _disk.TryDeleteEmptyDirectory(folder) && depth > 2 && _tidied.TryAdd(Path.GetDirectoryName(folder)!, true))
        {
            _disk.DeleteEmptyDirectoriesIn(Path.GetDirectoryName(folder)!);
        }
    }

    private void Write(string name, Stream content)
    {
        _disk.CreateRoot(directory);
        using (FileStream file = PrivateFile.Create(PartialPath(name)))
        {
            content.CopyTo(file);
            Flush(file);
        }
        _disk.Retry(() => File.Move(PartialPath(name), Path.Combine(directory, name)));
        _disk.FlushDirectory(directory);
    }

    private string PartialPath(string name) => Path.Combine(directory, $".{name}.partial");
}
