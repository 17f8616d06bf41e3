using System.Security.Cryptography;
using System.Text.Json.Serialization;

namespace StreamCoord.Grains.Backups;

/// <summary>What all silos know about the scheduled backups. Immutable.</summary>
/// <param name="LastSuccess">When the last backup completed.</param>
/// <param name="Pending">The archive that a controller has begun. It may be missing, partial or complete.</param>
/// <param name="Error">Why the last attempt failed; null if it succeeded.</param>
/// <param name="Verified">The newest archive that was read back intact.</param>
internal sealed record BackupProgress(
    DateTimeOffset? LastSuccess = null,
    string? Pending = null,
    string? Error = null,
    string? Verified = null
)
{
    /// <summary>The znode that stores it.</summary>
    public const string Path = "/streamcoord/backup_schedule";

    /// <summary>What the names of this cluster's archives have in place of the cluster id, if another cluster uses that.</summary>
    public string? Series { get; init; }

    /// <summary>The archive whose deletion is decided, and may be unfinished.</summary>
    public string? Deleting { get; init; }

    /// <summary>Why an archive that was due for deletion is still there; null if there is none.</summary>
    public string? Undeleted { get; init; }

    /// <summary>Why the objects of a backup could not be locked for as long as its archive, or null.</summary>
    public string? LockFailure { get; init; }

    /// <summary>What the last backup needs from the tier, but did not find there; null if nothing is missing.</summary>
    public string? Gap { get; init; }

    /// <summary>What could not be put into the last backup; null if it is whole.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? ArchiveGap { get; init; }

    /// <summary>
    /// The same for the pending archive. Its attempt may end right after the upload, so this is saved before the archive is completed.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? PendingGap { get; init; }

    /// <summary>The newest archive of a target that was then found without it and without a claim, as if its mount were missing.</summary>
    public VanishedBackup? Vanished { get; init; }

    /// <summary>Whether the newest backup may refer to another cluster's folder of the tier. Another follows once that is copied.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool NeedsOldFolder { get; init; }

    /// <summary>For each encryption key, the number of the newest verified archive that has it. Null if none is encrypted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, long>? KeyUses { get; init; }

    /// <summary>Null unless the series has had incremental backups.</summary>
    public IncrementalProgress? Incremental { get; init; }

    /// <summary>Begins a series of archives that no other cluster has.</summary>
    public static BackupProgress NewSeries(string clusterId) =>
        new() { Series = $"{clusterId}-{RandomNumberGenerator.GetHexString(8, lowercase: true)}" };

    /// <summary>Makes the pending archive the last backup.</summary>
    public BackupProgress WithCompleted(DateTimeOffset at) =>
        this with
        {
            LastSuccess = at,
            ArchiveGap = PendingGap,
            Pending = null,
            PendingGap = null,
        };

    /// <summary>Notes an archive's key, and forgets the keys that only archives before the oldest one had.</summary>
    public BackupProgress WithKeyUse(string keyId, long number, long oldest) =>
        this with
        {
            KeyUses = new Dictionary<string, long>(KeyUses?.Where(use => use.Value >= oldest) ?? []) { [keyId] = number },
        };

    /// <summary>Returns where the target has the claims on a series.</summary>
    public static string ClaimsOf(string series) => $".{StoredBackup.Prefix}{Uri.EscapeDataString(series)}.owner/";
}

/// <summary>An archive that its target has lacked since a point in time.</summary>
internal sealed record VanishedBackup(string Name, DateTimeOffset Since);
