using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.Topics;
using StreamCoord.Log.Maintenance;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Partitions;

/// <summary>
/// The only way for clients and features to remove a leader's records, so that <see cref="Protection"/> holds whoever asks. Retention and
/// compaction follow settings that protection keeps from changing, and followers follow their leader. Stateless.
/// </summary>
internal static class RecordRemoval
{
    /// <inheritdoc cref="LogMaintenance.DeleteRecordsAsync"/>
    public static async Task<DeleteRecordsReply> DeleteAsync(string topic, PartitionReplica replica, Offset before)
    {
        if (FindRefusal(topic, replica.Settings, "delete its records") is { } refusal)
        {
            return new DeleteRecordsReply(ErrorCode.PolicyViolation, refusal, Offset.None);
        }
        return await replica.Log.Maintenance.DeleteRecordsAsync(before);
    }

    /// <summary>
    /// Deletes the committed records before an offset, except those that protection or a queue keeps. Returns whether it kept any.
    /// </summary>
    public static async Task<bool> RaiseStartIfUnneededAsync(LeaderTerm term, Offset start)
    {
        if (start <= term.Log.StartOffset)
        {
            return false;
        }
        Offset needed = (await term.Log.Maintenance.FindHoldsAsync()).FindNeeded(start);
        if (term.Settings.IsProtected)
        {
            return true;
        }
        await (needed > term.Log.StartOffset ? term.Log.Maintenance.RaiseStartOffsetAsync(needed) : Task.CompletedTask);
        return needed < start;
    }

    /// <summary>
    /// Deletes the committed records before an offset, unless the topic is protected or a queue that loses no job needs them. Returns a
    /// refusal that names the action, or null.
    /// </summary>
    public static async Task<string?> TryRaiseStartAsync(string topic, LeaderTerm term, Offset start, string action)
    {
        if (start <= term.Log.StartOffset)
        {
            return null;
        }
        if ((await term.Log.Maintenance.FindHoldsAsync()).FindIndispensable(start) < start)
        {
            return $"A queue has unfinished jobs in topic '{topic}', so the mirror cannot {action}. "
                + "Let workers finish the jobs, or purge them.";
        }
        if (FindRefusal(topic, term.Settings, action) is { } refusal)
        {
            return refusal;
        }
        await term.Log.Maintenance.RaiseStartOffsetAsync(start);
        return null;
    }

    /// <summary>Removes the records from an offset on, after <paramref name="save"/> has run. Returns why not, or null.</summary>
    public static async Task<string?> TryTruncateAsync(string topic, LeaderTerm term, Offset end, string action, Func<Task> save)
    {
        if (FindRefusal(topic, term.Settings, action) is null)
        {
            await save();
        }
        // Saving takes a while, and the topic may be protected by now.
        if (FindRefusal(topic, term.Settings, action) is { } refusal)
        {
            return refusal;
        }
        await term.TruncateAsync(end);
        return null;
    }

    /// <summary>Starts a copy where its original starts. The original had deleted what lies before, so the topic loses nothing.</summary>
    public static Task BeginCopyAtAsync(LeaderTerm term, Offset start) => term.Log.Maintenance.RaiseStartOffsetAsync(start);

    private static string? FindRefusal(string topic, TopicSettings settings, string action) =>
        settings.IsProtected ? Protection.Refuse(topic, action) : null;
}
