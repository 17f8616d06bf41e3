namespace StreamCoord.Log;

/// <summary>What a silo has appended to a topic as a leader, and has read from it for clients. Records out are offsets.</summary>
public readonly record struct TrafficTotals(long RecordsIn, long BytesIn, long RecordsOut, long BytesOut);

/// <summary>
/// Counts the traffic of each topic. Thread-safe. A topic's totals never decrease while the silo has one of its logs, also if another is
/// removed, and they are forgotten with the last.
/// </summary>
public sealed class TopicTraffic
{
    // The totals of each topic, and the number of its logs. Guarded by its own monitor.
    private readonly Dictionary<TopicId, (Counters Counters, int Logs)> _topics = [];

    /// <summary>Returns the totals, which are 0 for a topic without a log on this silo.</summary>
    public TrafficTotals Of(TopicId topicId)
    {
        lock (_topics)
        {
            return _topics.GetValueOrDefault(topicId).Counters?.Read() ?? default;
        }
    }

    /// <summary>Returns the counters for a new log, which calls <see cref="Leave"/> once.</summary>
    internal Counters Join(TopicId topicId)
    {
        lock (_topics)
        {
            (Counters counters, int logs) = _topics.TryGetValue(topicId, out (Counters, int) known) ? known : (new(), 0);
            _topics[topicId] = (counters, logs + 1);
            return counters;
        }
    }

    internal void Leave(TopicId topicId)
    {
        lock (_topics)
        {
            if (_topics.Remove(topicId, out (Counters Counters, int Logs) known) && known.Logs > 1)
            {
                _topics[topicId] = (known.Counters, known.Logs - 1);
            }
        }
    }

    /// <summary>The totals of one topic. Thread-safe, without a lock.</summary>
    internal sealed class Counters
    {
        private long _recordsIn;
        private long _bytesIn;
        private long _recordsOut;
        private long _bytesOut;

        public void AddIn(long records, long sizeBytes)
        {
            Interlocked.Add(ref _recordsIn, records);
            Interlocked.Add(ref _bytesIn, sizeBytes);
        }

        public void AddOut(long records, long sizeBytes)
        {
            Interlocked.Add(ref _recordsOut, records);
            Interlocked.Add(ref _bytesOut, sizeBytes);
        }

        public TrafficTotals Read() =>
            new(Volatile.Read(ref _recordsIn), Volatile.Read(ref _bytesIn), Volatile.Read(ref _recordsOut), Volatile.Read(ref _bytesOut));
    }
}
