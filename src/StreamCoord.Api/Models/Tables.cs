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
public sealed record TableDetail(TableSummary Table, IReadOnlyList<TableColumn> Columns, IReadOnlyList<TableGap> Gaps)
{
    /// <summary>How new files are partitioned: none, day or hour.</summary>
    public string? Partitioning { get; init; }

    /// <summary>The fields that have last had values in kafka_rest. Null if the caller may not read the topic.</summary>
    public IReadOnlyList<TableRestField>? Rest { get; init; }
}

/// <summary>How many rows have a field's value in kafka_rest, and why: "no column", "does not fit", "rounded" or "placeholder".</summary>
public sealed record TableRestField(string Field, string Reason, long Rows);

/// <summary>Some of a table's newest rows as text, with long values shortened.</summary>
public sealed record TableRowSample(IReadOnlyList<string> Columns, IReadOnlyList<IReadOnlyList<string?>> Rows)
{
    /// <summary>The offset of the next page; null after the last.</summary>
    public int? Next { get; init; }
}

/// <summary>What a sample of a topic's records needs as a table.</summary>
/// <param name="Mode">append or upsert.</param>
/// <param name="Exists">Whether the topic has a table.</param>
/// <param name="Columns">All columns of a new table, or the new and changed ones of an existing table.</param>
/// <param name="Subject">The subject of the topic's values.</param>
/// <param name="HasSubject">Whether it has a schema.</param>
/// <param name="Schema">The JSON Schema to register there, or null.</param>
/// <param name="Notes">What was found, in sentences.</param>
public sealed record TableProposal(
    string Mode,
    bool Exists,
    IReadOnlyList<TableColumn> Columns,
    string Subject,
    bool HasSubject,
    string? Schema,
    IReadOnlyList<string> Notes
);

/// <summary>A top-level column, and its type in Iceberg.</summary>
public sealed record TableColumn(string Name, string Type);

/// <summary>A reason why a table differs from what was written to its topic, and when that was noticed.</summary>
public sealed record TableGap(long AtMs, string Message);

/// <summary>The number and size of a table's intact files, and what is wrong with the first of the others.</summary>
public sealed record TableVerification(string Topic, int Files, long SizeBytes, IReadOnlyList<string> Problems);
