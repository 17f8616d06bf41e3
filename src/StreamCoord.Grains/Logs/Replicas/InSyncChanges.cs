using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Events;
using StreamCoord.Grains.Leadership;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Writes leaders' changes to the leadership table. In-sync changes are batched, because a silo joining or leaving causes thousands.
/// Reassignments are completed a few at a time. One per silo; thread-safe.
/// </summary>
internal sealed partial class InSyncChanges(
    ILeadershipTable table,
    MonotonicClock clock,
    ILogger<InSyncChanges> logger,
    PartitionEvents? events = null,
    TopicLabels? topics = null
) : IDisposable
{
    private const int InFlightMax = 8;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    private readonly RowBatcher<MemberChange> _members = new(table.ChangeInSyncAsync, change => (change.TopicId, change.Partition));
    private readonly SemaphoreSlim _slots = new(InFlightMax, InFlightMax);

    /// <inheritdoc/>
    public void Dispose() => _slots.Dispose();

    /// <summary>
    /// Returns the table update that a leader should run now, or null: an in-sync change, or the completion of a reassignment whose target
    /// is in sync. The update returns the resulting row. It returns null if the row does not exist or, after a delay, if the outcome is
    /// unknown.
    /// </summary>
    public Func<Task<LeadershipRow?>>? FindDue(LeadershipRow row, int inSyncMax, LeaderReplica leader, long nowMs)
    {
        if (leader.ProposeChange(nowMs) is { } inSync)
        {
            return () => TryRunAsync(row, () => ChangeAsync(row, inSync));
        }
        return row.InSync.Version == leader.InSync.Version && row.Assignment.IsReached(leader.InSync, inSyncMax)
            ? () => TryRunAsync(row, () => FinishAsync(row))
            : null;
    }

    /// <summary>Changes an in-sync set, and returns the resulting row. Null if the row does not exist.</summary>
    public async Task<LeadershipRow?> ChangeAsync(LeadershipRow row, InSyncChange change)
    {
        LeadershipRow? changed = await _members.AskAsync(new MemberChange(row.TopicId, row.Partition, change));
        if (change.Reason.Length > 0 && changed is not null && changed.InSync.Members.ToHashSet().SetEquals(change.Members))
        {
            events?.Record(changed, change.Reason);
        }
        return changed;
    }

    private async Task<LeadershipRow?> FinishAsync(LeadershipRow row)
    {
        await _slots.WaitAsync();
        try
        {
            return await table.AssignAsync(row.TopicId, row.Partition, row.InSync.Version, row.Assignment.Finish());
        }
        finally
        {
            _slots.Release();
        }
    }

    private async Task<LeadershipRow?> TryRunAsync(LeadershipRow before, Func<Task<LeadershipRow?>> change)
    {
        try
        {
            LeadershipRow? row = await change();
            LogInSync(
                logger,
                before.TopicId,
                before.Partition,
                string.Join(',', row?.Replicas ?? []),
                string.Join(',', row?.InSync.Members ?? [])
            );
            return row;
        }
#pragma warning disable CA1031 // The outcome is unknown, so the leader allows for both until it reaches the table.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            // An outage of the database is reported once, and not for every partition.
            if (!failure.IsUnavailable())
            {
                LogUnchanged(logger, topics?.Of(before.TopicId) ?? before.TopicId.ToString(), before.Partition, failure.Brief());
            }
            await Task.Delay(RetryDelay, clock.Time);
            return null;
        }
    }

    [LoggerMessage(
        2825,
        LogLevel.Debug,
        "Partition {Partition} of topic {TopicId} has replicas {Replicas} and in-sync replicas {Members}."
    )]
    private static partial void LogInSync(ILogger logger, TopicId topicId, int partition, string replicas, string members);

    [LoggerMessage(
        2826,
        LogLevel.Warning,
        "The in-sync set or the replicas of partition {Partition} of topic {Topic} could not be changed; retrying: {Reason}"
    )]
    private static partial void LogUnchanged(ILogger logger, string topic, int partition, string reason);
}
