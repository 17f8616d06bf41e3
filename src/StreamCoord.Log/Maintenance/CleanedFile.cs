using StreamCoord.Log.Segments;
using StreamCoord.Log.Storage;
using StreamCoord.Records;

namespace StreamCoord.Log.Maintenance;

/// <summary>The file that is to replace a group of segments. It is created by the first write. Not thread-safe.</summary>
internal sealed class CleanedFile(ILogDisk disk, Segment first) : IDisposable
{
    private readonly string _path = first.LogPath + SegmentFileName.CleanedSuffix;
    private ILogFile? _file;

    public bool IsCreated { get; private set; }

    public int SizeBytes { get; private set; }

    /// <summary>Appends a buffer and empties it; durable on return. Returns its size.</summary>
    public int Take(PooledBuffer batches)
    {
        if (_file is null)
        {
            (_file, IsCreated) = (disk.Open(_path), true);
            _file.SetLength(0);
        }
        int sizeBytes = batches.WrittenBytes;
        _file.Write(batches.WrittenSpan, SizeBytes);
        // A producer's flush waits for earlier disk work, so unflushed data must not pile up.
        _file.Flush();
        SizeBytes = checked(SizeBytes + sizeBytes);
        batches.Truncate(0);
        return sizeBytes;
    }

    /// <summary>Deletes what was written. Must not be called once a swap has begun, because recovery would need the file.</summary>
    public void Delete()
    {
        if (IsCreated)
        {
            Dispose();
            disk.DeleteInSteps(_path);
            disk.Delete(first.AbortedPath + SegmentFileName.CleanedSuffix);
        }
    }

    /// <summary>Closes the file. Idempotent.</summary>
    public void Dispose()
    {
        (ILogFile? open, _file) = (_file, null);
        open?.Dispose();
    }
}
