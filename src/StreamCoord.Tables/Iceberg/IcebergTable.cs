using System.Globalization;
using System.IO.Hashing;
using System.Text;
using StreamCoord.Clocks;
using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Iceberg;

/// <summary>The current version of one Iceberg table, with all its manifests. Immutable.</summary>
/// <param name="Metadata">Its metadata.</param>
/// <param name="File">The file that has it; null before the first commit.</param>
/// <param name="Manifests">Those of the current snapshot.</param>
internal sealed record IcebergTable(TableMetadata Metadata, TableFile? File, IReadOnlyList<Manifest> Manifests)
{
    // A commit rewrites the one manifest that has fewer files, and those from which it removes one.
    private const int ManifestFiles = 128;

    // Each commit writes all snapshots again, so no grace keeps more than these.
    private const int SnapshotsMax = 2_000;

    /// <summary>The data files and the delete files.</summary>
    public IEnumerable<DataFile> Files => Manifests.SelectMany(manifest => manifest.Live).Select(entry => entry.File);

    public IEnumerable<DataFile> DataFiles => Files.Where(file => !file.IsDeletes);

    public static async Task<IcebergTable> ReadAsync(TableFolder folder, TableFile file, CancellationToken stop)
    {
        TableMetadata metadata = MetadataFile.Read(await folder.ReadAsync(file, stop));
        List<Manifest> manifests = [];
        if (metadata.Current is { ManifestList: var list })
        {
            foreach (var some in ManifestListFile.Read(await folder.ReadAsync(list, stop)).Chunk(TableFolder.Concurrency))
            {
                byte[][] contents = await Task.WhenAll(some.Select(each => folder.ReadAsync(each.Name, stop)));
                manifests.AddRange(
                    some.Zip(contents, (each, content) =>
                        new Manifest(each.Name, each.SnapshotId, each.Sequence, ManifestFile.Read(content, each.Unit))
                    )
                );
            }
        }
        return new(metadata, file, manifests);
    }

    /// <summary>Returns how many of the oldest snapshots are due. They go in groups, so that few commits record a deletion.</summary>
    public int CountExpired(TableOptions options, ClockReading now)
    {
        int count = Metadata.Snapshots.Count;
        int surplus = Math.Min(count - options.SnapshotsKept, Math.Max(CountOlderThan(options.SnapshotGraceMs - 1), count - SnapshotsMax));
        return Math.Max(surplus > options.SnapshotsKept / 5 ? surplus : 0, CountOlderThan(options.SnapshotRetentionMs));

        int CountOlderThan(long ageMs) => Metadata.Snapshots.Skip(1).TakeWhile(next => now.AgeMs(next.TimestampMs) > ageMs).Count();
    }

    /// <summary>Returns the next version, or this one if nothing changes.</summary>
    /// <param name="change">The change.</param>
    /// <param name="files">Receives the new manifests and metadata.</param>
    /// <param name="unused">Receives the files that no snapshot uses any more.</param>
    /// <param name="options">Says which snapshots expire.</param>
    /// <param name="now">The time.</param>
    public IcebergTable Apply(TableChange change, NewFiles files, List<TableFile> unused, TableOptions options, ClockReading now)
    {
        bool hasNewSchema = File is null || (change.Schema is not null && !ReferenceEquals(change.Schema, Metadata.Schema));
        if (!hasNewSchema && change is { HasFiles: false, DropsHistory: false, Partitioning: null } && CountExpired(options, now) == 0)
        {
            return this;
        }
        // Readers refuse a history whose times go back.
        TableMetadata metadata = (hasNewSchema ? Metadata.WithSchema(change.Schema ?? Metadata.Schema) : Metadata).WithPartitioning(
            change.Partitioning
        ) with
        {
            UpdatedMs = Math.Max(now.NowMs, Metadata.UpdatedMs),
        };
        IcebergTable next = this with { Metadata = metadata };
        bool hasNewColumns = hasNewSchema && Manifests.Count > 0 && KindsOf(metadata).Except(KindsOf(Metadata)).Any();
        if (change.HasFiles || hasNewColumns)
        {
            next = next.AddSnapshot(change.HasFiles ? change : change with { IsRewrite = true }, hasNewColumns, files);
        }
        else if (File is not null)
        {
            unused.Add(File);
        }
        (metadata, IEnumerable<TableFile> expired) = next.Metadata.Expire(
            change.DropsHistory ? Math.Max(next.Metadata.Snapshots.Count - 1, 0) : next.CountExpired(options, now)
        );
        unused.AddRange(expired);
        return next with { Metadata = metadata, File = files.Add(MetadataFile.Write(metadata), TableFile.Metadata) };
    }

    private static IEnumerable<(int, ColumnKind)> KindsOf(TableMetadata table) =>
        table.Schema.All.Select(column => (column.Id, column.Kind));

    // After a column is added or widened, all manifests are written again for its metrics.
    private IcebergTable AddSnapshot(TableChange change, bool hasNewColumns, NewFiles files)
    {
        Snapshot? parent = Metadata.Current;
        long sequence = (parent?.Sequence ?? 0) + 1;
        // The name of the last metadata file is unique, also among the copies of a cluster.
        long id = (long)(XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{Metadata.Uuid}/{File}")) >> 1);
        HashSet<DataFile> removed = [.. change.Removed];
        HashSet<(bool, Partitioning)> changedKinds = [.. change.Added.Concat(removed).Select(KindOf)];
        Manifest[] replaced = [.. Manifests.Where(IsReplaced)];
        ManifestEntry[] entries =
        [
            .. replaced
                .SelectMany(manifest => manifest.Live)
                .Select(entry =>
                    removed.Contains(entry.File)
                        ? entry with
                        {
                            Status = EntryStatus.Deleted,
                            SnapshotId = id,
                        }
                        : entry with
                        {
                            Status = EntryStatus.Existing,
                        }
                ),
            .. change.Added.Select(file => new ManifestEntry(EntryStatus.Added, id, sequence, file)),
        ];
        Manifest[] manifests =
        [
            .. Manifests.Except(replaced),
            .. Split(entries)
                .Select(some => new Manifest(files.Add(ManifestFile.Write(Metadata, some), TableFile.Avro), id, sequence, some)),
        ];
        TableFile list = files.Add(ManifestListFile.Write(Metadata, id, sequence, manifests), TableFile.Avro);
        TableFile?[] retired =
        [
            File,
            parent?.ManifestList,
            .. replaced.Select(manifest => manifest.Name),
            .. removed.Select(file => file.Name),
        ];
        IcebergTable next = this with { Manifests = manifests };
        var snapshot = new Snapshot(id, parent?.Id, sequence, Metadata.UpdatedMs, Metadata.SchemaId, list)
        {
            Summary = next.Summarize(change),
            Retired = [.. retired.OfType<TableFile>()],
        };
        return next with { Metadata = Metadata with { Snapshots = Metadata.Snapshots.Add(snapshot) } };

        bool IsReplaced(Manifest manifest) =>
            hasNewColumns
            || manifest.Live.Count == 0
            || (
                changedKinds.Contains(KindOf(manifest.Entries[0].File))
                && (manifest.Live.Count < ManifestFiles || manifest.Live.Any(entry => removed.Contains(entry.File)))
            );
    }

    // Each kind has its own manifests.
    private static (bool, Partitioning) KindOf(DataFile file) => (file.IsDeletes, file.Period.Unit);

    // The entries of removed files do not count towards a manifest's size.
    private static IEnumerable<ManifestEntry[]> Split(ManifestEntry[] entries)
    {
        foreach (IEnumerable<ManifestEntry> kind in entries.GroupBy(entry => KindOf(entry.File)))
        {
            ILookup<bool, ManifestEntry> byRemoval = kind.ToLookup(entry => entry.Status == EntryStatus.Deleted);
            ManifestEntry[][] chunks = [.. byRemoval[false].Chunk(ManifestFiles).DefaultIfEmpty([])];
            foreach (ManifestEntry[] chunk in chunks[..^1].Append([.. chunks[^1], .. byRemoval[true]]))
            {
                yield return chunk;
            }
        }
    }

    private Dictionary<string, string> Summarize(TableChange change)
    {
        (string, long)[] counts =
        [
            ("added-data-files", change.Added.Count(file => !file.IsDeletes)),
            ("added-records", change.Added.Sum(file => file.IsDeletes ? 0 : file.Rows)),
            ("total-data-files", DataFiles.Count()),
            ("total-records", DataFiles.Sum(file => file.Rows)),
            ("total-files-size", Files.Sum(file => (long)file.Name.SizeBytes)),
            ("total-delete-files", Files.Count(file => file.IsDeletes)),
            ("total-position-deletes", Files.Sum(file => file.IsDeletes ? file.Rows : 0)),
            ("total-equality-deletes", 0),
        ];
        return counts
            .Select(count => (count.Item1, count.Item2.ToString(CultureInfo.InvariantCulture)))
            .Prepend(("operation", change.Operation))
            .ToDictionary();
    }
}
