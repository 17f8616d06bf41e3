using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Testing;

/// <summary>Applies the disk faults of <see cref="ServerFaults"/> to a real disk.</summary>
internal sealed class FaultyDisk(ILogDisk disk, ServerFaults faults) : ILogDisk
{
    public bool IsNearFileLimit => disk.IsNearFileLimit;

    public bool ReplacesOpenFiles => disk.ReplacesOpenFiles;

    public ILogFile Open(string path) => new FaultyFile(disk.Open(path), faults);

    public ILogFile OpenRead(string path) => disk.OpenRead(path);

    public bool Exists(string path) => disk.Exists(path);

    public void Rename(string path, string newPath) => disk.Rename(path, newPath);

    public void Delete(string path) => disk.Delete(path);

    public void CreateDirectory(string path) => disk.CreateDirectory(path);

    public void DeleteDirectory(string path) => disk.DeleteDirectory(path);

    public bool TryDeleteEmptyDirectory(string path) => disk.TryDeleteEmptyDirectory(path);

    public void FlushDirectory(string path) => disk.FlushDirectory(path);

    public IReadOnlyList<DiskEntry> List(string path) => disk.List(path);

    public VolumeSize MeasureVolume(string path) => disk.MeasureVolume(path);

    private sealed class FaultyFile(ILogFile file, ServerFaults faults) : ILogFile
    {
        public long LengthBytes => file.LengthBytes;

        public long? ModifiedMs => file.ModifiedMs;

        private ILogFile Writable => faults.RefuseWrites ? throw new IOException("The disk is full (ServerFaults.RefuseWrites).") : file;

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public bool TryReadCached(Span<byte> buffer, long position) => file.TryReadCached(buffer, position);

        public void Write(ReadOnlySpan<byte> bytes, long position) => Writable.Write(bytes, position);

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position) => Writable.Write(buffers, position);

        public void SetLength(long lengthBytes) => file.SetLength(lengthBytes);

        // Blocks one of the log's own threads, as a slow disk does.
        public void Flush()
        {
            long started = TimeProvider.System.GetTimestamp();
            SpinWait.SpinUntil(() => TimeProvider.System.GetElapsedTime(started) >= faults.FlushDelay);
            file.Flush();
        }

        public void Dispose() => file.Dispose();
    }
}
