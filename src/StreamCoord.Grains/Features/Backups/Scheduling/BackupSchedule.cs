using Cronos;

namespace StreamCoord.Grains.Backups;

/// <summary>Decides when a backup is due. Immutable.</summary>
internal sealed class BackupSchedule(CronExpression cron)
{
    /// <summary>A clock that is further behind the last backup was set back, and waiting for it would suspend the backups.</summary>
    private static readonly TimeSpan SkewMax = TimeSpan.FromHours(1);

    /// <summary>Returns null if the expression is invalid or never matches.</summary>
    public static BackupSchedule? TryParse(string text) =>
        !string.IsNullOrWhiteSpace(text)
        && CronExpression.TryParse(text.Trim(), out CronExpression? parsed)
        && parsed.GetNextOccurrence(DateTime.UnixEpoch) is not null
            ? new BackupSchedule(parsed)
            : null;

    /// <summary>Returns how long a backup has been due, or null if none is. One backup covers all missed times.</summary>
    public TimeSpan? FindOverdue(DateTimeOffset? lastSuccess, DateTimeOffset now) =>
        lastSuccess is not { } last || last - now > SkewMax ? TimeSpan.Zero
        : cron.GetNextOccurrence(last, TimeZoneInfo.Utc) is { } due && due <= now ? now - due
        : null;
}
