using StreamCoord.Clocks;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Parquet;

namespace StreamCoord.Tables.Maintenance;

/// <summary>Finds the rows that are too old by their <c>kafka_timestamp</c>. A negative retention keeps all.</summary>
internal sealed class RowRetention(IcebergTable table, long retentionMs, ClockReading now)
{
    // A snapshot names the files that it removes.
    private const int FilesMax = 500;
    private const int CountedFilesMax = 8;

    /// <summary>The files that have only such rows.</summary>
    private IEnumerable<DataFile> Expired => table.DataFiles.Where(HasOnlyExpired);

    /// <summary>The files that have newer rows too.</summary>
    private IEnumerable<DataFile> Mixed => table.DataFiles.Where(file => IsExpired(file.Times?.OldestMs) && !HasOnlyExpired(file));

    public TableChange Plan() => new() { Removed = [.. Expired.Take(FilesMax)] };

    /// <summary>Returns a file to write again, or null. A row may stay a day longer, so that a day's files usually go as a whole.</summary>
    public DataFile? FindOverdue() =>
        Mixed.FirstOrDefault(file => IsExpired(file.Times?.OldestMs + Math.Min(retentionMs, TimeSpan.MillisecondsPerDay)));

    public ParquetFile[] Trim(DataFile file, byte[] content) =>
        FileSplit.Rewrite(content, table.Metadata.Schema, timestampMs => IsExpired(timestampMs) ? null : file.Period);

    /// <summary>It reads only a few mixed files, and counts all rows of the others.</summary>
    public async Task<long> CountAsync(TableFolder folder, Func<Action, Task> compute, CancellationToken stop)
    {
        long rows = Expired.Concat(Mixed.Skip(CountedFilesMax)).Sum(file => file.Rows);
        foreach (DataFile file in Mixed.Take(CountedFilesMax))
        {
            byte[] content = await folder.ReadAsync(file.Name, stop);
            await compute(() => FileMerge.NameDamage(file.Name, () => rows += FileSplit.TimestampsOf(content).Count(IsExpired)));
        }
        return rows;
    }

    // A row without a timestamp has no age.
    private bool HasOnlyExpired(DataFile file) =>
        IsExpired(file.Times?.NewestMs) && file.Metrics.First(column => column.Id == Columns.KafkaColumns.Timestamp).Nulls == 0;

    private bool IsExpired(long? timestampMs) => retentionMs >= 0 && timestampMs is { } ms && now.AgeMs(ms) > retentionMs;
}
