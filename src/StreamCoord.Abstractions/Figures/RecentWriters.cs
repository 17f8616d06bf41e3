using System.Collections.Concurrent;

namespace StreamCoord.Figures;

/// <summary>The Kafka clients that have produced to each topic through this silo in the last hour. Thread-safe.</summary>
internal sealed class RecentWriters(TimeProvider time)
{
    // Each survey of the cluster carries them all. Further writers stay unnamed.
    private const int CountMax = 500;

    private static readonly TimeSpan AgeMax = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<(string Topic, string Client), long> _seenAt = new();

    // The dictionary's own count takes all its locks.
    private int _count;

    public void Note(string topic, string client)
    {
        if (_seenAt.TryGetValue((topic, client), out long at))
        {
            _ = time.GetElapsedTime(at).TotalMinutes > 1 && _seenAt.TryUpdate((topic, client), time.GetTimestamp(), at);
        }
        else if (
            Volatile.Read(ref _count) < CountMax
            && TopicName.Check(topic) is null
            && _seenAt.TryAdd((topic, client), time.GetTimestamp())
        )
        {
            Interlocked.Increment(ref _count);
        }
    }

    /// <summary>Also forgets the old ones.</summary>
    public Dictionary<string, string[]> ByTopic()
    {
        Interlocked.Add(ref _count, -_seenAt.Count(each => time.GetElapsedTime(each.Value) > AgeMax && _seenAt.TryRemove(each)));
        return _seenAt.GroupBy(each => each.Key.Topic, each => each.Key.Client).ToDictionary(same => same.Key, same => same.ToArray());
    }
}
