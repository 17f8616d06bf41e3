using System.Runtime.InteropServices;
using StreamCoord.Log.Keys;
using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;
using StreamCoord.Partitions;

namespace StreamCoord.Log.Scheduling;

/// <summary>A disk whose writable files and key runs are <see cref="ScheduledFile"/>s.</summary>
internal sealed class ScheduledDisk(ILogDisk disk, DiskScheduler scheduler) : ILogDisk
{
    // By path, because a checkpoint flushes a segment through a handle of its own. Guarded by its own monitor.
    private readonly Dictionary<string, UnflushedRange> _unflushed = [];

    public bool IsNearFileLimit => disk.IsNearFileLimit;

    public bool ReplacesOpenFiles => disk.ReplacesOpenFiles;

    public ILogFile Open(string path)
    {
        ILogFile file = disk.Open(path);
        // The kernel writes an index long before we flush it, so its bytes would count as unflushed for too long.
        if (path.EndsWith(SegmentFileName.IndexSuffix, StringComparison.Ordinal))
        {
            return file;
        }
        UnflushedRange range;
        lock (_unflushed)
        {
            range = CollectionsMarshal.GetValueRefOrAddDefault(_unflushed, path, out _) ??= new UnflushedRange(scheduler);
            range.HandleCount++;
        }
        FileKind kind =
            path.EndsWith(SegmentFileName.LogSuffix, StringComparison.Ordinal) ? FileKind.Segment
            : Path.GetFileName(path).StartsWith(LogLayout.WalFileName, StringComparison.Ordinal) ? FileKind.WriteAhead
            : FileKind.Other;
        return new ScheduledFile(file, kind, scheduler, range, () => Release(path, range));
    }

    public ILogFile OpenRead(string path) =>
        path.EndsWith(KeyRunLayout.Suffix, StringComparison.Ordinal)
            ? new ScheduledFile(disk.OpenRead(path), FileKind.KeyRun, scheduler, new UnflushedRange(scheduler), closed: static () => { })
            : disk.OpenRead(path);

    public bool Exists(string path) => disk.Exists(path);

    public void Rename(string path, string newPath) => disk.Rename(path, newPath);

    public void Delete(string path) => disk.Delete(path);

    public void CreateDirectory(string path) => disk.CreateDirectory(path);

    public void DeleteDirectory(string path) => disk.DeleteDirectory(path);

    public bool TryDeleteEmptyDirectory(string path) => disk.TryDeleteEmptyDirectory(path);

    public void FlushDirectory(string path) => disk.FlushDirectory(path);

    public IReadOnlyList<DiskEntry> List(string path) => disk.List(path);

    public VolumeSize MeasureVolume(string path) => disk.MeasureVolume(path);

    private void Release(string path, UnflushedRange range)
    {
        lock (_unflushed)
        {
            if (--range.HandleCount == 0)
            {
                range.Take();
                _unflushed.Remove(path);
            }
        }
    }
}
