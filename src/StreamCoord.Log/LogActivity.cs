using System.Collections.Concurrent;
using StreamCoord.Figures;

namespace StreamCoord.Log;

/// <summary>
/// Counts the traffic of a log. Enters a queue when the log is read or changed, so that idle logs need no polling. Thread-safe.
/// </summary>
internal sealed class LogActivity(TopicId topicId, ConcurrentQueue<LogActivity> active)
{
    // All updated with Interlocked. A writer counts before it checks _isQueued, and Take clears that first, so no count is left behind.
    private long _recordsIn;
    private long _bytesIn;
    private long _bytesOut;
    private bool _isQueued;

    public TopicId TopicId => topicId;

    public void Appended(long records, long sizeBytes)
    {
        Interlocked.Add(ref _recordsIn, records);
        Interlocked.Add(ref _bytesIn, sizeBytes);
        Touch();
    }

    public void Read(long sizeBytes)
    {
        if (sizeBytes > 0)
        {
            Interlocked.Add(ref _bytesOut, sizeBytes);
            Touch();
        }
    }

    public void Touch()
    {
        if (!Volatile.Read(ref _isQueued) && !Interlocked.Exchange(ref _isQueued, true))
        {
            active.Enqueue(this);
        }
    }

    public Throughput Take(double seconds)
    {
        Interlocked.Exchange(ref _isQueued, false);
        return new Throughput(
            Interlocked.Exchange(ref _recordsIn, 0) / seconds,
            Interlocked.Exchange(ref _bytesIn, 0) / seconds,
            Interlocked.Exchange(ref _bytesOut, 0) / seconds
        );
    }
}
