using System.Collections.Immutable;
using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Iceberg;

/// <summary>The content of a metadata file. Immutable.</summary>
/// <param name="Uuid">The table's id for readers.</param>
/// <param name="Location">The start of its files' paths.</param>
/// <param name="Schema">The current schema.</param>
internal sealed record TableMetadata(Guid Uuid, string Location, Column Schema)
{
    public int SchemaId { get; init; }

    /// <summary>The JSON of the current schema and of those of the snapshots, by id.</summary>
    public ImmutableSortedDictionary<int, string> Schemas { get; init; } = ImmutableSortedDictionary<int, string>.Empty;

    /// <summary>Oldest first. The last is the current one.</summary>
    public ImmutableList<Snapshot> Snapshots { get; init; } = [];

    public long UpdatedMs { get; init; }

    /// <summary>Whether manifests may have partitions and counts of NaN, which an older silo would misread.</summary>
    public bool IsExtended { get; init; }

    /// <summary>That of new files.</summary>
    public Partitioning Partitioning { get; init; }

    /// <summary>All that files may have.</summary>
    public ImmutableSortedSet<Partitioning> Specs { get; init; } = [Partitioning.None];

    public Snapshot? Current => Snapshots.IsEmpty ? null : Snapshots[^1];

    /// <summary>The catalog serves files at this location, wherever they are stored. So a table can move without a rewrite.</summary>
    public static string LocationOf(string topic, string table) => $"s3://iceberg/files/{topic}/{table}";

    public TableMetadata WithPartitioning(Partitioning? unit) =>
        unit is { } next ? this with { IsExtended = true, Partitioning = next, Specs = Specs.Add(next) } : this;

    public TableMetadata WithSchema(Column schema)
    {
        int id =
            Schemas.TryGetValue(SchemaId, out string? current) && current != SchemaJson.Write(schema, SchemaId) ? SchemaId + 1 : SchemaId;
        return this with { Schema = schema, SchemaId = id, Schemas = Schemas.SetItem(id, SchemaJson.Write(schema, id)) };
    }

    /// <summary>Removes the oldest snapshots, but never the last. Also returns the files that only they used.</summary>
    public (TableMetadata Metadata, IEnumerable<TableFile> Unused) Expire(int count)
    {
        if (count == 0)
        {
            return (this, []);
        }
        ImmutableList<Snapshot> kept = Snapshots.RemoveRange(0, count).SetItem(0, Snapshots[count] with { Retired = [] });
        return (
            this with
            {
                Snapshots = kept,
                Schemas = Schemas.RemoveRange(Schemas.Keys.Where(id => id < kept[0].SchemaId)),
            },
            Snapshots.Take(count + 1).SelectMany(snapshot => snapshot.Retired)
        );
    }
}

/// <summary>One version of a table. Immutable.</summary>
internal sealed record Snapshot(long Id, long? ParentId, long Sequence, long TimestampMs, int SchemaId, TableFile ManifestList)
{
    /// <summary>The operation and Iceberg's counts.</summary>
    public required IReadOnlyDictionary<string, string> Summary { get; init; }

    /// <summary>The files that earlier snapshots use, and this and later ones do not.</summary>
    public required IReadOnlyList<TableFile> Retired { get; init; }
}
