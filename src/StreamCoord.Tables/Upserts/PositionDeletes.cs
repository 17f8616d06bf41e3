using System.Collections;
using System.Collections.Immutable;
using System.Text;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Parquet;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Upserts;

/// <summary>The delete files of a table, with their content. Each belongs to one data file, as Polars requires. Immutable.</summary>
internal sealed class PositionDeletes
{
    private const int PathId = 2_147_483_546;
    private const int PositionId = 2_147_483_545;
    private const int RowGroupRows = 100_000;

    // Writing this many positions again costs less than another file does.
    private const int AbsorbedRows = 10_000;

    public static readonly Column Schema = KafkaColumns.Initial with
    {
        Children =
        [
            new Column(PathId, "file_path", ColumnKind.String) { IsRequired = true },
            new Column(PositionId, "pos", ColumnKind.Long) { IsRequired = true },
        ],
    };

    // By the number of the data file, oldest first. Each is more than twice as large as the next, so there are few.
    private readonly ImmutableDictionary<long, DeleteFile[]> _byData;

    private PositionDeletes(ImmutableDictionary<long, DeleteFile[]> byData) => _byData = byData;

    public static PositionDeletes None { get; } = new([]);

    /// <summary>Returns the number of a delete file's data file.</summary>
    public static long DataOf(DataFile deletes) => TableFile.Parse(Encoding.UTF8.GetString(deletes.Metrics[0].Lower!)).Number;

    /// <summary>Adds a committed delete file.</summary>
    public PositionDeletes With(DataFile file, byte[] content)
    {
        long data = DataOf(file);
        int[] positions =
        [
            .. ParquetInput
                .Read(content, Schema with { Children = Schema.Children[1..] })
                .SelectMany(group => group.Leaves[0].Numbers.ToArray(), (_, position) => (int)position),
        ];
        return new(_byData.SetItem(data, [.. Of(data), new(file, positions)]));
    }

    public long CountLive(DataFile data) => data.Rows - Of(data.Name.Number).Sum(file => file.Positions.Length);

    /// <summary>Marks a data file's deleted rows.</summary>
    public BitArray Mark(DataFile data)
    {
        var deleted = new BitArray((int)data.Rows);
        foreach (int position in Of(data.Name.Number).SelectMany(file => file.Positions))
        {
            deleted[position] = true;
        }
        return deleted;
    }

    /// <summary>Adds the deletion of rows to a change. A data file without rows left is removed instead, with its delete files.</summary>
    /// <param name="table">The table before the change.</param>
    /// <param name="change">The data files that are added and removed.</param>
    /// <param name="rows">Rows that are not deleted yet.</param>
    /// <param name="files">Receives the new delete files.</param>
    public (PositionDeletes Deletes, TableChange Change) Apply(
        IcebergTable table,
        TableChange change,
        IEnumerable<RowRef> rows,
        NewFiles files
    )
    {
        ILookup<long, int> fresh = rows.ToLookup(row => row.File, row => row.Position);
        (List<DataFile> added, List<DataFile> removed, var byData) = ([.. change.Added], [.. change.Removed], _byData.ToBuilder());
        foreach (DataFile data in table.DataFiles.Concat(change.Added).Where(data => fresh.Contains(data.Name.Number)))
        {
            (List<int> positions, List<DeleteFile> kept) = ([.. fresh[data.Name.Number]], [.. Of(data.Name.Number)]);
            if (positions.Count == CountLive(data))
            {
                removed.AddRange(added.Remove(data) ? [] : [data]);
                continue;
            }
            while (kept is [.., var last] && last.Positions.Length <= Math.Max(2 * positions.Count, AbsorbedRows))
            {
                positions.AddRange(last.Positions);
                removed.Add(last.File);
                kept.Remove(last);
            }
            DeleteFile written = Write(data.Name.In(table.Metadata.Location), [.. positions.Order()], files);
            added.Add(written.File);
            byData[data.Name.Number] = [.. kept, written];
        }
        foreach (DataFile data in removed.FindAll(file => !file.IsDeletes))
        {
            removed.AddRange(Of(data.Name.Number).Select(file => file.File));
            byData.Remove(data.Name.Number);
        }
        return (new(byData.ToImmutable()), change with { Added = added, Removed = removed });
    }

    private static DeleteFile Write(string dataPath, int[] positions, NewFiles files)
    {
        byte[] path = Encoding.UTF8.GetBytes(dataPath);
        using var output = new ParquetOutput(Schema);
        foreach (int[] some in positions.Chunk(RowGroupRows))
        {
            using var rows = new RowBuffer(Schema);
            foreach (int position in some)
            {
                rows.Leaves[0].AddBytes(path);
                rows.Leaves[1].AddNumber(position);
            }
            rows.Count = some.Length;
            output.AddRowGroup(rows);
        }
        // Equal bounds tell a reader that the file concerns no other data file.
        return new(
            files.Add(output.Finish() with { Metrics = [new(PathId, positions.Length, 0, path, path)] }, isDeletes: true),
            positions
        );
    }

    private DeleteFile[] Of(long data) => _byData.GetValueOrDefault(data, []);

    private sealed record DeleteFile(DataFile File, int[] Positions);
}
