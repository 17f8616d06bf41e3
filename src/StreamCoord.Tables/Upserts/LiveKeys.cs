using System.Collections;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Parquet;

namespace StreamCoord.Tables.Upserts;

/// <summary>The row of each key of an upsert table. Derived from the table, and changed only after a commit. Not thread-safe.</summary>
internal sealed class LiveKeys
{
    private static readonly Column KeyColumns = KafkaColumns.Only(KafkaColumns.Partition, KafkaColumns.Key);

    private readonly Dictionary<KeyHash, RowRef> _rows = [];

    public int Count => _rows.Count;

    public void Load(DataFile file, byte[] content, BitArray deleted) =>
        Put(file, ParquetInput.Read(content, KeyColumns).SelectMany(KeyHash.Of), deleted);

    /// <summary>Returns the rows of those keys that have one.</summary>
    public List<RowRef> Find(IEnumerable<KeyHash> keys)
    {
        List<RowRef> found = [];
        foreach (KeyHash key in keys)
        {
            if (_rows.TryGetValue(key, out RowRef row))
            {
                found.Add(row);
            }
        }
        return found;
    }

    /// <summary>Marks the rows of a merged file that were replaced or deleted during the merge: their keys have left its inputs.</summary>
    public BitArray FindOutdated(List<KeyHash> merged, IEnumerable<DataFile> inputs)
    {
        HashSet<long> numbers = [.. inputs.Select(file => file.Name.Number)];
        return new([.. merged.Select(key => !(_rows.TryGetValue(key, out RowRef row) && numbers.Contains(row.File)))]);
    }

    public void Remove(IEnumerable<KeyHash> keys)
    {
        foreach (KeyHash key in keys)
        {
            _rows.Remove(key);
        }
    }

    /// <summary>Takes the keys of a file's rows in their order, except the marked ones.</summary>
    public void Put(DataFile file, IEnumerable<KeyHash> keys, BitArray? skipped = null)
    {
        foreach ((int position, KeyHash key) in keys.Index())
        {
            if (skipped?[position] != true)
            {
                _rows[key] = new RowRef(file, position);
            }
        }
    }
}
