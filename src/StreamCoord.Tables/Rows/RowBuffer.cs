using System.Collections;
using StreamCoord.Schemas.Formats;
using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Rows;

/// <summary>Rows of one schema in memory, column by column. Owns pooled memory. Not thread-safe.</summary>
internal sealed class RowBuffer : IDisposable
{
    /// <summary>A few bytes of Avro can stand for billions of list items.</summary>
    public static readonly int RowBytesMax = (int)Math.Min(64 * 1024 * 1024, TableOptions.HeapBytes / 16);

    private readonly ColumnWriter _root;
    private readonly Dictionary<int, ColumnWriter> _byId = [];

    // What the current row has taken for list items and bytes.
    private long _rowBytes;

    public RowBuffer(Column schema) => Index(_root = new ColumnWriter(this, schema, 0, 0));

    public Column Schema => _root.Column;

    public Leaf[] Leaves => _root.Leaves;

    public int Count { get; set; }

    /// <summary>About the memory of the complete rows.</summary>
    public long SizeBytes { get; private set; }

    public ColumnWriter this[int columnId] => _byId[columnId];

    public ColumnWriter? Find(int columnId) => _byId.GetValueOrDefault(columnId);

    public static SchemaException TooLarge() => new($"As a row, the record would take more than {RowBytesMax / 1024 / 1024} MiB.");

    /// <exception cref="SchemaException">The row is too large.</exception>
    public void Spend(int sizeBytes)
    {
        if ((_rowBytes += sizeBytes) > RowBytesMax && !IsUnbounded)
        {
            throw TooLarge();
        }
    }

    /// <summary>True if rows are no larger than their records, and must never be refused.</summary>
    public bool IsUnbounded { get; init; }

    public void EndRow()
    {
        _root.End();
        SizeBytes += _rowBytes + Leaves.Length * Leaf.EntryBytes;
        (Count, _rowBytes) = (Count + 1, 0);
    }

    /// <summary>Removes what was written since the last complete row.</summary>
    public void DropRow()
    {
        _root.Reset();
        _rowBytes = 0;
        Array.ForEach(Leaves, leaf => leaf.Truncate(Count));
    }

    /// <summary>Copies the rows of a buffer with this or an earlier schema. A column that is empty there is filled with nulls.</summary>
    /// <param name="source">The other buffer.</param>
    /// <param name="dropped">Marks the rows to leave out; null for none.</param>
    /// <param name="firstRow">The position in <paramref name="dropped"/> of the source's first row.</param>
    public void Append(RowBuffer source, BitArray? dropped = null, int firstRow = 0)
    {
        Append(_root, _root);
        (Count, SizeBytes) = (Leaves[0].Rows, Leaves.Sum(leaf => leaf.SizeBytes));

        void Append(ColumnWriter column, ColumnWriter parent)
        {
            if (FindFilled(column) is not { } filled)
            {
                if (FindFilled(parent) is { } sibling)
                {
                    Array.ForEach(column.Leaves, leaf => leaf.AppendNulls(sibling, parent, dropped, firstRow));
                }
            }
            else if (column.Column.Type.IsNested)
            {
                Array.ForEach(column.Children, child => Append(child, column));
            }
            else
            {
                column.Leaves[0].Append(filled, dropped, firstRow);
            }
        }

        Leaf? FindFilled(ColumnWriter column) => source.Find(column.Column.Id)?.Leaves.FirstOrDefault(leaf => leaf.Rows > 0);
    }

    /// <summary>Returns a copy of the rows, and empties this buffer.</summary>
    /// <param name="schema">This or a later schema.</param>
    /// <param name="dropped">Marks the rows to leave out; null for none.</param>
    public RowBuffer MoveTo(Column schema, BitArray? dropped = null)
    {
        var copy = new RowBuffer(schema);
        copy.Append(this, dropped);
        Dispose();
        return copy;
    }

    /// <summary>Moves each row to the buffer with its number, or drops it for -1. The caller disposes the buffers.</summary>
    public RowBuffer[] Split(int[] targetOfRow, int targets)
    {
        if (targets == 1 && !targetOfRow.Contains(-1))
        {
            return [this];
        }
        RowBuffer[] parts = [.. Enumerable.Range(0, targets).Select(_ => new RowBuffer(Schema))];
        foreach ((int position, Leaf leaf) in Leaves.Index())
        {
            leaf.Scatter(Array.ConvertAll(parts, part => part.Leaves[position]), targetOfRow);
        }
        Array.ForEach(parts, part => part.Count = part.Leaves[0].Rows);
        Dispose();
        return parts;
    }

    /// <summary>Removes all rows. The buffer can be used again.</summary>
    public void Dispose()
    {
        Array.ForEach(Leaves, leaf => leaf.Dispose());
        (Count, SizeBytes) = (0, 0);
    }

    private void Index(ColumnWriter column)
    {
        _byId[column.Column.Id] = column;
        Array.ForEach(column.Children, Index);
    }
}
