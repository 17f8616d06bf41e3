namespace StreamCoord.Tables.Iceberg;

/// <summary>Numbered as in a manifest.</summary>
internal enum EntryStatus
{
    Existing,
    Added,
    Deleted,
}

/// <summary>A file in a manifest, with the snapshot that added or deleted it, and the sequence number at which it was added.</summary>
internal sealed record ManifestEntry(EntryStatus Status, long SnapshotId, long Sequence, DataFile File);

/// <summary>A manifest of data files or of delete files, and the snapshot that wrote it. Immutable; equal only to itself.</summary>
internal sealed class Manifest(TableFile name, long snapshotId, long sequence, IReadOnlyList<ManifestEntry> entries)
{
    public TableFile Name => name;

    public long SnapshotId => snapshotId;

    public long Sequence => sequence;

    /// <summary>Never empty.</summary>
    public IReadOnlyList<ManifestEntry> Entries => entries;

    public IReadOnlyList<ManifestEntry> Live { get; } = [.. entries.Where(entry => entry.Status != EntryStatus.Deleted)];

    public bool IsDeletes => entries[0].File.IsDeletes;
}
