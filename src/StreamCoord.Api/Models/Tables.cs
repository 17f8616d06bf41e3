namespace StreamCoord.Api.Models;

/// <summary>A topic's Iceberg table.</summary>
/// <param name="Topic">The topic, which is also the table's name.</param>
/// <param name="Mode">append, upsert, or off if the table is no longer written.</param>
/// <param name="State">starting, running, failing or stopped.</param>
/// <param name="Rows">The committed rows.</param>
/// <param name="Files">The Parquet files of its current snapshot.</param>
/// <param name="SizeBytes">Their size.</param>
/// <param name="BadRecords">The rows in its table of errors.</param>
/// <param name="Lag">The offsets that it lacks; null if a partition's leader did not respond.</param>
/// <param name="WrittenMs">When rows were last added, in milliseconds since 1970; null if never.</param>
/// <param name="Problem">Why it is failing, or null.</param>
public sealed record TableSummary(
    string Topic,
    string Mode,
    string State,
    long Rows,
    int Files,
    long SizeBytes,
    long BadRecords,
    long? Lag,
    long? WrittenMs,
    string? Problem
);

/// <summary>A table with its columns and its gaps. The columns are empty if the caller may not read the topic.</summary>
public sealed record TableDetail(TableSummary Table, IReadOnlyList<TableColumn> Columns, IReadOnlyList<TableGap> Gaps);

/// <summary>A top-level column, and its type in Iceberg.</summary>
public sealed record TableColumn(string Name, string Type);

/// <summary>A reason why a table differs from what was written to its topic, and when that was noticed.</summary>
public sealed record TableGap(long AtMs, string Message);

/// <summary>The number and size of a table's intact files, and what is wrong with the first of the others.</summary>
public sealed record TableVerification(string Topic, int Files, long SizeBytes, IReadOnlyList<string> Problems);
