using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// A group's grain times the sessions of its members, and starts with the group's first request. If all members are dead when a coordinator
/// moves to this silo, no request comes. So this job starts the grains of those groups, once for each term.
/// </summary>
internal sealed class InheritedMembers(
    OffsetsPartitions partitions,
    TopicImages topics,
    IClusterNodes nodes,
    IGrainFactory grains,
    Attempts attempts,
    TimeProvider time,
    ILogger<InheritedMembers> logger
) : BackgroundJob(new JobSchedule(nodes is LoneNode ? 0 : IntervalMs) { RunsAtStartup = false }, time, logger)
{
    private const int IntervalMs = 10_000;

    // The terms whose groups have been started.
    private readonly ConditionalWeakTable<OffsetsTerm, OffsetsTerm> _started = [];

    /// <summary>A partition may fail while its leader changes. The next round repeats it.</summary>
    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        // Without the topics, a group's grain would refuse to start, and nothing would try again.
        await topics.Ready.WaitAsync(stopping);
        IReadOnlyList<CoordinatorPartition<OffsetsTerm>> used = [];
        await attempts.TryAsync(async () => used = await partitions.FindUsedAsync());
        foreach (CoordinatorPartition<OffsetsTerm> partition in used)
        {
            await attempts.TryAsync(async () => await StartGroupsAsync(await partition.GetTermAsync(), stopping));
        }
    }

    private static bool HasMembers(StoredGroup group)
    {
        lock (group.Gate)
        {
            return group.MemberCount > 0;
        }
    }

    private async Task StartGroupsAsync(OffsetsTerm term, CancellationToken stopping)
    {
        if (_started.TryGetValue(term, out _))
        {
            return;
        }
        foreach (StoredGroup group in term.Groups.Where(HasMembers))
        {
            stopping.ThrowIfCancellationRequested();
            await grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(group.GroupId)).Maintain();
        }
        _started.Add(term, term);
    }
}
