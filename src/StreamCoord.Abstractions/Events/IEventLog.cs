namespace StreamCoord.Events;

/// <summary>The partitions of the events topic. Each has its own limits, so frequent events cannot displace rare ones.</summary>
public enum EventPartition
{
    /// <summary>Administrative changes.</summary>
    Changes,

    /// <summary>Rebalances, expired sessions, replication changes and denied requests.</summary>
    Decisions,

    /// <summary>Znode writes and sessions that their clients closed.</summary>
    Routine,
}

/// <summary>The cluster's audit and decisions. Thread-safe. Recording never waits or fails: events are appended a second later.</summary>
public interface IEventLog
{
    /// <summary>Queues an event.</summary>
    void Record(EventPartition partition, RecordedEvent recorded);

    /// <summary>Throttles decisions: returns true once a minute for a key, and for a limited number of keys of each kind.</summary>
    bool Admits(string kind, object key);

    /// <summary>Returns the latest events, newest first, including all that this silo has queued.</summary>
    /// <exception cref="IOException">The partition is unavailable.</exception>
    Task<IReadOnlyList<RecordedEvent>> ReadAsync(EventPartition partition);

    /// <summary>Records a successful change by <see cref="Origin.Current"/>.</summary>
    void Changed(string action, string kind, string name, string? before = null, string? after = null) =>
        Record(
            EventPartition.Changes,
            new RecordedEvent(kind, name, action)
            {
                Origin = Origin.Current,
                Before = before,
                After = after,
            }
        );

    /// <summary>Records a decision.</summary>
    void Decided(string kind, string name, string reason) => Record(EventPartition.Decisions, new RecordedEvent(kind, name, reason));
}
