using System.Net.Sockets;
using StreamCoord.Log.Scheduling;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Log.WriteAhead;

/// <summary>
/// A disk whose segments flush small appends through the <see cref="WriteAheadLog"/>. It keeps every guarantee of <see cref="ILogDisk"/>,
/// provided that the files are next opened through this class too, so logs need not know about it.
/// </summary>
internal sealed class WriteAheadDisk(ILogDisk disk, string directory, WriteAheadLog wal, DiskScheduler scheduler) : ILogDisk
{
    /// <summary>For larger appends, writing the bytes twice costs more than the faster flush saves.</summary>
    public const int AppendBytesMax = 128 * 1024;

    /// <summary>A segment is flushed in the background after this many bytes, so that no later flush has much to write.</summary>
    private const int BackgroundFlushBytes = LargeFiles.StepBytes;

    /// <summary>Several segments are flushed sooner, because appends wait while a checkpoint flushes them all.</summary>
    private const int BackgroundFlushBytesMin = 256 * 1024;

    /// <summary>If a segment is not flushed after this many, its writer flushes it.</summary>
    private const int UnflushedBytesMax = 2 * BackgroundFlushBytes;

    public bool IsNearFileLimit => disk.IsNearFileLimit;

    public bool ReplacesOpenFiles => disk.ReplacesOpenFiles;

    private ILogDisk Recovered
    {
        get
        {
            wal.EnsureRecovered();
            return disk;
        }
    }

    public ILogFile Open(string path) =>
        IsSegment(path) ? new SegmentFile(Recovered.Open(path), NameOf(path), wal, scheduler) : Recovered.Open(path);

    public ILogFile OpenRead(string path) => Recovered.OpenRead(path);

    public bool Exists(string path) => Recovered.Exists(path);

    public void Rename(string path, string newPath)
    {
        Uncover(path);
        Uncover(newPath);
        Recovered.Rename(path, newPath);
    }

    public void Delete(string path)
    {
        Uncover(path);
        Recovered.Delete(path);
    }

    public void CreateDirectory(string path) => Recovered.CreateDirectory(path);

    public void DeleteDirectory(string path)
    {
        wal.Uncover(NameOf(path), isDirectory: true);
        Recovered.DeleteDirectory(path);
    }

    public bool TryDeleteEmptyDirectory(string path) => disk.TryDeleteEmptyDirectory(path);

    public void FlushDirectory(string path) => Recovered.FlushDirectory(path);

    public IReadOnlyList<DiskEntry> List(string path) => Recovered.List(path);

    public VolumeSize MeasureVolume(string path) => disk.MeasureVolume(path);

    /// <summary>True if renaming or deleting a segment would wait for a checkpoint.</summary>
    public bool IsCovered(Segment segment) => wal.Segments.Contains(NameOf(segment.LogPath), isDirectory: false);

    /// <summary>Runs that checkpoint ahead for a finished segment, so that no appends wait for it under the log's lock.</summary>
    public void PrepareRemoval(Segment segment) => wal.UncoverSlowly(NameOf(segment.LogPath));

    private static bool IsSegment(string path) => path.EndsWith(SegmentFileName.LogSuffix, StringComparison.Ordinal);

    // Entries store this name, and another platform may replay them.
    private string NameOf(string path) => Path.GetRelativePath(directory, path).Replace(Path.DirectorySeparatorChar, '/');

    private void Uncover(string path)
    {
        if (IsSegment(path))
        {
            wal.Uncover(NameOf(path));
        }
    }

    /// <summary>A file that is only appended to, unless it is truncated first. One flush at a time may run alongside a write.</summary>
    private sealed class SegmentFile(ILogFile file, string name, WriteAheadLog wal, DiskScheduler scheduler) : ILogFile
    {
        private const long Unknown = -1;

        // The end of the last write through this handle. Volatile, because a flush may read it during the next write.
        private long _end = Unknown;

        // The bytes below _flushedTo are in the file or its background flush. Those below _durableTo are durable in the file or the log.
        private long _flushedTo = Unknown;
        private long _durableTo = Unknown;

        // When the last Flush ended.
        private long _lastFlushed;

        // The entry that TryShareFlush added and the next Flush waits for. It starts at _durableTo.
        private WalCommit? _shared;

        // The bytes that were made durable.
        private RecentRate _rate;

        public bool SharesFlushes => wal.IsOpen && !scheduler.MustWriteOnce(_rate);

        public long LengthBytes => file.LengthBytes;

        public long? ModifiedMs => file.ModifiedMs;

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public bool TryReadCached(Span<byte> buffer, long position) => file.TryReadCached(buffer, position);

        public void Evict(long endPosition) => file.Evict(endPosition);

        public bool CanSend(long position, int sizeBytes) => file.CanSend(position, sizeBytes);

        public int SendTo(SafeSocketHandle socket, long position, int sizeBytes) => file.SendTo(socket, position, sizeBytes);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            Invariant.Holds(position >= _end);
            file.Write(bytes, position);
            Volatile.Write(ref _end, position + bytes.Length);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            Invariant.Holds(position >= _end);
            file.Write(buffers, position);
            for (int i = 0; i < buffers.Count; i++)
            {
                position += buffers[i].Length;
            }
            Volatile.Write(ref _end, position);
        }

        public void SetLength(long lengthBytes)
        {
            wal.Uncover(name);
            (_end, _flushedTo, _durableTo, _shared) = (Unknown, Unknown, Unknown, null);
            file.SetLength(lengthBytes);
        }

        public void Flush()
        {
            long end = Volatile.Read(ref _end);
            (WalCommit? shared, _shared) = (_shared, null);
            bool isInLog = shared is { } added
                ? added.Wait() && (added.End == end || TryAdd(added.End, end)?.Wait() == true)
                : TryAdd(_durableTo, end)?.Wait() == true;
            if (!isInLog)
            {
                wal.Segments.Flush(name, file);
            }
            // Also if the bytes are in the log: the next checkpoint would not write pages that a failed one left clean.
            wal.Segments.ThrowIfFailed(name);
            if (!isInLog || (IsBackgroundFlushDue(end - _flushedTo) && wal.TryFlushInBackground(name)))
            {
                _flushedTo = end;
            }
            _rate.Add(_durableTo == Unknown ? 0 : end - _durableTo, scheduler.Now);
            (_durableTo, _lastFlushed) = (end, wal.Timestamp);
        }

        public bool TryShareFlush() => (_shared ??= TryAdd(_durableTo, _end))?.End == _end;

        public void Dispose() => file.Dispose();

        private bool IsBackgroundFlushDue(long unflushedBytes) =>
            unflushedBytes >= BackgroundFlushBytes
            || (unflushedBytes >= BackgroundFlushBytesMin && unflushedBytes * wal.Segments.Count >= UnflushedBytesMax);

        private WalCommit? TryAdd(long from, long end) =>
            from != Unknown
            && end > from
            && end - from <= AppendBytesMax
            && end - _flushedTo <= UnflushedBytesMax
            && (DiskWork.Current == DiskClass.Control || !scheduler.MustWriteOnce(_rate))
                ? wal.TryAdd(name, file, from, (int)(end - from), _lastFlushed)
                : null;
    }
}
