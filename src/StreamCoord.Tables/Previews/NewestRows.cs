using System.Collections;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Maintenance;
using StreamCoord.Tables.Parquet;
using StreamCoord.Tables.Rows;
using StreamCoord.Tables.Upserts;

namespace StreamCoord.Tables.Previews;

/// <summary>Reads a page of a table's rows by descending <c>kafka_timestamp</c>, one file at a time.</summary>
internal static class NewestRows
{
    public static async Task<PrintedRows> ReadAsync(
        TableFolder folder,
        TableFile metadata,
        int skipped,
        Func<Action, Task> compute,
        CancellationToken stop
    )
    {
        IcebergTable table = await IcebergTable.ReadAsync(folder, metadata, stop);
        // One more row shows whether there is a next page.
        int count = skipped + PrintedRows.PageRows + 1;
        List<(Age Age, string?[] Cells)> rows = [];
        foreach (DataFile file in table.DataFiles.OrderByDescending(file => (file.Times?.NewestMs, file.Name.Number)))
        {
            if (rows.Count == count && (file.Times?.NewestMs ?? long.MinValue) < rows[^1].Age.TimeMs)
            {
                break;
            }
            PositionDeletes deletes = PositionDeletes.None;
            foreach (DataFile other in table.Files.Where(other => other.IsDeletes && PositionDeletes.DataOf(other) == file.Name.Number))
            {
                await ReadAsync(other, content => deletes = deletes.With(other, content));
            }
            await ReadAsync(file, content => rows.AddRange(Print(content, table.Metadata.Schema, deletes.Mark(file), count)));
            rows = [.. rows.OrderByDescending(row => row.Age).Take(count)];
        }
        return new(
            [.. table.Metadata.Schema.Children.Select(column => column.Name)],
            [.. rows.Skip(skipped).Take(PrintedRows.PageRows).Select(row => row.Cells)],
            HasOlder: rows.Count == count
        );

        async Task ReadAsync(DataFile file, Action<byte[]> take)
        {
            byte[] content = await folder.ReadAsync(file.Name, stop);
            await compute(() => FileMerge.NameDamage(file.Name, () => take(content)));
        }
    }

    // A file has its rows by partition, or as it was merged. So a first pass over three columns finds the newest.
    private static List<(Age, string?[])> Print(byte[] content, Column schema, BitArray deleted, int count)
    {
        PriorityQueue<int, Age> newest = new();
        (int row, List<int> groupStarts) = (0, []);
        var keys = new Column(0, "table", ColumnKind.Struct, [.. schema.Children.Where(column => column.Id <= KafkaColumns.Timestamp)])
        {
            IsRequired = true,
        };
        foreach (RowBuffer group in ParquetInput.Read(content, keys))
        {
            groupStarts.Add(row);
            Leaf times = group[KafkaColumns.Timestamp].Leaves[0];
            (Leaf offsets, Leaf partitions) = (group[KafkaColumns.Offset].Leaves[0], group[KafkaColumns.Partition].Leaves[0]);
            for (int i = 0, value = 0; i < group.Count; i++, row++)
            {
                long timeMs = times.Definitions[i] == times.DefinitionMax ? times.Numbers[value++] / 1_000 : long.MinValue;
                if (!deleted[row])
                {
                    newest.Enqueue(row, new(timeMs, offsets.Numbers[i], partitions.Numbers[i]));
                    _ = newest.Count > count && newest.TryDequeue(out _, out _);
                }
            }
        }
        if (newest.UnorderedItems.OrderBy(each => each.Element).ToArray() is not [var first, ..] chosen)
        {
            return [];
        }
        var dropped = new BitArray(deleted.Length, true);
        Array.ForEach(chosen, each => dropped[each.Element] = false);
        using var kept = new RowBuffer(schema);
        int number = groupStarts.FindLastIndex(start => start <= first.Element);
        foreach (RowBuffer group in ParquetInput.Read(content, schema, firstGroup: number))
        {
            kept.Append(group, dropped, groupStarts[number++]);
        }
        var printer = new RowPrinter(kept);
        return [.. chosen.Select(each => (each.Priority, printer.Next()))];
    }

    private readonly record struct Age(long TimeMs, long Offset, long Partition) : IComparable<Age>
    {
        public int CompareTo(Age other) => (TimeMs, Offset, Partition).CompareTo((other.TimeMs, other.Offset, other.Partition));
    }
}
