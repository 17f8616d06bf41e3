using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Iceberg;

/// <summary>A Parquet file of rows, or of position deletes. Immutable; equal only to itself.</summary>
internal sealed class DataFile(TableFile name, long rows, IReadOnlyList<ColumnMetrics> metrics, bool isDeletes = false)
{
    public TableFile Name => name;

    public long Rows => rows;

    public IReadOnlyList<ColumnMetrics> Metrics => metrics;

    public bool IsDeletes => isDeletes;

    public Period Period { get; init; }

    /// <summary>The range of its <c>kafka_timestamp</c>; null if no row has one.</summary>
    public (long OldestMs, long NewestMs)? Times =>
        metrics.FirstOrDefault(column => column.Id == KafkaColumns.Timestamp) is { Lower: { } lower, Upper: { } upper }
            ? (BitConverter.ToInt64(lower) / 1_000, BitConverter.ToInt64(upper) / 1_000)
            : null;
}

/// <summary>What a file has in one column. The bounds are in Iceberg's binary form, and null if they are unknown.</summary>
internal sealed record ColumnMetrics(int Id, long Values, long Nulls, byte[]? Lower, byte[]? Upper)
{
    /// <summary>Null if it is unknown, or the column cannot have any.</summary>
    public long? Nans { get; init; }

    /// <summary>Converts the bounds of a column that was widened since. PyIceberg decodes them by its current type.</summary>
    public ColumnMetrics As(ColumnKind kind) =>
        (kind, Lower?.Length) switch
        {
            (ColumnKind.Long, sizeof(int)) => Convert(bytes => BitConverter.GetBytes((long)BitConverter.ToInt32(bytes))),
            (ColumnKind.Double, sizeof(float)) => Convert(bytes => BitConverter.GetBytes((double)BitConverter.ToSingle(bytes))),
            _ => this,
        };

    private ColumnMetrics Convert(Func<byte[], byte[]> convert) => this with { Lower = convert(Lower!), Upper = convert(Upper!) };
}
