using System.Collections.Concurrent;

namespace StreamCoord.Figures;

/// <summary>The clients whose records this silo has appended.</summary>
internal sealed class RecentWriters(TimeProvider time) : RecentClients(time);

/// <summary>
/// The Kafka clients that have fetched from this silo. A fetch does not name a group, so the clients that have read or committed a group's
/// offsets are listed too, under <see cref="InGroups"/>.
/// </summary>
internal sealed class RecentReaders(TimeProvider time) : RecentClients(time)
{
    public static TopicId InGroups => default;
}

/// <summary>The clients that have used each topic on this silo in the last hour. Thread-safe.</summary>
internal abstract class RecentClients(TimeProvider time)
{
    // Each survey of the cluster carries them all. Further clients, and those with longer names, stay unnamed.
    private const int CountMax = 500;
    private const int NameLengthMax = 300;

    private static readonly TimeSpan AgeMax = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<(TopicId Topic, string Client), long> _seenAt = new();

    // The dictionary's own count takes all its locks.
    private int _count;

    /// <summary>Whether to note this client's next request. Once a minute is enough.</summary>
    public bool IsDue(TopicId topic, string client) =>
        _seenAt.TryGetValue((topic, client), out long at)
            ? time.GetElapsedTime(at).TotalMinutes > 1
            : Volatile.Read(ref _count) < CountMax && client.Length <= NameLengthMax;

    public void Note(TopicId topic, string client)
    {
        if (_seenAt.TryGetValue((topic, client), out long at))
        {
            _seenAt.TryUpdate((topic, client), time.GetTimestamp(), at);
        }
        else if (IsDue(topic, client) && _seenAt.TryAdd((topic, client), time.GetTimestamp()))
        {
            Interlocked.Increment(ref _count);
        }
    }

    /// <summary>Also forgets the old ones.</summary>
    public Dictionary<TopicId, string[]> ByTopic()
    {
        Interlocked.Add(ref _count, -_seenAt.Count(each => time.GetElapsedTime(each.Value) > AgeMax && _seenAt.TryRemove(each)));
        return _seenAt.GroupBy(each => each.Key.Topic, each => each.Key.Client).ToDictionary(same => same.Key, same => same.ToArray());
    }
}
