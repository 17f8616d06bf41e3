namespace StreamCoord.Groups;

/// <summary>The operations that the host needs from every group type to manage offsets and timers. Not thread-safe.</summary>
public interface IGroup
{
    /// <summary>The group's id.</summary>
    string GroupId { get; }

    /// <summary>The group protocol.</summary>
    GroupType Type { get; }

    /// <summary>The state.</summary>
    GroupState State { get; }

    /// <summary>The protocol type, such as <c>consumer</c>; null until a member joins.</summary>
    string? ProtocolType { get; }

    /// <summary>True if the group has members or pending member ids.</summary>
    bool HasMembers { get; }

    /// <summary>
    /// The latest time for the next <see cref="Advance"/>, in milliseconds since 1970, or <see cref="long.MaxValue"/>. May be earlier than
    /// any actual deadline.
    /// </summary>
    long NextDeadlineMs { get; }

    /// <summary>Processes expired deadlines.</summary>
    void Advance(long nowMs);

    /// <summary>Checks whether the caller may commit offsets now.</summary>
    GroupReply CheckCommit(CommitOffsetsRequest request, long nowMs);

    /// <summary>Checks whether the caller may fetch offsets as this member.</summary>
    GroupReply CheckFetch(FetchingMember? member);

    /// <summary>
    /// Checks whether the group allows offset deletion. Offsets of a <see cref="SubscribesTo">subscribed</see> topic can never be deleted.
    /// </summary>
    GroupReply CheckDeleteOffsets();

    /// <summary>Returns true if a member is known to subscribe to the topic.</summary>
    bool SubscribesTo(string topic);

    /// <summary>
    /// Returns the start of an offset's retention period, on the group's deadline clock, or null if it cannot expire now.
    /// </summary>
    /// <param name="topic">The topic.</param>
    /// <param name="commitTimestampMs">When the offset was committed, by the same clock.</param>
    long? ExpiryBaseMs(string topic, long commitTimestampMs);

    /// <summary>Moves an empty group to <see cref="GroupState.Dead"/>. Otherwise returns an error.</summary>
    GroupReply TryEnd();

    /// <summary>Returns what has caused rebalances since the last call, in one sentence each.</summary>
    IReadOnlyList<string> TakeReasons();
}
