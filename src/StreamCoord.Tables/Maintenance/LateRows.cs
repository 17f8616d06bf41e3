using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Parquet;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Maintenance;

/// <summary>
/// Decides which rows go to their period's files. With a file for each period in each commit, a few late records would make thousands. So
/// they wait in files without a period, until queries would read too much of those. Pure.
/// </summary>
internal sealed class LateRows(IcebergTable table, TableOptions options)
{
    private const int FilesMax = 128;

    // Stray timestamps begin no period.
    private const int FirstRowsMin = 8;

    private Partitioning Unit => table.Metadata.Partitioning;

    private HashSet<Period> Begun => field ??= [.. table.DataFiles.Select(file => file.Period).Where(period => period.Unit == Unit)];

    /// <summary>Returns the files of a commit's rows.</summary>
    public ParquetFile[] Write(RowBuffer rows, long nowMs)
    {
        if (rows.Count == 0 || Unit == Partitioning.None)
        {
            return rows.Count == 0 ? [] : [ParquetOutput.Write(rows)];
        }
        long largeRows = options.CommitBytes / 32L * rows.Count / rows.SizeBytes;
        bool IsDue(Period period, int count) =>
            period.IsOpen(nowMs) || count > largeRows || (count >= FirstRowsMin && !Begun.Contains(period));

        if (FindOnlyPeriod(rows) is { } only)
        {
            return [ParquetOutput.Write(rows) with { Period = IsDue(only, rows.Count) ? only : default }];
        }
        using var split = new FileSplit(rows.Schema, Route(Choose(FileSplit.TimestampsOf(rows), IsDue)));
        split.Add(rows);
        return split.Finish();
    }

    /// <summary>Returns the waiting file to distribute next, one of an earlier partitioning, or null.</summary>
    /// <param name="stray">The files that are known to have no rows for any period.</param>
    public DataFile? FindDue(IReadOnlySet<DataFile> stray)
    {
        DataFile[] waiting =
            Unit == Partitioning.None ? [] : [.. table.DataFiles.Where(file => file.Period.Unit != Unit && !stray.Contains(file))];
        long periodRows = table.DataFiles.Where(file => file.Period.Unit == Unit).Sum(file => file.Rows) / Math.Max(Begun.Count, 1);
        bool isDue =
            waiting.Sum(file => file.Rows) > Math.Max(periodRows / 4, FirstRowsMin)
            || waiting.Sum(file => (long)file.Name.SizeBytes) >= options.FileBytes / 4;
        return isDue ? waiting.MaxBy(file => file.Rows) : Array.Find(waiting, file => file.Period != default);
    }

    /// <summary>Returns the files that replace a waiting one; null if it has no rows for any period.</summary>
    public ParquetFile[]? Distribute(byte[] file) =>
        Choose(FileSplit.TimestampsOf(file), (period, count) => count >= FirstRowsMin || Begun.Contains(period)) is { Count: > 0 } chosen
            ? FileSplit.Rewrite(file, table.Metadata.Schema, Route(chosen))
            : null;

    // The usual commit, which needs no work for each row.
    private Period? FindOnlyPeriod(RowBuffer rows)
    {
        ReadOnlySpan<long> micros = rows[Columns.KafkaColumns.Timestamp].Leaves[0].Numbers;
        return
            micros.Length == rows.Count
            && PeriodOf(micros[0] / 1_000) is var first
            && !micros.ContainsAnyExceptInRange(first.StartMs * 1_000, first.EndMs * 1_000 - 1)
            ? first
            : null;
    }

    private HashSet<Period> Choose(IEnumerable<long?> timestamps, Func<Period, int, bool> isDue) =>
        [
            .. timestamps
                .CountBy(PeriodOf)
                .Where(each => each.Key != default && isDue(each.Key, each.Value))
                .OrderByDescending(each => each.Value)
                .Take(FilesMax)
                .Select(each => each.Key),
        ];

    private Func<long?, Period?> Route(HashSet<Period> chosen) =>
        timestampMs => PeriodOf(timestampMs) is var period && chosen.Contains(period) ? period : default(Period);

    private Period PeriodOf(long? timestampMs) => timestampMs is { } ms ? Period.Of(Unit, ms) : default;
}
