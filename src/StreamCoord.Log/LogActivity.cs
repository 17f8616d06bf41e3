using System.Collections.Concurrent;
using StreamCoord.Figures;

namespace StreamCoord.Log;

/// <summary>
/// Counts the traffic of a log. Enters a queue when the log is read or changed, so that idle logs need no polling. Thread-safe.
/// </summary>
internal sealed class LogActivity(TopicId topicId, TopicTraffic.Counters ofTopic, ConcurrentQueue<LogActivity> active)
{
    // All updated with Interlocked. A writer counts before it checks _isQueued, and Take clears that first, so no count is left behind.
    private long _recordsIn;
    private long _bytesIn;
    private long _bytesOut;
    private bool _isQueued;

    // The totals at the last Take.
    private long _takenBytesIn;
    private long _takenBytesOut;

    public TopicId TopicId => topicId;

    public (long In, long Out) TotalBytes => (Interlocked.Read(ref _bytesIn), Interlocked.Read(ref _bytesOut));

    public void Appended(long records, long sizeBytes)
    {
        Interlocked.Add(ref _recordsIn, records);
        Interlocked.Add(ref _bytesIn, sizeBytes);
        ofTopic.AddIn(records, sizeBytes);
        Touch();
    }

    public void Read(long records, long sizeBytes)
    {
        if (sizeBytes > 0)
        {
            Interlocked.Add(ref _bytesOut, sizeBytes);
            ofTopic.AddOut(records, sizeBytes);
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
        (long bytesIn, long bytesOut) = TotalBytes;
        return new Throughput(
            Interlocked.Exchange(ref _recordsIn, 0) / seconds,
            (bytesIn - Interlocked.Exchange(ref _takenBytesIn, bytesIn)) / seconds,
            (bytesOut - Interlocked.Exchange(ref _takenBytesOut, bytesOut)) / seconds
        );
    }
}
