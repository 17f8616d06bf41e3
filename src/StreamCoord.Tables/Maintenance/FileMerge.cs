using System.Collections;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Parquet;
using StreamCoord.Tables.Rows;
using StreamCoord.Tables.Upserts;

namespace StreamCoord.Tables.Maintenance;

/// <summary>Copies the rows of several files into one with the current schema. Holds one row group of each. Not thread-safe.</summary>
internal sealed class FileMerge(Column schema, bool collectsKeys, int rowGroupBytes) : IDisposable
{
    private readonly ParquetOutput _output = new(schema);
    private readonly RowBuffer _rows = new(schema);

    /// <summary>The key of each row of the result, if they are collected.</summary>
    public List<KeyHash> Keys { get; } = [];

    /// <exception cref="TableException">The file is damaged.</exception>
    public void Add(TableFile name, byte[] content, BitArray deleted) => NameDamage(name, () => Copy(content, deleted));

    /// <exception cref="TableException">The file is damaged.</exception>
    public static void NameDamage(TableFile name, Action read)
    {
        try
        {
            read();
        }
        catch (ParquetSharp.ParquetException damage)
        {
            throw new TableException(
                $"The file {name} cannot be merged or read. Restore it, or delete the table to build it again. {damage.Message}",
                damage
            );
        }
    }

    private void Copy(byte[] content, BitArray deleted)
    {
        int firstRow = 0;
        foreach (RowBuffer group in ParquetInput.Read(content, schema))
        {
            if (_rows.SizeBytes + group.Leaves.Sum(leaf => leaf.SizeBytes) > rowGroupBytes)
            {
                Flush();
            }
            _rows.Append(group, deleted, firstRow);
            firstRow += group.Count;
        }
    }

    public ParquetFile Finish()
    {
        Flush();
        return _output.Finish();
    }

    public void Dispose()
    {
        _rows.Dispose();
        _output.Dispose();
    }

    private void Flush()
    {
        if (_rows.Count > 0)
        {
            Keys.AddRange(collectsKeys ? KeyHash.Of(_rows) : []);
            _output.AddRowGroup(_rows);
            _rows.Dispose();
        }
    }
}
