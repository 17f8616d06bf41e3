namespace StreamCoord.Tables.Iceberg;

/// <summary>How files are partitioned by <c>kafka_timestamp</c>. The numbers are the ids of Iceberg's partition specs.</summary>
internal enum Partitioning
{
    None,
    Day,
    Hour,
}

/// <summary>One of Iceberg's partitions: a day or an hour in UTC, counted from 1970. A file in the default one may have any rows.</summary>
internal readonly record struct Period(Partitioning Unit, int Number)
{
    public long StartMs => Number * LengthMsOf(Unit);

    public long EndMs => StartMs + LengthMsOf(Unit);

    public static Period Of(Partitioning unit, long timestampMs) => new(unit, (int)(timestampMs / LengthMsOf(unit)));

    /// <summary>Whether records that are on time still arrive for it.</summary>
    public bool IsOpen(long nowMs) => nowMs >= StartMs && nowMs < EndMs + TimeSpan.MillisecondsPerHour;

    private static long LengthMsOf(Partitioning unit) =>
        unit == Partitioning.Day ? TimeSpan.MillisecondsPerDay : TimeSpan.MillisecondsPerHour;
}
