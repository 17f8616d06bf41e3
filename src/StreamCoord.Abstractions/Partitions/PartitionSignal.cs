namespace StreamCoord.Partitions;

/// <summary>Tells the fetches that watch a local replica when its offsets or its role change (ADR 0058). Thread-safe.</summary>
public sealed class PartitionSignal
{
    // Guarded by its own monitor, which is taken before a watcher's lock.
    private readonly LinkedList<IPartitionWatcher> _watchers = [];

    internal PartitionSignal() { }

    /// <summary>Called when a reader has reached the end, so that the next records are flushed at once. Set before the first use.</summary>
    internal Action? Wanted { get; set; }

    /// <summary>Reports the next change to a watcher. Call this before reading the partition, so that no change is missed.</summary>
    internal LinkedListNode<IPartitionWatcher> Add(IPartitionWatcher watcher)
    {
        lock (_watchers)
        {
            return _watchers.AddLast(watcher);
        }
    }

    internal void Remove(LinkedListNode<IPartitionWatcher> added)
    {
        lock (_watchers)
        {
            added.List?.Remove(added);
        }
    }

    /// <summary>Tells all watchers and forgets them. Returns the waits that the caller must complete once it holds no lock.</summary>
    internal List<TaskCompletionSource>? Raise()
    {
        List<TaskCompletionSource>? waits = null;
        lock (_watchers)
        {
            foreach (IPartitionWatcher watcher in _watchers)
            {
                if (watcher.NoteChange() is { } wait)
                {
                    (waits ??= []).Add(wait);
                }
            }
            _watchers.Clear();
        }
        return waits;
    }
}

internal interface IPartitionWatcher
{
    /// <summary>Runs under the log's locks. Returns the wait of a fetch that must read again, if there is one.</summary>
    TaskCompletionSource? NoteChange();
}

/// <summary>Finds the signals of this silo's replicas. Thread-safe.</summary>
internal interface IPartitionSignals
{
    /// <summary>Returns null unless the partition has its leader or a readable follower here.</summary>
    PartitionSignal? Find(TopicPartition partition);

    /// <summary>Returns the id of the topic that this replica belongs to, which changes if the name is used again.</summary>
    TopicId? FindTopicId(TopicPartition partition);

    /// <summary>True if the partition stays readable for so long, unless its signal is raised. A lease ends without a signal.</summary>
    bool StaysReadable(TopicPartition partition, int durationMs);
}
