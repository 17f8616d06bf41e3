using StreamCoord.Log.Storage;

namespace StreamCoord.Log.Scheduling;

/// <summary>A work item, and when it was queued.</summary>
internal readonly record struct QueuedWork(IIoWork Work, DiskClass Class, TimeSpan QueuedAt);

/// <summary>
/// Orders the work that waits for a pool's threads by its <see cref="DiskClaim"/>. Equal claims keep their order. Bulk work blocks its
/// thread for long, so it leaves a quarter of them to the rest. No I/O; not thread-safe.
/// </summary>
internal sealed class WorkQueue(int threadCount)
{
    private readonly PriorityQueue<QueuedWork, Place> _prompt = new();
    private readonly PriorityQueue<QueuedWork, Place> _bulk = new();
    private long _lastNumber;

    // The threads that further bulk work may take.
    private int _bulkThreads = Math.Max(threadCount * 3 / 4, 1);

    public int Count => _prompt.Count + _bulk.Count;

    /// <summary>True if <see cref="TryTake"/> would return work.</summary>
    public bool HasRunnable => _prompt.Count > 0 || (_bulk.Count > 0 && _bulkThreads > 0);

    public void Add(IIoWork work, DiskClaim claim, TimeSpan now) =>
        (claim.Class == DiskClass.Bulk ? _bulk : _prompt).Enqueue(new(work, claim.Class, now), new(now + claim.Patience, ++_lastNumber));

    /// <summary>Returns the next work, or null. Call <see cref="End"/> once it has run.</summary>
    public QueuedWork? TryTake()
    {
        if (
            _bulkThreads > 0
            && _bulk.TryPeek(out _, out Place bulk)
            && (!_prompt.TryPeek(out _, out Place prompt) || bulk.Due < prompt.Due)
        )
        {
            _bulkThreads--;
            return _bulk.Dequeue();
        }
        return _prompt.Count > 0 ? _prompt.Dequeue() : null;
    }

    public void End(QueuedWork work) => _bulkThreads += work.Class == DiskClass.Bulk ? 1 : 0;

    private readonly record struct Place(TimeSpan Due, long Number) : IComparable<Place>
    {
        public int CompareTo(Place other) => Due == other.Due ? Number.CompareTo(other.Number) : Due.CompareTo(other.Due);
    }
}
