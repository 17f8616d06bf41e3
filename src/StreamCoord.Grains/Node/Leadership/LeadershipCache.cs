using System.Collections.Concurrent;

namespace StreamCoord.Grains.Leadership;

/// <summary>
/// This silo's cache of the leadership table. Rows can be briefly stale, so decisions that must be correct go through the table. One per
/// silo; thread-safe.
/// </summary>
internal sealed class LeadershipCache
{
    /// <summary>Far more topics than can be deleted while one message is in flight.</summary>
    private const int DeletedMax = 10_000;

    private readonly ConcurrentDictionary<TopicId, TopicRows> _topics = new();

    // The topics that were deleted last, as a set and in order. Guarded by a lock on the set, which is also held to add to _topics.
    private readonly HashSet<TopicId> _deleted = [];
    private readonly Queue<TopicId> _deletedOrder = [];

    // The value of Changes. Incremented atomically, after the change.
    private long _changes;

    /// <summary>Raised when a newer row is cached. Handlers must not block.</summary>
    public event Action<LeadershipRow>? Changed;

    /// <summary>Raised when a topic enters or leaves the cache. Handlers must not block, and may run under its lock.</summary>
    public event Action<TopicId>? TopicChanged;

    /// <summary>Which replicas of a row this silo takes for learners.</summary>
    public ReplicaRoles Roles { get; init; } = ReplicaRoles.Default;

    /// <summary>The names of the topics whose rows have outlasted a deletion.</summary>
    public TopicBindings Bindings { get; } = new();

    /// <summary>A counter that increases whenever rows are cached or removed.</summary>
    public long Changes => Interlocked.Read(ref _changes);

    /// <summary>The topics with cached rows.</summary>
    public IEnumerable<TopicId> Topics => _topics.Keys;

    /// <summary>Enumerates all rows without locking. A concurrently changed row may appear in either version.</summary>
    public IEnumerable<LeadershipRow> All => _topics.SelectMany(topic => topic.Value.Rows).Select(row => row.Value);

    /// <summary>A partition's row, or null.</summary>
    public LeadershipRow? Find(TopicId topicId, int partition) =>
        _topics.TryGetValue(topicId, out TopicRows? topic) ? topic.Rows.GetValueOrDefault(partition) : null;

    /// <summary>A partition's row, or null if its topic has lost that name. Every live silo knows so before the name is free.</summary>
    public LeadershipRow? FindNamed(TopicId topicId, TopicPartition partition) =>
        Bindings.Allows(topicId, partition.Topic) ? Find(topicId, partition.Partition) : null;

    /// <summary>A topic's rows in partition order.</summary>
    public IReadOnlyList<LeadershipRow> RowsOf(TopicId topicId) =>
        _topics.TryGetValue(topicId, out TopicRows? topic) ? [.. topic.Rows.Values.OrderBy(row => row.Partition)] : [];

    /// <summary>A counter that increases with each updated row of the topic; 0 for an unknown topic.</summary>
    public long ChangesOf(TopicId topicId) => _topics.TryGetValue(topicId, out TopicRows? topic) ? topic.Changes : 0;

    /// <summary>Caches a row and returns true if it is newer than the cached version.</summary>
    public bool See(LeadershipRow row)
    {
        TopicRows topic;
        lock (_deleted)
        {
            if (_deleted.Contains(row.TopicId))
            {
                return false;
            }
            bool isNew = !_topics.ContainsKey(row.TopicId);
            topic = _topics.GetOrAdd(row.TopicId, _ => new TopicRows());
            (isNew ? TopicChanged : null)?.Invoke(row.TopicId);
        }
        lock (topic)
        {
            if (topic.Rows.TryGetValue(row.Partition, out LeadershipRow? known) && known.InSync.Version >= row.InSync.Version)
            {
                return false;
            }
            topic.Rows[row.Partition] = row;
            topic.Changes++;
        }
        Interlocked.Increment(ref _changes);
        Changed?.Invoke(row);
        return true;
    }

    /// <summary>Removes a topic that the table lacks. Its rows may return.</summary>
    public void Forget(TopicId topicId)
    {
        (_topics.TryRemove(topicId, out _) ? TopicChanged : null)?.Invoke(topicId);
        Interlocked.Increment(ref _changes);
    }

    /// <summary>
    /// Removes a deleted topic for good. Its rows leave the table only after its replicas are gone, and a read or a message that is in
    /// flight would otherwise bring them back.
    /// </summary>
    public void Delete(TopicId topicId)
    {
        lock (_deleted)
        {
            if (_deleted.Add(topicId))
            {
                _deletedOrder.Enqueue(topicId);
            }
            if (_deleted.Count > DeletedMax)
            {
                _deleted.Remove(_deletedOrder.Dequeue());
            }
            Forget(topicId);
            Bindings.Remove(topicId);
        }
    }

    /// <summary>True after <see cref="Delete"/>.</summary>
    public bool IsDeleted(TopicId topicId)
    {
        lock (_deleted)
        {
            return _deleted.Contains(topicId);
        }
    }

    private sealed class TopicRows
    {
        private long _changes;

        public ConcurrentDictionary<int, LeadershipRow> Rows { get; } = new();

        public long Changes
        {
            get => Interlocked.Read(ref _changes);
            set => Interlocked.Exchange(ref _changes, value);
        }
    }
}
