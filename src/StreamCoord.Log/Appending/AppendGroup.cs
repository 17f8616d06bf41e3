namespace StreamCoord.Log.Appending;

/// <summary>Operations that complete several appends of a group at once.</summary>
internal static class AppendGroup
{
    /// <summary>Rejects every append in the group.</summary>
    public static void RefuseAll(this List<PendingAppend> group, ErrorCode error, string message)
    {
        foreach (PendingAppend append in group)
        {
            append.Refuse(error, message);
        }
    }

    /// <summary>Counts the records of the appends that were not rejected. A mirror's batches can cover many more offsets.</summary>
    public static long CountRecords(this List<PendingAppend> group) =>
        group.Where(append => !append.IsAnswered).SelectMany(append => append.Batches).Sum(batch => (long)batch.Header.RecordCount);

    /// <summary>Rejects appends that require a different leader epoch and returns the rest.</summary>
    public static List<PendingAppend> WithoutFenced(this List<PendingAppend> group, LeaderEpoch epoch) =>
        group.Exists(append => append.OnlyEpoch is not null) ? RefuseFenced(group, epoch) : group;

    // A method of its own, because its closure would otherwise be allocated for every group.
    private static List<PendingAppend> RefuseFenced(List<PendingAppend> group, LeaderEpoch epoch)
    {
        List<PendingAppend> fenced = [.. group.Where(append => append.OnlyEpoch is { } only && only != epoch)];
        if (fenced.Count == 0)
        {
            return group;
        }
        fenced.RefuseAll(ErrorCode.FencedLeaderEpoch, $"The leader epoch has changed to {epoch}.");
        return [.. group.Except(fenced)];
    }
}
