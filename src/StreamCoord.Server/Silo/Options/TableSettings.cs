using StreamCoord.Tables;

namespace StreamCoord.Silo.Options;

/// <summary>Reads the <c>Tables</c> options.</summary>
internal static class TableSettings
{
    private const int MiB = 1024 * 1024;

    public static TableOptions Read(SettingsReader settings)
    {
        var defaults = new TableOptions();
        return new TableOptions
        {
            CommitIntervalMs = settings.Number("Tables:CommitIntervalMs", defaults.CommitIntervalMs, 1_000, int.MaxValue),
            FreshWaitMs = settings.Number("Tables:FreshWaitMs", defaults.FreshWaitMs, 0, 600_000),
            CommitBytes = settings.Number("Tables:CommitBytes", defaults.CommitBytes, MiB, 256 * MiB),
            FileBytes = settings.Number("Tables:FileBytes", defaults.FileBytes, MiB, 256 * MiB),
            SnapshotsKept = settings.Number("Tables:SnapshotsKept", defaults.SnapshotsKept, 1, 10_000),
            SnapshotRetentionMs = settings.Number("Tables:SnapshotRetentionMs", defaults.SnapshotRetentionMs, 0, long.MaxValue),
            DeleteDelayMs = settings.Number("Tables:DeleteDelayMs", defaults.DeleteDelayMs, 100, int.MaxValue),
            RetentionWaitBytes = settings.Number("Tables:RetentionWaitBytes", defaults.RetentionWaitBytes, 0, long.MaxValue),
            UpsertKeysMax = settings.Number("Tables:UpsertKeysMax", defaults.UpsertKeysMax, 1, 1_000_000_000),
        };
    }
}
