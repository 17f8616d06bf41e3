using StreamCoord.Clocks;
using StreamCoord.Shares;

namespace StreamCoord.Groups.Shares;

/// <summary>What an operator can see and change in a share partition. Only records that were read are known. Pure.</summary>
public static class ShareHandling
{
    /// <summary>Lists the records that a query asks for.</summary>
    public static IReadOnlyList<ListedJob> List(this SharePartition partition, JobQuery query, ClockReading now) =>
        [
            .. query
                .States.Distinct()
                .SelectMany(state =>
                    partition
                        .Records.In(StateOf(state), query.From)
                        .Take(query.CountMax)
                        .Select(offset => Describe(offset, state, partition.Records[offset], now))
                )
                .OrderBy(job => job.Offset)
                .Take(query.CountMax),
        ];

    /// <summary>Changes one record. Returns why it cannot, or null.</summary>
    public static string? Change(this SharePartition partition, long offset, JobChange change, long nowMs)
    {
        ShareEntry entry = partition.Records[offset];
        if (FindObstacle(entry, change.Action, isRead: offset < partition.End) is { } obstacle)
        {
            return obstacle;
        }
        partition.Version++;
        switch (change.Action)
        {
            case JobAction.RunNow:
                partition.Records[offset] = entry with
                {
                    DueMs = 0,
                    State = entry.State == ShareState.Withheld ? ShareState.Withheld : ShareState.Available,
                };
                break;
            case JobAction.Purge:
                partition.Totals.Purged++;
                partition.Finish(offset);
                break;
            case JobAction.Revive:
                // Later records with its key may be done already, so it keeps no order.
                partition.Records[offset] = new(0, 0, null, ShareState.Available);
                break;
            default:
                partition.Records[offset] = new(nowMs + partition.Settings.LockDurationMs, entry.Key, change.MemberId, ShareState.Held, 1);
                break;
        }
        return null;
    }

    /// <summary>
    /// Ends all delays, or purges all records, including the unread ones below <paramref name="end"/>. It spares those from
    /// <paramref name="cutoff"/> on. Returns how many it has changed.
    /// </summary>
    public static long ChangeAll(this SharePartition partition, JobAction action, long end, long nowMs, long? cutoff = null)
    {
        var change = new JobChange(action, null);
        long[] offsets = action switch
        {
            JobAction.RunNow => [.. partition.Records.In(ShareState.Waiting), .. partition.Records.In(ShareState.Withheld)],
            JobAction.Purge => [.. partition.Records.Below(partition.End, 0)],
            _ => [],
        };
        long unread = action == JobAction.Purge ? partition.PurgeUnread(end) : 0;
        return unread + offsets.Count(offset => offset < (cutoff ?? long.MaxValue) && partition.Change(offset, change, nowMs) is null);
    }

    /// <summary>Purges the offsets below one that the group has not read, and counts each as a job. Returns their number.</summary>
    public static long PurgeUnread(this SharePartition partition, long end)
    {
        long unread = Math.Max(0, end - partition.End);
        partition.Skip(partition.End, partition.End + unread);
        (partition.Totals.Purged, partition.Version) = (partition.Totals.Purged + unread, partition.Version + 1);
        return unread;
    }

    private static string? FindObstacle(ShareEntry entry, JobAction action, bool isRead) =>
        (entry.State, action) switch
        {
            _ when !isRead => "The group has not read that far.",
            (ShareState.Finished, JobAction.Revive) => null,
            (_, JobAction.Revive) => "It is unfinished.",
            (ShareState.Finished, _) => "It is finished, or there is no such job.",
            (ShareState.Held or ShareState.Committing, _) => "A worker holds it.",
            (ShareState.Archiving, _) => "It has failed, and its dead letter is being written.",
            (ShareState.Available, JobAction.RunNow) => "It is ready already.",
            (ShareState.Withheld, JobAction.RunNow) when entry.DueMs > 0 => null,
            (ShareState.Withheld, not JobAction.Purge) => "It waits for an earlier job with its key.",
            _ => null,
        };

    private static ListedJob Describe(long offset, JobState state, ShareEntry entry, ClockReading now) =>
        new(
            offset,
            state,
            entry.Deliveries,
            state is JobState.Waiting or JobState.Withheld or JobState.Held && entry.DueMs > now.SteadyMs && !entry.IsUndated
                ? now.ToWallMs(entry.DueMs)
                : null,
            state is JobState.Held or JobState.Committing ? entry.Note : null
        );

    private static ShareState StateOf(JobState state) =>
        state switch
        {
            JobState.Ready => ShareState.Available,
            JobState.Waiting => ShareState.Waiting,
            JobState.Withheld => ShareState.Withheld,
            JobState.Held => ShareState.Held,
            JobState.Committing => ShareState.Committing,
            _ => ShareState.Archiving,
        };
}
