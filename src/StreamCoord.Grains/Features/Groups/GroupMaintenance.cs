using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Grains.Jobs;
using StreamCoord.Groups;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// Runs maintenance on groups whose offsets may expire or belong to a deleted topic, and on groups with members, whose sessions would
/// otherwise never expire after a restart.
/// </summary>
internal sealed class GroupMaintenance(
    OffsetsPartitions partitions,
    OffsetTopics topics,
    OffsetExpiry expiry,
    IGrainFactory grains,
    GroupOptions options,
    TimeProvider time,
    ILogger<GroupMaintenance> logger
) : BackgroundJob(new JobSchedule(options.RetentionCheckIntervalMs), time, logger)
{
    /// <inheritdoc/>
    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        List<OffsetsTerm> terms = [];
        foreach (CoordinatorPartition<OffsetsTerm> partition in await partitions.FindUsedAsync())
        {
            terms.Add(await partition.GetTermAsync());
        }
        await expiry.SurveyAsync(terms.SelectMany(term => term.Groups), stopping);
        foreach (OffsetsTerm term in terms)
        {
            ClockReading now = Time.Read();
            await term.AppendAllAsync(term.Saved.RemoveExpired(now));
            foreach (
                StoredGroup group in term.Groups.Where(group =>
                    group.NeedsMaintenance(options.OffsetsIdleMs, expiry, now) || !group.ListTopics().All(topics.IsCurrent)
                )
            )
            {
                stopping.ThrowIfCancellationRequested();
                await grains.GetGrain<IConsumerGroupGrain>(GroupKey.Of(group.GroupId)).Maintain();
            }
        }
    }
}
