using System.Collections.Concurrent;
using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Segments;

/// <summary>
/// The finished segments of a silo that have open files. A busy log never closes, so without this it would keep two descriptors for every
/// segment that it has ever written or read. Thread-safe; closes files, so it needs an I/O thread.
/// </summary>
internal sealed class OpenSegments(ILogDisk disk)
{
    /// <summary>Enough for a backlog in each of that many partitions. More readers only reopen files.</summary>
    private const int CountMax = 1_024;

    /// <summary>So many stay open near the limit of descriptors.</summary>
    private const int CountMin = 8;

    // In the order of opening. A segment is here at most once, and may have been retired since.
    private readonly ConcurrentQueue<Segment> _segments = new();

    public bool IsEmpty => _segments.IsEmpty;

    private bool IsCrowded => _segments.Count is var count && (count > CountMax || (count > CountMin && disk.IsNearFileLimit));

    public void Add(Segment segment) => _segments.Enqueue(segment);

    /// <summary>Closes the oldest ones while there are too many, except those that have a reader.</summary>
    public void MakeRoom()
    {
        for (int left = _segments.Count; left > 0 && IsCrowded && _segments.TryDequeue(out Segment? segment); left--)
        {
            Close(segment, isWanted: false);
        }
    }

    /// <summary>Closes those that have had no reader since the previous call.</summary>
    public void CloseUnused()
    {
        for (int left = _segments.Count; left > 0 && _segments.TryDequeue(out Segment? segment); left--)
        {
            Close(segment, isWanted: segment.TakeWasUsed());
        }
    }

    private void Close(Segment segment, bool isWanted)
    {
        if (isWanted || !segment.TryCloseFiles())
        {
            _segments.Enqueue(segment);
        }
    }
}
