namespace StreamCoord.Tables;

/// <summary>Shows what a table has or would have. Thread-safe. Calls fail as those of <see cref="ITables"/> do.</summary>
internal interface ITablePreviews
{
    /// <summary>Looks at a topic's records. Returns null if there is no such topic.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="mode">That of a new table. By default, upsert if the topic is compacted.</param>
    /// <param name="stop">Cancels the wait.</param>
    Task<ProposedTable?> ProposeAsync(string topic, string? mode, CancellationToken stop);

    /// <summary>Returns some of the newest rows or bad records; null if there is no table.</summary>
    Task<PrintedRows?> ReadRowsAsync(string topic, bool isErrors, int skipped, CancellationToken stop);
}

/// <summary>The columns that a sample of records would add to a table, or give a new one.</summary>
internal sealed record ProposedTable(string Mode, string Subject, IReadOnlyList<(string Name, string Type)> Columns)
{
    public bool Exists { get; init; }

    public bool HasSubject { get; init; }

    /// <summary>The JSON Schema that must be registered for them, or null.</summary>
    public string? Schema { get; init; }

    /// <summary>Whether the latest schema was not inferred.</summary>
    public bool HasOwnSchema { get; init; }

    public bool HasChangeEvents { get; init; }

    /// <summary>Whether they are Debezium's events in JSON without schemas, which do not say what is a decimal or a time.</summary>
    public bool HasUntypedEvents { get; init; }

    /// <summary>Whether the rarest fields were left out of the schema.</summary>
    public bool HasTooManyFields { get; init; }

    public int Records { get; init; }

    /// <summary>How many of them have a value that no column holds.</summary>
    public int RestRows { get; init; }

    public int BadRecords { get; init; }

    /// <summary>That of the first.</summary>
    public string? BadReason { get; init; }
}

/// <summary>Rows as text, with long values shortened.</summary>
internal sealed record PrintedRows(IReadOnlyList<string> Columns, IReadOnlyList<IReadOnlyList<string?>> Rows, bool HasOlder = false)
{
    public const int PageRows = 10;
    public const int SkippedMax = 990;
}
