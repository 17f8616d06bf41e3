using StreamCoord.Log.Tiering;

namespace StreamCoord.Grains.Backups;

/// <summary>An object or page that a backup leads to. It has either an entry or a part. Immutable.</summary>
/// <param name="Owner">The text of its partition, or <see cref="FilePrefix"/> and the path of its file.</param>
/// <param name="Entry">Its entry, if it belongs to a partition.</param>
/// <param name="Part">The part of the file.</param>
internal sealed record ListedObject(string Owner, TierEntry? Entry, StoredBytes? Part)
{
    /// <summary>Sorts after the text of every partition.</summary>
    public const string FilePrefix = $"{BackupCopies.FilesRoot}/";

    public string Key => Entry?.Key ?? Part!.Key;

    /// <summary>The size of its records or bytes. A page counts as 0.</summary>
    public long SizeBytes => Part?.SizeBytes ?? (Entry!.Level == 0 ? Entry.SizeBytes : 0);

    /// <summary>Lists the objects by owner and offset. A lost page is listed, but what it leads to is not.</summary>
    /// <param name="objects">Reads the pages.</param>
    /// <param name="copies">What the backup leads to.</param>
    /// <param name="isWanted">Sees the owner, and the entry if there is one. A page that is not wanted is not opened.</param>
    /// <param name="lost">Receives each page that is missing or damaged, and the description of that.</param>
    public static async IAsyncEnumerable<ListedObject> ListAsync(
        BackupObjects objects,
        BackupCopies copies,
        Func<string, TierEntry?, bool> isWanted,
        Action<ListedObject, string>? lost = null
    )
    {
        foreach ((string owner, LogCopy copy) in copies.Partitions.OrderBy(each => each.Key, StringComparer.Ordinal))
        {
            await foreach (
                TierEntry entry in objects.WalkAsync(
                    copy.Entries,
                    entry => isWanted(owner, entry),
                    (page, damage) => lost?.Invoke(new(owner, page, null), damage)
                )
            )
            {
                yield return new(owner, entry, null);
            }
        }
        foreach ((string path, StoredBytes[] parts) in copies.Files.OrderBy(each => each.Key, StringComparer.Ordinal))
        {
            foreach (StoredBytes part in isWanted(FilePrefix + path, null) ? parts : [])
            {
                yield return new(FilePrefix + path, null, part);
            }
        }
    }

    /// <summary>Names the backups that need an object, which are consecutive.</summary>
    public static string DescribeNeed(IReadOnlyList<string> backups) =>
        backups is [var only] ? $"The backup {only} needs it." : $"The {backups.Count} backups from {backups[0]} to {backups[^1]} need it.";

    /// <summary>Says what it holds, at the start of a sentence.</summary>
    public string Describe(BackupManifest? backup) =>
        Entry is not null && TierPartition.TryParse(Owner) is { } partition
            ? $"Offsets {Entry.From} to {Entry.Next - 1} of "
                + $"{backup?.Topics.FirstOrDefault(topic => topic.TopicId == partition.TopicId.Value)?.Name ?? $"{partition.TopicId}"}"
                + $"-{partition.Partition}"
            : $"The file '{Owner}'";

    public Task<string?> FindDamageAsync(BackupObjects objects, bool isQuick, CancellationToken stop) =>
        Entry is null ? objects.FindDamageAsync(Part!, isQuick, stop) : objects.FindDamageAsync(Entry, isQuick, stop);
}
