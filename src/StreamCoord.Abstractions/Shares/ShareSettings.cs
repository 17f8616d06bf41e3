using StreamCoord.Partitions;

namespace StreamCoord.Shares;

/// <summary>The configuration in force for a share group. Immutable.</summary>
public sealed record ShareSettings
{
    /// <summary>How long a worker holds a record before it is delivered again.</summary>
    public required int LockDurationMs { get; init; }

    /// <summary>How often a record is delivered before the group gives up on it.</summary>
    public required int DeliveryLimit { get; init; }

    /// <summary>How many records of a partition the workers can hold.</summary>
    public required int RecordLocks { get; init; }

    /// <summary>The session timeout of share group members.</summary>
    public required int SessionTimeoutMs { get; init; }

    /// <summary>The heartbeat interval of share group members.</summary>
    public required int HeartbeatIntervalMs { get; init; }

    /// <summary>How many unfinished records of a partition are tracked besides those that workers hold.</summary>
    public required int WaitingMax { get; init; }

    /// <summary>Where the group starts; null if it is not set.</summary>
    public required string? OffsetReset { get; init; }

    /// <summary>Whether records of open and aborted transactions are delivered.</summary>
    public required IsolationLevel Isolation { get; init; }

    /// <summary>Whether locks can be renewed.</summary>
    public required bool AllowsRenewal { get; init; }

    /// <summary>Whether a record waits for earlier ones with its key.</summary>
    public required bool OrdersByKey { get; init; }

    /// <summary>The delay after the first failed delivery; 0 for none.</summary>
    public required int BackoffMs { get; init; }

    /// <summary>The longest backoff.</summary>
    public required int BackoffMsMax { get; init; }

    /// <summary>Whether each further failure doubles the backoff.</summary>
    public required bool DoublesBackoff { get; init; }

    /// <summary>Where failed records go; null if the group has no such topic, or none yet.</summary>
    public required string? DeadLetterTopic { get; init; }

    /// <summary>Whether an operator has chosen to have no such topic. Otherwise the first failed record creates one.</summary>
    internal bool DropsFailed { get; init; }

    /// <summary>Whether a dead letter has the key, value and headers of its record.</summary>
    public required bool CopiesRecords { get; init; }

    /// <summary>Whether retention and compaction wait for unfinished records.</summary>
    public bool DelaysRetention { get; init; }

    /// <summary>How many bytes of a partition they keep for this group.</summary>
    public long RetainedBytesMax { get; init; }

    /// <summary>Whether producers are refused at that limit. Otherwise the oldest records are deleted.</summary>
    public bool RefusesOverflow { get; init; }
}
