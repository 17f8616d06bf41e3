namespace StreamCoord.Replication;

/// <summary>
/// Decides whether a restarted replica may lead. Its disk may have been restored from a snapshot or lost flushed writes, so its place in
/// the in-sync set does not prove that it has every committed record. If only one disk is affected, a log that contains the log of another
/// in-sync or eligible replica, a <i>witness</i>, has them all. Pure.
/// </summary>
/// <remarks>
/// The replica claims its epoch first, and counts only the logs of replicas that know this epoch. Otherwise the previous leader could
/// commit more after the comparison, with an acknowledgement from before the restart.
/// </remarks>
public static class LogComparison
{
    /// <summary>
    /// Returns the other replicas that should have every committed record, except those whose data directory was replaced.
    /// </summary>
    public static IEnumerable<ReplicaId> FindWitnesses(ReplicaId self, InSyncSet inSync, IReadOnlySet<ReplicaId> alive) =>
        inSync
            .Members.Concat(inSync.Eligible)
            .Where(other => other.Node != self.Node && (alive.Contains(other) || alive.All(each => each.Node != other.Node)));

    /// <summary>True if there are witnesses but none is available, so that the replica must wait.</summary>
    public static bool LacksWitness(ReplicaId self, InSyncSet inSync, IReadOnlySet<ReplicaId> alive, Func<ReplicaId, bool> isAvailable) =>
        FindWitnesses(self, inSync, alive).ToArray() is [_, ..] witnesses && !witnesses.Any(isAvailable);

    /// <summary>Returns how the replica must give up its epoch, or null if its log is complete as far as the others can tell.</summary>
    /// <param name="self">The replica that has claimed the epoch.</param>
    /// <param name="log">Its log.</param>
    /// <param name="epoch">The claimed epoch.</param>
    /// <param name="inSync">The in-sync set of that epoch.</param>
    /// <param name="others">The other replicas that responded, also those out of sync.</param>
    public static Withdrawal? Decide(ReplicaId self, IReplicaLog log, LeaderEpoch epoch, InSyncSet inSync, IReadOnlyList<LogEnd> others)
    {
        var own = new LogEnd(self, log.EpochBefore(log.EndOffset), log.EndOffset, Offset.Zero);
        return FindBetter(own, log, inSync, others) is { } better
            ? new Withdrawal(better, Withdraw(own, better, epoch, inSync, others))
            : null;
    }

    /// <summary>True if a log has every record of another.</summary>
    public static bool Contains(IReplicaLog log, LogEnd other) =>
        other.EndOffset <= log.EndOffset && IsSame(other.LastEpoch, log.EpochBefore(other.EndOffset));

    private static LogEnd? FindBetter(LogEnd own, IReplicaLog log, InSyncSet inSync, IReadOnlyList<LogEnd> others)
    {
        LogEnd[] witnesses = [.. others.Where(other => inSync.MayLead(other.Replica))];
        LogEnd[] provers = [.. others.Where(other => other.CommittedOffset > log.EndOffset)];
        if (witnesses.Length == 0)
        {
            return provers.MaxBy(RankOf);
        }
        LogEnd best = witnesses.MaxBy(RankOf)!;
        if (provers.Length > 0 || witnesses.Any(witness => Continues(witness, own)))
        {
            return best;
        }
        if (witnesses.Any(witness => Contains(log, witness)))
        {
            return null;
        }
        // The logs differ. Two witnesses decide between themselves; otherwise the newer epoch wins, as in Raft.
        return witnesses.Length > 1 || IsNewer(best, own) ? best : null;
    }

    private static InSyncChange Withdraw(LogEnd own, LogEnd better, LeaderEpoch epoch, InSyncSet inSync, IReadOnlyList<LogEnd> others)
    {
        // This replica stays eligible in two cases. If the remaining witnesses are offline, the better replica needs it as its witness. If
        // there are none, it may have the only other copy of the committed records. It must be sure to lose the next comparison, so that
        // the two cannot take turns.
        ReplicaId[] remaining = [.. inSync.Members.Concat(inSync.Eligible).Except([own.Replica, better.Replica])];
        bool staysWitness =
            (remaining.Length > 0 || better.CommittedOffset <= own.EndOffset)
            && !others.Any(other => remaining.Contains(other.Replica))
            && inSync.MayLead(better.Replica)
            && (Continues(better, own) || IsNewer(better, own));
        return new InSyncChange(epoch, inSync.Version, [.. inSync.Members.Except([own.Replica]).Union([better.Replica])])
        {
            Eligible = [.. inSync.Eligible.Except([better.Replica]).Concat(staysWitness ? [own.Replica] : [])],
            Reason = $"Broker {own.Replica} left the in-sync replicas, because broker {better.Replica} has records that it lacks.",
        };
    }

    private static (LeaderEpoch, Offset) RankOf(LogEnd end) => (end.LastEpoch, end.EndOffset);

    private static bool IsNewer(LogEnd one, LogEnd other) => RankOf(one).CompareTo(RankOf(other)) > 0;

    private static bool Continues(LogEnd one, LogEnd other) => one.EndOffset > other.EndOffset && IsSame(one.LastEpoch, other.LastEpoch);

    // An epoch is unknown where retention has deleted the records. They were committed, so every log has the same.
    private static bool IsSame(LeaderEpoch one, LeaderEpoch other) =>
        one == other || one == LeaderEpoch.Unknown || other == LeaderEpoch.Unknown;
}
