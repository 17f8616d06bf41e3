using StreamCoord.Clocks;
using StreamCoord.Events;
using StreamCoord.Grains.Events;
using StreamCoord.Groups;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// Records the changes of one group's offsets. In Kafka's protocol, a reset looks like the commit of a consumer that assigns its own
/// partitions. So a commit without a member counts if it moves backward, or if its client has not committed recently. Not thread-safe.
/// </summary>
internal sealed class GroupAudit(string groupId, IEventLog events, ITopicNames topics, TimeProvider time)
{
    private const int RecentMs = 10 * 60_000;
    private const int ClientsMax = 1_000;

    /// <summary>The length of a line without its topic.</summary>
    private const int NumberCharsMax = 34;

    // The monotonic time of each client's last commit without a member.
    private readonly Dictionary<Origin, long> _committedMs = [];

    /// <summary>The group's consumers are members, so the next commit without one is a reset.</summary>
    public void MemberCommitted() => _committedMs.Clear();

    /// <summary>Whether the current client's commit without a member counts as a reset.</summary>
    public bool LooksLikeReset(IReadOnlyList<OffsetToCommit> before, IEnumerable<Offset> after, long nowMs)
    {
        Origin origin = Origin.Current;
        bool isRegular =
            origin.Listener == Origin.Grains || (_committedMs.TryGetValue(origin, out long lastMs) && nowMs - lastMs < RecentMs);
        return !isRegular || before.Zip(after).Any(offsets => offsets.Second < offsets.First.Offset);
    }

    public void Committed(IReadOnlyList<OffsetToCommit> before, IReadOnlyList<OffsetToCommit> after, bool isReset, long nowMs)
    {
        bool isRecorded = isReset || LooksLikeReset(before, after.Select(offset => offset.Offset), nowMs);
        if (isReset || _committedMs.Count == ClientsMax)
        {
            _committedMs.Clear();
        }

        _committedMs[Origin.Current] = nowMs;
        if (isRecorded)
        {
            // Consumers can cause any number of these, which must not push out administrative entries.
            Record(SavedChange.Reset, before, after, isReset ? EventPartition.Changes : EventPartition.Routine);
        }
    }

    /// <summary>
    /// Records events for each topic that differs, so that each can be shown to those who may describe the topic. They have the same
    /// time, and each is short enough not to be cut.
    /// </summary>
    public void Record(
        string action,
        IReadOnlyList<OffsetToCommit> before,
        IReadOnlyList<OffsetToCommit> after,
        EventPartition partition = EventPartition.Changes
    )
    {
        ILookup<TopicPartition, OffsetToCommit> current = after.ToLookup(offset => offset.Partition);
        long nowMs = time.Read().NowMs;
        IEnumerable<OffsetToCommit[]> parts = before
            .DistinctBy(offset => offset.Partition)
            .GroupBy(offset => offset.Partition.Topic)
            .SelectMany(topic => topic.Chunk(Math.Max(1, EventLog.StateCharsMax / (topic.Key.Length + NumberCharsMax))));
        foreach (OffsetToCommit[] part in parts)
        {
            var change = new RecordedEvent(SubjectKinds.Group, groupId, action)
            {
                TimestampMs = nowMs,
                Origin = Origin.Current,
                IsSaved = true,
                Topic = part[0].Partition.Topic,
                TopicId = topics.FindId(part[0].Partition.Topic)?.Value,
                Before = Describe(part),
                After = Describe(part.SelectMany(offset => current[offset.Partition].Take(1))),
            };
            if (change.Before != change.After)
            {
                events.Record(partition, change);
            }
        }
    }

    private static string Describe(IEnumerable<OffsetToCommit> offsets) =>
        string.Join(
            '\n',
            offsets
                .Where(offset => offset.Offset != Offset.None)
                .OrderBy(offset => offset.Partition.Partition)
                .Select(offset => $"{offset.Partition}={offset.Offset}")
        );
}
