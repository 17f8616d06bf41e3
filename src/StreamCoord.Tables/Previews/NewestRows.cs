using System.Collections;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Maintenance;
using StreamCoord.Tables.Parquet;
using StreamCoord.Tables.Rows;
using StreamCoord.Tables.Upserts;

namespace StreamCoord.Tables.Previews;

/// <summary>Reads the last rows of a table's newest files, one file at a time.</summary>
internal static class NewestRows
{
    private const int RowsMax = 10;

    public static async Task<PrintedRows> ReadAsync(
        TableFolder folder,
        TableFile metadata,
        Func<Action, Task> compute,
        CancellationToken stop
    )
    {
        IcebergTable table = await IcebergTable.ReadAsync(folder, metadata, stop);
        List<string?[]> rows = [];
        foreach (
            DataFile file in table
                .DataFiles.OrderByDescending(file => (file.Times?.NewestMs, file.Name.Number))
                .Take(RowsMax)
                .TakeWhile(_ => rows.Count < RowsMax)
        )
        {
            PositionDeletes deletes = PositionDeletes.None;
            foreach (DataFile other in table.Files.Where(other => other.IsDeletes && PositionDeletes.DataOf(other) == file.Name.Number))
            {
                await ReadAsync(other, content => deletes = deletes.With(other, content));
            }
            await ReadAsync(file, content =>
                rows.AddRange(Print(content, table.Metadata.Schema, deletes.Mark(file), RowsMax - rows.Count))
            );
        }
        return new([.. table.Metadata.Schema.Children.Select(column => column.Name)], rows);

        async Task ReadAsync(DataFile file, Action<byte[]> take)
        {
            byte[] content = await folder.ReadAsync(file.Name, stop);
            await compute(() => FileMerge.NameDamage(file.Name, () => take(content)));
        }
    }

    // The last row comes first.
    private static string?[][] Print(byte[] content, Column schema, BitArray dropped, int count)
    {
        for (int row = dropped.Length - 1; row >= 0; row--)
        {
            dropped[row] = dropped[row] || count-- <= 0;
        }
        using var last = new RowBuffer(schema);
        foreach (RowBuffer group in ParquetInput.Read(content, schema, firstGroup: ^1))
        {
            last.Append(group, dropped, dropped.Length - group.Count);
        }
        var printer = new RowPrinter(last);
        return [.. Enumerable.Range(0, last.Count).Select(_ => printer.Next()).ToList().AsEnumerable().Reverse()];
    }
}
