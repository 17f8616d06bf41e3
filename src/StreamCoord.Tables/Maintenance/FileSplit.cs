using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Parquet;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Maintenance;

/// <summary>Writes rows into one file for each period. Not thread-safe.</summary>
/// <param name="schema">The table's schema.</param>
/// <param name="periodOf">Takes a row's timestamp in milliseconds, if it has one. Returns null to drop the row.</param>
internal sealed class FileSplit(Column schema, Func<long?, Period?> periodOf) : IDisposable
{
    private readonly Dictionary<Period, ParquetOutput> _outputs = [];

    public static IEnumerable<long?> TimestampsOf(RowBuffer rows)
    {
        Leaf times = rows[KafkaColumns.Timestamp].Leaves[0];
        for (int row = 0, value = 0; row < rows.Count; row++)
        {
            yield return times.Definitions[row] == 0 ? null : times.Numbers[value++] / 1_000;
        }
    }

    public static IEnumerable<long?> TimestampsOf(byte[] file) =>
        ParquetInput.Read(file, KafkaColumns.Only(KafkaColumns.Timestamp)).SelectMany(TimestampsOf);

    public static ParquetFile[] Rewrite(byte[] file, Column schema, Func<long?, Period?> periodOf)
    {
        using var split = new FileSplit(schema, periodOf);
        foreach (RowBuffer group in ParquetInput.Read(file, schema))
        {
            // Fills the columns that the file lacks.
            using RowBuffer rows = group.MoveTo(schema);
            split.Add(rows);
        }
        return split.Finish();
    }

    /// <summary>Empties the buffer.</summary>
    public void Add(RowBuffer rows)
    {
        OrderedDictionary<Period, bool> periods = [];
        int[] targets = [.. TimestampsOf(rows).Select(periodOf).Select(period => period is { } kept ? NumberOf(kept) : -1)];
        foreach ((Period period, RowBuffer part) in periods.Keys.Zip(rows.Split(targets, periods.Count)))
        {
            using (part)
            {
                (_outputs.GetValueOrDefault(period) ?? (_outputs[period] = new(schema))).AddRowGroup(part);
            }
        }

        int NumberOf(Period period)
        {
            periods.TryAdd(period, true, out int number);
            return number;
        }
    }

    public ParquetFile[] Finish() => [.. _outputs.Select(each => each.Value.Finish() with { Period = each.Key })];

    public void Dispose() => _outputs.Values.ToList().ForEach(output => output.Dispose());
}
