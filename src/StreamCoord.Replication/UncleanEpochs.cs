namespace StreamCoord.Replication;

/// <summary>
/// An unclean election raises the leader epoch to the next multiple of <see cref="Step"/>. A replica that returns at any later time can
/// therefore tell from the epoch alone that an operator has accepted the loss of committed records. Pure.
/// </summary>
public static class UncleanEpochs
{
    /// <summary>Far more epochs than a partition normally has, and leaves room for 21,474 unclean elections.</summary>
    public const int Step = 100_000;

    /// <summary>The first epochs of each step are left to an unclean election and its successors. A restore skips them.</summary>
    public const int ElectedMax = 1_000;

    /// <summary>True if a log with this epoch has ever given up history.</summary>
    public static bool FollowsLoss(LeaderEpoch epoch) => epoch.Value >= Step;

    /// <summary>True if an epoch's history began with an unclean election, and not with a restore.</summary>
    public static bool FollowsElection(LeaderEpoch epoch) => FollowsLoss(epoch) && epoch.Value % Step < ElectedMax;

    /// <summary>Returns the epoch of an unclean election that follows this epoch.</summary>
    public static LeaderEpoch After(LeaderEpoch epoch) => new(checked(((epoch.Value / Step) + 1) * Step));

    /// <summary>Returns the last epoch before that election. Where it ends in a log, the history of this epoch ends.</summary>
    public static LeaderEpoch LastOf(LeaderEpoch epoch) => new(After(epoch).Value - 1);

    /// <summary>
    /// Returns the epoch to claim in place of <paramref name="next"/>. Ordinary elections must not run into those of an unclean one, which
    /// put open transactions in doubt. They skip the <see cref="LastOf"/> epoch too, so that only a deliberate claim follows it.
    /// </summary>
    public static LeaderEpoch Avoid(LeaderEpoch next) => next.Value % Step == Step - 1 ? new(After(next).Value + ElectedMax) : next;

    /// <summary>True for the epoch of an unclean election.</summary>
    public static bool Contains(LeaderEpoch epoch) => epoch.Value > 0 && epoch.Value % Step == 0;

    /// <summary>True if there was an unclean election after one epoch, up to and including another.</summary>
    public static bool IsBetween(LeaderEpoch older, LeaderEpoch newer) => newer.Value / Step > older.Value / Step;
}
