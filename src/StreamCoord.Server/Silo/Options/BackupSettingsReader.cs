using StreamCoord.Grains.Backups;
using StreamCoord.Silo.Backups;

namespace StreamCoord.Silo.Options;

/// <summary>Reads the options of scheduled backups, whose target may be the tier.</summary>
internal static class BackupSettingsReader
{
    private const string ScheduleKey = "Backup:Schedule";
    private const string TargetKey = "Backup:Target";

    /// <summary>Returns null if no backups are scheduled.</summary>
    /// <exception cref="StartRefusedException">A value is wrong.</exception>
    public static BackupSettings? Read(SettingsReader settings)
    {
        string? schedule = settings.Text(ScheduleKey, accepted: "a cron expression");
        string? target = settings.Text(TargetKey, accepted: "a directory, or s3://bucket/prefix");
        int keep = settings.Number("Backup:Keep", 7, 0, 100_000);
        S3Settings s3 = S3Settings.Read(settings);
        if (schedule is null)
        {
            return target is null
                ? null
                : throw new StartRefusedException($"StreamCoord:{TargetKey} needs StreamCoord:{ScheduleKey}. Set both or neither.");
        }
        string? location = target ?? TierSettings.ReadLocation(settings);
        return new BackupSettings
        {
            Schedule = BackupSchedule.TryParse(schedule)
                ?? throw SettingsReader.Refuse(
                    ScheduleKey,
                    schedule,
                    "expected a cron expression for a date that exists, such as '30 2 * * *' or @daily"
                ),
            Target = StoreLocation.Open(
                location ?? throw SettingsReader.Refuse(ScheduleKey, schedule, $"it needs StreamCoord:{TargetKey}"),
                s3
            ),
            Keep = keep,
            Location = location,
        };
    }
}
