using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>The objects that an incremental backup, or the draft of one, leads to. Immutable.</summary>
/// <param name="KeyId">The key that has encrypted all of them; null if they are plain.</param>
/// <param name="Partitions">The records, by the text of their <see cref="TierPartition"/>.</param>
/// <param name="Tiered">The records that are left in the tier, by the same text.</param>
/// <param name="Files">The parts of the files of tables in the data directory, by their path below <see cref="FilesRoot"/>.</param>
internal sealed partial record BackupCopies(
    string? KeyId,
    IReadOnlyDictionary<string, LogCopy> Partitions,
    IReadOnlyDictionary<string, UploadedPart> Tiered,
    IReadOnlyDictionary<string, StoredBytes[]> Files
)
{
    /// <summary>Where a data directory has its tables.</summary>
    public const string FilesRoot = "tables";

    private const int PartBytesMax = 512 * 1024 * 1024;

    /// <summary>False if a reader would leave its folders, or take memory without a bound.</summary>
    [JsonIgnore]
    public bool IsValid =>
        Partitions.Values.All(copy =>
            copy is not null && copy.Entries.All(entry => entry is not null && IsPart(entry.Key, entry.IndexBytes))
        )
        && Tiered.Values.All(part => part is not null)
        && Files.All(file => IsPath(file.Key) && file.Value?.All(part => part is not null && IsPart(part.Key, part.SizeBytes)) == true);

    /// <summary>The size of the records and files.</summary>
    [JsonIgnore]
    public long SizeBytes =>
        Partitions.Values.Sum(copy => copy.Entries.Sum(entry => entry.SizeBytes))
        + Files.Values.Sum(parts => parts.Sum(part => (long)part.SizeBytes));

    [GeneratedRegex(@"^(?!\.\.?(/|\z))[^/\\:\0]+(/(?!\.\.?(/|\z))[^/\\:\0]+)*\z")]
    private static partial Regex RelativePath { get; }

    public static BackupCopies None(string? keyId) =>
        new(keyId, new Dictionary<string, LogCopy>(), new Dictionary<string, UploadedPart>(), new Dictionary<string, StoredBytes[]>());

    /// <summary>Returns where the target has the objects of a series of backups.</summary>
    public static string FolderOf(string series) => $"objects-{Uri.EscapeDataString(series)}";

    public static IReadOnlyDictionary<string, T> Sorted<T>(IEnumerable<KeyValuePair<string, T>> items) =>
        new SortedDictionary<string, T>(items.ToDictionary(), StringComparer.Ordinal);

    public static bool IsPath(string path) => RelativePath.IsMatch(path);

    private static bool IsPart(string key, int sizeBytes) => IsPath(key) && sizeBytes is >= 0 and <= PartBytesMax;
}
