namespace StreamCoord.Replication;

/// <summary>
/// Chooses the next leader of a partition that commits on a majority (ADR 0046). Up to <see cref="InSyncSet.LaggingMax"/> of its candidates
/// lack committed records, so the longest of one more logs than that has them all. Pure.
/// </summary>
/// <remarks>
/// A replica claims its epoch first, and counts only the logs of replicas that know this epoch. The previous leader then lacks a majority,
/// and cannot commit more after the comparison.
/// </remarks>
public static class Succession
{
    /// <summary>
    /// Returns the candidates that are offline or have a new data directory, if too few others are left to compare logs. Otherwise none.
    /// </summary>
    public static IReadOnlyList<ReplicaId> FindAwaited(InSyncSet inSync, IReadOnlySet<ReplicaId> alive) =>
        inSync.Candidates.Count(alive.Contains) > inSync.LaggingMax ? [] : [.. inSync.Candidates.Where(other => !alive.Contains(other))];

    /// <summary>Returns the replica that should lead, preferably the one that asks. Null if the logs do not prove any complete.</summary>
    /// <param name="own">The end of the log of the replica that has claimed the epoch.</param>
    /// <param name="log">That log.</param>
    /// <param name="inSync">The in-sync set of that epoch.</param>
    /// <param name="others">The other candidates that responded.</param>
    /// <param name="isRestAway">True if all further candidates are offline, and not just slow.</param>
    public static LogEnd? Choose(LogEnd own, IReplicaLog log, InSyncSet inSync, IReadOnlyList<LogEnd> others, bool isRestAway)
    {
        int needed = inSync.LaggingMax + 1;
        LogEnd[] all = [own, .. others];
        LogEnd[] verified = [.. all.Where(end => end.IsVerified)];
        // A restarted replica may have lost records with its disk, so one more log must make up for it. If no other is running, a loss
        // would take two machines, which is better than waiting for one that may never return.
        (LogEnd[] counted, int count) =
            verified.Length >= needed ? (verified, needed)
            : all.Length > needed ? (all, needed + 1)
            : isRestAway ? (all, needed)
            : ([], needed);
        LogEnd[] complete = FindComplete(counted, count);
        return complete.Any(end => end == own || LogComparison.Contains(log, end))
            ? own
            : complete.OrderBy(end => end.IsImpaired).FirstOrDefault();
    }

    /// <summary>
    /// True if restarted replicas show a sign that one of them is an older copy: it ends below a high watermark that another has stored,
    /// which happens only every few seconds. Records that it has lost may then be on an offline replica alone.
    /// </summary>
    public static bool SuspectsOlderCopy(IReadOnlyList<LogEnd> ends) =>
        ends.Any(one => !one.IsVerified && ends.Any(other => !other.IsVerified && one.EndOffset < other.CommittedOffset));

    private static LogEnd[] FindComplete(LogEnd[] ends, int count)
    {
        LogEnd[] credible = [.. ends.Where(end => !IsRefuted(end, ends))];
        return [.. credible.Where(end => ends.Length - credible.Count(other => IsAhead(other, end)) >= count)];
    }

    // No CRC covers a restarted replica's last epoch (ADR 0063). Nothing was committed in it if an older epoch has the same offsets, and
    // they are committed there, or in two logs, of which only one can be an older copy.
    private static bool IsRefuted(LogEnd end, LogEnd[] ends)
    {
        LogEnd[] older =
        [
            .. ends.Where(other =>
                other.LastEpoch != LeaderEpoch.Unknown && other.LastEpoch < end.LastEpoch && other.EndOffset >= end.EndOffset
            ),
        ];
        return !end.IsVerified && (older.Length > 1 || older.Any(other => other.CommittedOffset >= end.EndOffset));
    }

    // No candidate has other records where committed ones belong, so the length would do. The epoch exposes an older copy of a disk that
    // ends in replaced records. It is unknown if retention has emptied the log.
    private static bool IsAhead(LogEnd one, LogEnd other) =>
        one.LastEpoch == other.LastEpoch || one.LastEpoch == LeaderEpoch.Unknown || other.LastEpoch == LeaderEpoch.Unknown
            ? one.EndOffset > other.EndOffset
            : one.LastEpoch > other.LastEpoch;
}
