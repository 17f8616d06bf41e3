using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Shares;

/// <summary>
/// The records of a share group that were completed in transactions, until their leaders have stored that. Transaction markers arrive on
/// the log's thread, so it is thread-safe. Pure.
/// </summary>
public sealed class ShareCompletions
{
    // Guards both sets.
    private readonly Lock _lock = new();
    private readonly HashSet<(TopicIdPartition Partition, long Offset, long ProducerId)> _open = [];
    private readonly HashSet<(TopicIdPartition Partition, long Offset)> _committed = [];

    /// <summary>Whether no leader has anything to learn.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_lock)
            {
                return _open.Count + _committed.Count == 0;
            }
        }
    }

    /// <summary>Applies a completion that is in the log.</summary>
    public void Add(TopicIdPartition partition, long offset, long producerId)
    {
        lock (_lock)
        {
            _open.Add((partition, offset, producerId));
        }
    }

    /// <summary>Applies a transaction marker.</summary>
    public void EndTransaction(long producerId, bool isCommit)
    {
        lock (_lock)
        {
            foreach ((TopicIdPartition Partition, long Offset, long) ended in _open.Where(each => each.ProducerId == producerId).ToArray())
            {
                _open.Remove(ended);
                _ = isCommit && _committed.Add((ended.Partition, ended.Offset));
            }
        }
    }

    /// <summary>Returns the offsets of a partition, each with whether its transaction has committed. Aborted ones are left out.</summary>
    public Dictionary<long, bool> List(TopicIdPartition partition)
    {
        lock (_lock)
        {
            return _open
                .Select(each => (each.Partition, each.Offset))
                .Union(_committed)
                .Where(each => each.Partition == partition)
                .ToDictionary(each => each.Offset, _committed.Contains);
        }
    }

    internal void Remove(TopicIdPartition partition, long offset)
    {
        lock (_lock)
        {
            _open.RemoveWhere(each => (each.Partition, each.Offset) == (partition, offset));
            _committed.Remove((partition, offset));
        }
    }
}
