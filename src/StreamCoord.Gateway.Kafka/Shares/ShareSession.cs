using StreamCoord.Shares;

namespace StreamCoord.Gateway.Kafka.Shares;

/// <summary>A partition as a share request names it.</summary>
internal readonly record struct ShareKey(Guid TopicId, int Partition);

/// <summary>The partitions that one member fetches from this broker. Guarded by the lock of <see cref="ShareSessions"/>.</summary>
internal sealed class ShareSession(string groupId, string memberId)
{
    public string GroupId => groupId;

    public string MemberId => memberId;

    public int NextEpoch { get; set; }

    public HashSet<ShareKey> Partitions { get; } = [];

    /// <summary>Where the member may hold records, including partitions that it no longer fetches.</summary>
    public HashSet<SharePartitionId> Used { get; init; } = [];

    /// <summary>When it last got records, unless it has acknowledged since. Its requests do not overlap, so this needs no lock.</summary>
    public long? DeliveredAt { get; set; }

    /// <summary>Ends the session with the connection that opened it.</summary>
    public CancellationTokenRegistration Disconnection { get; set; }
}
