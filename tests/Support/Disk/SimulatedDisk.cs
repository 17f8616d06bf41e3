using StreamCoord.Log.Storage;

namespace StreamCoord.TestSupport.Disk;

/// <summary>
/// An in-memory file system with fault injection: it can fill up, fail a flush, and lose any unflushed data in a crash. A file's
/// contents are durable after its flush, and a new file's name after its directory's. Renames, deletions and directories are durable
/// immediately, except in <see cref="CopyFlushed"/>. Thread-safe.
/// </summary>
public sealed class SimulatedDisk : ILogDisk
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, SimulatedFile> _files = [];
    private readonly HashSet<string> _directories = [];

    // The files created since their directory was last flushed.
    private readonly HashSet<string> _unflushedNames = [];

    // The files of each directory at its last flush. Only kept for a FaultSweep.
    private readonly Dictionary<string, KeyValuePair<string, SimulatedFile>[]> _flushedNames = [];

    /// <summary>The limit on the total size of all files. A write that exceeds it is truncated and fails.</summary>
    public long CapacityBytes { get; set; } = long.MaxValue;

    /// <summary>
    /// The number of upcoming file flushes that fail. As on Linux, a later flush does not persist the data of a failed one.
    /// </summary>
    public int FlushFailures { get; set; }

    /// <summary>Called before every file flush. It blocks that flush, but not other users of the disk.</summary>
    public Action? OnFlush { get; set; }

    /// <summary>Like <see cref="OnFlush"/>, before a file is opened for writing. Receives its path.</summary>
    public Action<string>? OnOpen { get; set; }

    /// <summary>Called before a path is looked up or listed.</summary>
    public Action? OnLookup { get; set; }

    /// <summary>Like <see cref="OnFlush"/>, before every read. Receives the file's path.</summary>
    public Action<string>? OnRead { get; set; }

    /// <summary>
    /// The number of changes (writes, flushes, creations, renames, deletions) until a simulated kill. All later changes fail.
    /// </summary>
    public long ChangesLeft { get; set; } = long.MaxValue;

    /// <summary>The number of file flushes requested.</summary>
    public int FlushCount { get; private set; }

    /// <summary>The total size of all files.</summary>
    public long UsedBytes
    {
        get
        {
            lock (_gate)
            {
                return _files.Values.Sum(file => file.LengthBytes);
            }
        }
    }

    /// <summary>How many files are held open.</summary>
    public int OpenFiles { get; private set; }

    /// <summary>The number of open files above which <see cref="IsNearFileLimit"/> is true.</summary>
    public int OpenFilesMax { get; set; } = int.MaxValue;

    /// <inheritdoc/>
    public bool IsNearFileLimit => OpenFiles > OpenFilesMax;

    /// <summary>False refuses each rename over a segment, as a volume without POSIX renames does while the segment has a reader.</summary>
    public bool ReplacesOpenFiles { get; set; } = true;

    /// <summary>Whether the files are in the page cache.</summary>
    public bool IsCached { get; set; } = true;

    /// <summary>The number of opens, directory listings, reads, writes and flushes so far.</summary>
    public int CallCount { get; private set; }

    /// <summary>The bytes copied by reads so far.</summary>
    public long ReadBytes { get; private set; }

    /// <summary>Receives each call and its path beforehand, under the disk's lock. Returns true to make it fail.</summary>
    internal Func<string, string, bool>? Fails { get; init; }

    /// <summary>Whether such a call fails with EACCES, as <see cref="PhysicalDisk"/> reports it, and not with EIO.</summary>
    internal bool Denies { get; init; }

    /// <summary>
    /// Returns the disk after a crash: all flushed data, plus the unflushed files and bytes that <paramref name="random"/> selects.
    /// </summary>
    public SimulatedDisk Crash(Random random)
    {
        lock (_gate)
        {
            var next = new SimulatedDisk();
            next._directories.UnionWith(_directories);
            foreach ((string path, SimulatedFile file) in _files.OrderBy(pair => pair.Key, StringComparer.Ordinal))
            {
                if (!_unflushedNames.Contains(path) || random.Next(2) == 0)
                {
                    next._files[path] = new SimulatedFile(file.ContentAfterCrash(random));
                }
            }
            return next;
        }
    }

    /// <summary>Returns the disk after a kill, which loses nothing.</summary>
    public SimulatedDisk Copy() => CopyOf(_files, file => file.Content());

    /// <summary>Returns the disk after a power failure that loses all that it may, also renames and deletions.</summary>
    internal SimulatedDisk CopyFlushed() => CopyOf(_flushedNames.Values.SelectMany(files => files), file => file.DurableContent());

    /// <summary>Returns a file's contents, to inspect or corrupt.</summary>
    public byte[] Read(string path)
    {
        path = KeyOf(path);
        lock (_gate)
        {
            return _files[path].Content();
        }
    }

    /// <summary>Durably replaces a file's contents.</summary>
    public void Overwrite(string path, byte[] content)
    {
        path = KeyOf(path);
        lock (_gate)
        {
            _files[path] = new SimulatedFile(content);
            _unflushedNames.Remove(path);
        }
    }

    /// <summary>Durably changes one bit of a file, also for its open handles.</summary>
    public void FlipBit(string path, int position, int bit)
    {
        path = KeyOf(path);
        lock (_gate)
        {
            _files[path].FlipBit(position, bit);
        }
    }

    /// <summary>The paths of all files with the given suffix.</summary>
    public IReadOnlyList<string> Find(string suffix)
    {
        lock (_gate)
        {
            return [.. _files.Keys.Where(path => path.EndsWith(suffix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
        }
    }

    public ILogFile Open(string path)
    {
        path = KeyOf(path);
        OnOpen?.Invoke(path);
        lock (_gate)
        {
            if (!_directories.Contains(ParentOf(path)))
            {
                throw new DirectoryNotFoundException($"No directory for '{path}'.");
            }
            Call("open", path);
            if (!_files.TryGetValue(path, out SimulatedFile? file))
            {
                SpendChange();
                file = new SimulatedFile([]);
                _files.Add(path, file);
                _unflushedNames.Add(path);
            }
            return OpenExisting(file, path);
        }
    }

    public ILogFile OpenRead(string path)
    {
        path = KeyOf(path);
        lock (_gate)
        {
            Call("open", path);
            return _files.TryGetValue(path, out SimulatedFile? file) ? OpenExisting(file, path) : throw new FileNotFoundException(path);
        }
    }

    public bool Exists(string path)
    {
        OnLookup?.Invoke();
        path = KeyOf(path);
        lock (_gate)
        {
            Call("find", path);
            return _files.ContainsKey(path);
        }
    }

    public void Rename(string path, string newPath)
    {
        (path, newPath) = (KeyOf(path), KeyOf(newPath));
        lock (_gate)
        {
            SpendChange();
            Call("rename", path);
            Invariant.Holds(ReplacesOpenFiles || !newPath.EndsWith(".log", StringComparison.Ordinal) || !_files.ContainsKey(newPath));
            _files[newPath] = _files.Remove(path, out SimulatedFile? file) ? file : throw new FileNotFoundException(path);
            _unflushedNames.Remove(newPath);
        }
    }

    public void Delete(string path)
    {
        path = KeyOf(path);
        lock (_gate)
        {
            SpendChange();
            Call("delete", path);
            _files.Remove(path);
        }
    }

    public void CreateDirectory(string path)
    {
        path = KeyOf(path);
        lock (_gate)
        {
            Call("create", path);
            for (string? at = path; !string.IsNullOrEmpty(at); at = ParentOf(at))
            {
                _directories.Add(at);
            }
        }
    }

    public void DeleteDirectory(string path)
    {
        path = KeyOf(path);
        lock (_gate)
        {
            Call("delete", path);
            foreach (string file in _files.Keys.Where(file => file.StartsWith(path + '/', StringComparison.Ordinal)).ToArray())
            {
                _files.Remove(file);
            }
            _directories.RemoveWhere(directory => directory == path || directory.StartsWith(path + '/', StringComparison.Ordinal));
        }
    }

    public void FlushDirectory(string path)
    {
        path = KeyOf(path);
        lock (_gate)
        {
            if (!_directories.Contains(path))
            {
                throw new DirectoryNotFoundException(path);
            }
            SpendChange();
            Call("flush", path);
            if (Fails is not null)
            {
                _flushedNames[path] = [.. _files.Where(pair => ParentOf(pair.Key) == path)];
            }
            _unflushedNames.RemoveWhere(file => ParentOf(file) == path);
        }
    }

    public Partitions.VolumeSize MeasureVolume(string path) => new(CapacityBytes, CapacityBytes - UsedBytes);

    public IReadOnlyList<DiskEntry> List(string path)
    {
        OnLookup?.Invoke();
        path = KeyOf(path);
        lock (_gate)
        {
            CallCount++;
            Call("list", path);
            return
            [
                .. _files
                    .Where(pair => ParentOf(pair.Key) == path)
                    .Select(pair => new DiskEntry(Path.GetFileName(pair.Key), pair.Value.LengthBytes)),
            ];
        }
    }

    // On Windows, .NET combines paths with backslashes.
    private static string KeyOf(string path) => path.Replace(Path.DirectorySeparatorChar, '/');

    private static string ParentOf(string path) => KeyOf(Path.GetDirectoryName(path) ?? "");

    private SimulatedDisk CopyOf(IEnumerable<KeyValuePair<string, SimulatedFile>> files, Func<SimulatedFile, byte[]> content)
    {
        lock (_gate)
        {
            var next = new SimulatedDisk();
            next._directories.UnionWith(_directories);
            foreach ((string path, SimulatedFile file) in files)
            {
                next._files[path] = new SimulatedFile(content(file));
            }
            return next;
        }
    }

    private void Call(string name, string path)
    {
        if (Fails?.Invoke(name, path) == true)
        {
            throw Denies ? new IOException("Permission denied", new UnauthorizedAccessException()) : new IOException("Input/output error");
        }
    }

    private void SpendChange()
    {
        if (ChangesLeft-- <= 0)
        {
            throw new IOException("The process is killed here.");
        }
    }

    private Handle OpenExisting(SimulatedFile file, string path)
    {
        OpenFiles++;
        CallCount++;
        return new Handle(this, file, path);
    }

    private sealed class Handle(SimulatedDisk disk, SimulatedFile file, string path) : ILogFile
    {
        private bool _disposed;

        public long LengthBytes
        {
            get
            {
                lock (disk._gate)
                {
                    return file.LengthBytes;
                }
            }
        }

        public void Evict(long endPosition)
        {
            lock (disk._gate)
            {
                file.Evict();
            }
        }

        public int Read(Span<byte> buffer, long position)
        {
            disk.OnRead?.Invoke(path);
            lock (disk._gate)
            {
                ObjectDisposedException.ThrowIf(_disposed, this);
                disk.CallCount++;
                disk.Call("read", path);
                disk.ReadBytes += buffer.Length;
                return file.Read(buffer, position);
            }
        }

        public bool TryReadCached(Span<byte> buffer, long position) => disk.IsCached && Read(buffer, position) == buffer.Length;

        public bool CanSend(long position, int sizeBytes) => disk.IsCached;

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            lock (disk._gate)
            {
                ObjectDisposedException.ThrowIf(_disposed, this);
                disk.SpendChange();
                disk.CallCount++;
                if (disk.Fails?.Invoke("write", path) == true)
                {
                    file.Write(bytes[..(bytes.Length / 2)], position);
                    throw new IOException("Input/output error");
                }
                long growth = Math.Max(0, position + bytes.Length - file.LengthBytes);
                long room =
                    disk.CapacityBytes == long.MaxValue
                        ? long.MaxValue
                        : disk.CapacityBytes - disk._files.Values.Sum(other => other.LengthBytes);
                if (growth > room)
                {
                    file.Write(bytes[..(int)Math.Max(0, bytes.Length - (growth - Math.Max(0, room)))], position);
                    throw DiskErrors.Full();
                }
                file.Write(bytes, position);
            }
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            foreach (ReadOnlyMemory<byte> buffer in buffers)
            {
                Write(buffer.Span, position);
                position += buffer.Length;
            }
        }

        public void SetLength(long lengthBytes)
        {
            lock (disk._gate)
            {
                disk.SpendChange();
                disk.Call("truncate", path);
                file.SetLength(lengthBytes);
            }
        }

        public void Flush()
        {
            disk.OnFlush?.Invoke();
            lock (disk._gate)
            {
                disk.SpendChange();
                disk.FlushCount++;
                disk.CallCount++;
                if (disk.Fails?.Invoke("flush", path) == true)
                {
                    disk.FlushFailures++;
                }
                if (disk.FlushFailures > 0)
                {
                    disk.FlushFailures--;
                    file.LoseUnflushed();
                    throw new IOException("Input/output error");
                }
                file.Flush();
            }
        }

        public void Dispose()
        {
            lock (disk._gate)
            {
                disk.OpenFiles -= _disposed ? 0 : 1;
                _disposed = true;
            }
        }
    }
}
