namespace StreamCoord.Grains.Backups;

/// <summary>Decides which incremental backups expire. Pure.</summary>
internal static class Thinning
{
    /// <summary>
    /// Keeps the newest, the first of each hour for a day, and the first of each day. Days count only if they have a backup, so neither an
    /// outage nor a jump of the clock ends the history.
    /// </summary>
    /// <param name="newestFirst">The backups, by falling number.</param>
    /// <param name="keep">How many of the newest stay.</param>
    /// <param name="keepDays">How many days before the newest backup's stay; 0 for no history.</param>
    public static StoredBackup[] FindExpired(IReadOnlyList<StoredBackup> newestFirst, int keep, int keepDays)
    {
        IEnumerable<StoredBackup> daily = FirstOfEach(newestFirst, TimeSpan.TicksPerDay).Take(keepDays + 1);
        IEnumerable<StoredBackup> hourly = FirstOfEach(newestFirst, TimeSpan.TicksPerHour)
            .TakeWhile(backup => (newestFirst[0].TakenAt - backup.TakenAt).Duration() <= TimeSpan.FromDays(1));
        return [.. newestFirst.Skip(keep).Except(keepDays == 0 ? [] : daily.Concat(hourly))];
    }

    private static IEnumerable<StoredBackup> FirstOfEach(IReadOnlyList<StoredBackup> newestFirst, long ticks) =>
        newestFirst.Where(
            (backup, at) => at == newestFirst.Count - 1 || newestFirst[at + 1].TakenAt.UtcTicks / ticks != backup.TakenAt.UtcTicks / ticks
        );
}
