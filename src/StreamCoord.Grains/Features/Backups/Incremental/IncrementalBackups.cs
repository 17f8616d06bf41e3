using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>What the <see cref="IncrementalRun"/>s of a silo share. They run one at a time.</summary>
internal sealed partial class IncrementalBackups(
    BackupSettings settings,
    TargetObjects target,
    LeaderUploads leaders,
    TableFileUpload tables,
    TimeProvider time,
    ILogger<IncrementalBackups> logger
)
{
    // A listing costs one request for each 1,000 objects. A target with more than this is not listed for every backup.
    private const int ListedPerBackup = 50_000;

    private int _listingDebt;

    public BackupSettings Settings => settings;

    public TargetObjects Target => target;

    public LeaderUploads Leaders => leaders;

    public TableFileUpload Tables => tables;

    public TimeProvider Time => time;

    public ObjectHolds Holds { get; } = new(settings.Target, time);

    /// <summary>Whether the last backup was one that lists the objects. Unused ones are deleted at the same pace.</summary>
    public bool HasListed { get; private set; } = true;

    /// <summary>Returns the keys of a folder's objects, or null if it is not this backup's turn.</summary>
    public async Task<IReadOnlySet<string>?> ListIfDueAsync(string folder, CancellationToken stop)
    {
        _listingDebt = Math.Max(0, _listingDebt - ListedPerBackup);
        if (!(HasListed = _listingDebt == 0))
        {
            return null;
        }
        HashSet<string> keys = await settings
            .Target.ListFolderAsync($"{folder}/", stop)
            .Select(each => each.Key)
            .ToHashSetAsync(null, stop);
        _listingDebt = keys.Count;
        return keys;
    }

    public void ReportLost(string damage, bool isRepaired) =>
        LogLost(logger, damage, isRepaired ? "It was uploaded again, so they are whole." : "The next backup uploads its records again.");

    [LoggerMessage(7402, LogLevel.Warning, "{Damage} {Outcome}")]
    private static partial void LogLost(ILogger logger, string damage, string outcome);
}
