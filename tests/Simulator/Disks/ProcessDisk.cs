using StreamCoord.Log.Storage;

namespace StreamCoord.Simulator.Disks;

/// <summary>
/// A process's use of its machine's drive. Changes take time and meet the drive's faults. After the process ends, all calls fail.
/// </summary>
internal sealed class ProcessDisk(SimulatedProcess process, Drive drive) : ILogDisk
{
    private const string CheckpointDirectory = $"{Machine.DataDirectory}/znodes";

    public bool IsWatched => true;

    private TestSupport.Disk.SimulatedDisk Files => process.IsAlive ? drive.Files : throw new IOException("The process has ended.");

    public ILogFile Open(string path) => new File(this, (Files.Exists(path) ? Files : Change(IsTimed(path))).Open(path), IsTimed(path));

    public ILogFile OpenRead(string path) => new File(this, Files.OpenRead(path), IsTimed(path));

    public bool Exists(string path) => Files.Exists(path);

    public void Rename(string path, string newPath) => Change(IsTimed(path)).Rename(path, newPath);

    public void Delete(string path) => (Files.Exists(path) ? Change(IsTimed(path)) : Files).Delete(path);

    public void CreateDirectory(string path) => Files.CreateDirectory(path);

    public void DeleteDirectory(string path) => Change(isTimed: false).DeleteDirectory(path);

    public void FlushDirectory(string path) => Change(IsTimed(path), isFlush: true).FlushDirectory(path);

    public IReadOnlyList<DiskEntry> List(string path) => Files.List(path);

    public VolumeSize MeasureVolume(string path) => Files.MeasureVolume(path);

    private static bool IsTimed(string path) => !path.StartsWith(CheckpointDirectory, StringComparison.Ordinal);

    // A silo does not time the deletion of a log or the writes of a znode checkpoint. If they hang, the writes of its other threads show
    // the stall. Here one thread stands in for all of them, so these calls fail instead of holding it.
    private void FailIfItWouldHang(bool isTimed)
    {
        if (!isTimed && drive.Hangs)
        {
            throw new IOException("Input/output error");
        }
    }

    private TestSupport.Disk.SimulatedDisk Change(bool isTimed, bool isFlush = false, long sizeBytes = 0)
    {
        FailIfItWouldHang(isTimed);
        if (process.IsAlive)
        {
            drive.BeforeChange?.Invoke();
        }
        drive.NoteWritten(sizeBytes);
        double queuedMs = isFlush ? drive.ChargeFlushMs() : 0;
        if (isFlush && Coroutine.CanSuspend && process.IsAlive)
        {
            World world = process.World;
            Coroutine.Suspend(resume => world.After(queuedMs + (world.Chance(95) ? world.Between(0.1, 5) : world.Between(5, 200)), resume));
        }
        while (Coroutine.CanSuspend && process.IsAlive && (drive.Hangs || process.IsPaused))
        {
            FailIfItWouldHang(isTimed);
            Coroutine.Suspend(drive.Hangs ? drive.AfterHang : resume => process.World.After(100, resume));
        }
        return drive.IsReadOnly ? throw new IOException("Read-only file system") : Files;
    }

    private sealed class File(ProcessDisk disk, ILogFile file, bool isTimed) : ILogFile
    {
        public long LengthBytes => file.LengthBytes;

        public int Read(Span<byte> buffer, long position) => file.Read(buffer, position);

        public bool TryReadCached(Span<byte> buffer, long position) => file.TryReadCached(buffer, position);

        public void Evict(long endPosition) => file.Evict(endPosition);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            disk.Change(isTimed, sizeBytes: bytes.Length);
            file.Write(bytes, position);
        }

        public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
        {
            disk.Change(isTimed, sizeBytes: buffers.Sum(buffer => buffer.Length));
            file.Write(buffers, position);
        }

        public void SetLength(long lengthBytes)
        {
            disk.Change(isTimed);
            file.SetLength(lengthBytes);
        }

        public void Flush()
        {
            disk.Change(isTimed, isFlush: true);
            file.Flush();
        }

        public void Dispose() => file.Dispose();
    }
}
