using StreamCoord.Events;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// Records the changes of one group's offsets. In Kafka's protocol, a reset looks like the commit of a consumer that assigns its own
/// partitions. So a commit without a member counts if it moves backward, or if its client has not committed recently. Not thread-safe.
/// </summary>
internal sealed class GroupAudit(string groupId, IEventLog events)
{
    private const int RecentMs = 10 * 60_000;
    private const int ClientsMax = 1_000;

    // The monotonic time of each client's last commit without a member.
    private readonly Dictionary<Origin, long> _committedMs = [];

    public void Committed(IReadOnlyList<FetchedOffset> before, IReadOnlyList<FetchedOffset> after, bool isReset, long nowMs)
    {
        Origin origin = Origin.Current;
        bool isRegular =
            origin.Listener == Origin.Grains || (_committedMs.TryGetValue(origin, out long lastMs) && nowMs - lastMs < RecentMs);
        if (_committedMs.Count == ClientsMax)
        {
            _committedMs.Clear();
        }

        _committedMs[origin] = nowMs;
        if (isReset || !isRegular || before.Zip(after).Any(offsets => offsets.Second.Offset < offsets.First.Offset))
        {
            // Consumers can cause any number of these, which must not push out administrative entries.
            Record("Reset the offsets of", before, after, isReset ? EventPartition.Changes : EventPartition.Routine);
        }
    }

    /// <summary>Records one event for each topic that differs, so that each can be shown to those who may describe the topic.</summary>
    public void Record(
        string action,
        IReadOnlyList<FetchedOffset> before,
        IReadOnlyList<FetchedOffset> after,
        EventPartition partition = EventPartition.Changes
    )
    {
        ILookup<string, FetchedOffset> current = after.ToLookup(offset => offset.Partition.Topic);
        foreach (IGrouping<string, FetchedOffset> topic in before.GroupBy(offset => offset.Partition.Topic))
        {
            var change = new RecordedEvent(SubjectKinds.Group, groupId, action)
            {
                Origin = Origin.Current,
                Topic = topic.Key,
                Before = Describe(topic),
                After = Describe(current[topic.Key]),
            };
            if (change.Before != change.After)
            {
                events.Record(partition, change);
            }
        }
    }

    private static string Describe(IEnumerable<FetchedOffset> offsets) =>
        string.Join(
            '\n',
            offsets
                .Where(offset => offset.Offset != Offset.None)
                .OrderBy(offset => offset.Partition.Partition)
                .Select(offset => $"{offset.Partition}={offset.Offset}")
        );
}
