using StreamCoord.Clocks;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups;
using StreamCoord.Groups.Offsets;
using StreamCoord.Memory;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// An app that loses its offsets during a pause skips or repeats records. So unless a retention is set for offsets, an idle offset goes
/// only if its record is deleted, or if this silo is running out of room for groups. One per silo; thread-safe.
/// </summary>
internal sealed class OffsetExpiry(GroupOptions options, IGrainFactory grains, TimeProvider time, ClientLimits? limits = null)
{
    /// <summary>Below the share of the limit on groups at which it is reported as a problem.</summary>
    private const int CrowdedPercent = 60;

    private const int LookupsInFlightMax = 32;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    // The findings of the last survey. Replaced whole.
    private volatile Findings _found = new([], []);

    /// <summary>Finds out which of the idle offsets of these groups may go. One caller at a time.</summary>
    public async Task SurveyAsync(IEnumerable<StoredGroup> groups, CancellationToken stop)
    {
        if (options.OffsetsRetentionMs >= 0)
        {
            return;
        }
        ClockReading now = time.Read();
        HashSet<TopicPartition> read = [];
        List<(string GroupId, long IdleMs)> unused = [];
        foreach (StoredGroup group in groups)
        {
            lock (group.Gate)
            {
                KeyValuePair<TopicPartition, CommittedOffset>[] idle =
                [
                    .. group.Offsets.All.Where(each =>
                        each.Value.Reading is null && now.AgeMs(each.Value.CommitTimestampMs) >= options.OffsetsIdleMs
                    ),
                ];
                read.UnionWith(idle.Select(each => each.Key));
                if (group.MemberCount == 0 && idle.Length > 0 && idle.Length == group.Offsets.Count)
                {
                    unused.Add((group.GroupId, idle.Min(each => now.AgeMs(each.Value.CommitTimestampMs))));
                }
            }
        }
        Dictionary<TopicPartition, Offset> starts = [];
        foreach (TopicPartition[] chunk in read.Chunk(LookupsInFlightMax))
        {
            stop.ThrowIfCancellationRequested();
            foreach ((TopicPartition partition, Offset start) in chunk.Zip(await Task.WhenAll(chunk.Select(FindStartAsync))))
            {
                starts[partition] = start;
            }
        }
        int excess = limits?.Groups is { } limit ? (int)(limit.Read().Count - (limit.Max * CrowdedPercent / 100)) : 0;
        _found = new(starts, [.. unused.OrderByDescending(each => each.IdleMs).Take(excess).Select(each => each.GroupId)]);
    }

    /// <summary>Whether an offset may go once it has been idle for its time. Reads only memory.</summary>
    public bool MayGo(string groupId, TopicPartition partition, CommittedOffset committed) =>
        options.OffsetsRetentionMs >= 0
        || committed.OwnRetentionMs is not null
        || _found.Evicted.Contains(groupId)
        || (_found.Starts.TryGetValue(partition, out Offset start) && committed.Offset < start);

    // A partition that does not respond counts as having all its records.
    private async Task<Offset> FindStartAsync(TopicPartition partition)
    {
        return await CoordinatorCalls.RunAsync(
            async () =>
                await grains.GetGrain<IPartitionGrain>(partition.ToString()).FindOffset(OffsetTimestamps.Earliest).WaitAsync(Patience, time)
                    is { Error: ErrorCode.None } reply
                    ? reply.Offset
                    : Offset.Zero,
            (_, _) => Offset.Zero
        );
    }

    private sealed record Findings(Dictionary<TopicPartition, Offset> Starts, HashSet<string> Evicted);
}
