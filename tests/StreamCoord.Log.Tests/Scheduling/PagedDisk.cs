using System.Collections.Concurrent;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.Scheduling;

/// <summary>A simulated disk that offers <see cref="IFilePages"/>, and records what reaches its device.</summary>
internal sealed class PagedDisk : ILogDisk
{
    public SimulatedDisk Files { get; } = new();

    public Action? OnWriteOut { get; set; }

    public ConcurrentQueue<int> WriteOuts { get; } = [];

    public ConcurrentQueue<int> UncachedReads { get; } = [];

    public bool ReadsAhead { get; private set; } = true;

    public ILogFile Open(string path) => new PagedFile(this, Files.Open(path));

    public ILogFile OpenRead(string path) => new PagedFile(this, Files.OpenRead(path));

    public bool Exists(string path) => Files.Exists(path);

    public void Rename(string path, string newPath) => Files.Rename(path, newPath);

    public void Delete(string path) => Files.Delete(path);

    public void CreateDirectory(string path) => Files.CreateDirectory(path);

    public void DeleteDirectory(string path) => Files.DeleteDirectory(path);

    public void FlushDirectory(string path) => Files.FlushDirectory(path);

    public IReadOnlyList<DiskEntry> List(string path) => Files.List(path);

    public VolumeSize MeasureVolume(string path) => Files.MeasureVolume(path);

    private sealed class PagedFile(PagedDisk disk, ILogFile file) : ILogFile, IFilePages
    {
        // The pages that were read while the disk had none cached.
        private readonly ConcurrentDictionary<long, bool> _loaded = [];

        public long LengthBytes => file.LengthBytes;

        public IFilePages Pages => this;

        public long CountUncachedBytes(long position, int sizeBytes) =>
            disk.Files.IsCached ? 0 : 4096L * PagesOf(position, sizeBytes).Count(page => !_loaded.ContainsKey(page));

        public void AllowReadAhead(bool isAllowed) => disk.ReadsAhead = isAllowed;

        public void WriteOut(long position, int sizeBytes)
        {
            disk.OnWriteOut?.Invoke();
            disk.WriteOuts.Enqueue(sizeBytes);
            // As the kernel does, this reports a failure in place of the next flush.
            if (disk.Files.FlushFailures > 0)
            {
                file.Flush();
            }
        }

        public int Read(Span<byte> buffer, long position)
        {
            if (CountUncachedBytes(position, buffer.Length) > 0)
            {
                Array.ForEach(PagesOf(position, buffer.Length), page => _loaded[page] = true);
                disk.UncachedReads.Enqueue(buffer.Length);
            }
            return file.Read(buffer, position);
        }

        public bool TryReadCached(Span<byte> buffer, long position) => file.TryReadCached(buffer, position);

        public void Write(ReadOnlySpan<byte> bytes, long position) => file.Write(bytes, position);

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position) => file.Write(buffers, position);

        public void SetLength(long lengthBytes) => file.SetLength(lengthBytes);

        public void Flush() => file.Flush();

        public void Dispose() => file.Dispose();

        private static long[] PagesOf(long position, int sizeBytes) =>
            [.. Enumerable.Range((int)(position / 4096), (int)((position % 4096) + sizeBytes + 4095) / 4096).Select(page => (long)page)];
    }
}
