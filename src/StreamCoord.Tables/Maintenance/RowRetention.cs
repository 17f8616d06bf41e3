using StreamCoord.Clocks;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;

namespace StreamCoord.Tables.Maintenance;

/// <summary>Removes whole files whose newest record is too old. Pure.</summary>
internal static class RowRetention
{
    // A snapshot names the files that it removes.
    private const int FilesMax = 500;

    public static TableChange Plan(IcebergTable table, long retentionMs, ClockReading now) =>
        retentionMs < 0 ? TableChange.None : new() { Removed = [.. FindExpired(table, retentionMs, now).Take(FilesMax)] };

    public static IEnumerable<DataFile> FindExpired(IcebergTable table, long retentionMs, ClockReading now) =>
        table.DataFiles.Where(file => NewestMsOf(file) is { } ms && now.AgeMs(ms) > retentionMs);

    private static long? NewestMsOf(DataFile file) =>
        file.Metrics.FirstOrDefault(column => column.Id == KafkaColumns.Timestamp)?.Upper is { } micros
            ? BitConverter.ToInt64(micros) / 1_000
            : null;
}
