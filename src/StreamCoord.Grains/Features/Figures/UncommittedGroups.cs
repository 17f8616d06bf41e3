using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Groups;
using StreamCoord.Grains.Jobs;

namespace StreamCoord.Grains.Figures;

/// <summary>Watches how long this silo's groups have had members without any offset. Thread-safe.</summary>
internal sealed partial class UncommittedGroups(OffsetsPartitions logs, TimeProvider time, ILogger<UncommittedGroups> logger)
    : BackgroundJob(new JobSchedule(10_000) { RunsAtStartup = false }, time, logger)
{
    // When each was first seen. Replaced by the rounds.
    private volatile Dictionary<string, long> _since = [];

    /// <summary>Returns 0 for a group that has an offset, or no members.</summary>
    public long MeasureMs(string group) =>
        _since.TryGetValue(group, out long since) ? (long)Time.GetElapsedTime(since).TotalMilliseconds : 0;

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        Dictionary<string, long> found = [];
        foreach (CoordinatorPartition<OffsetsTerm> log in await logs.FindUsedAsync())
        {
            foreach (StoredGroup group in (await log.GetTermAsync()).Groups.Where(IsUncommitted))
            {
                found[group.GroupId] = _since.GetValueOrDefault(group.GroupId, Time.GetTimestamp());
            }
        }
        _since = found;
    }

    // Coordinators report their own outages.
    protected override void LogFailure(Exception failure, TimeSpan retryDelay) => LogIncomplete(logger, failure);

    private static bool IsUncommitted(StoredGroup group)
    {
        lock (group.Gate)
        {
            return group.MemberCount > 0 && !group.Offsets.All.Any();
        }
    }

    [LoggerMessage(7202, LogLevel.Debug, "Not all groups could be checked for offsets.")]
    private static partial void LogIncomplete(ILogger logger, Exception failure);
}
