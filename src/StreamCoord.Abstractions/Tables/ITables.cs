namespace StreamCoord.Tables;

/// <summary>
/// The Iceberg tables of the cluster's topics, for this silo's gateways. Thread-safe. Calls throw <see cref="IOException"/> if the store or
/// the znodes are unavailable.
/// </summary>
internal interface ITables
{
    /// <summary>Returns the topics that have a table or ask for one, sorted by name.</summary>
    Task<IReadOnlyList<string>> ListAsync();

    /// <summary>Returns null if the topic has no table and asks for none.</summary>
    Task<TableStatus?> DescribeAsync(string topic);

    /// <summary>Returns the name and type of each top-level column; none before the first commit.</summary>
    Task<IReadOnlyList<(string Name, string Type)>> ListColumnsAsync(string topic, CancellationToken cancellationToken);

    /// <summary>Counts the committed rows and bad records; 0 if there is no table.</summary>
    Task<long> CountRowsAsync(string topic);

    /// <summary>Counts the rows and bad records that this <c>streamcoord.table.retention.ms</c> would remove; null if unknown.</summary>
    Task<long?> CountExpiredAsync(string topic, long retentionMs, CancellationToken cancellationToken);

    /// <summary>Commits what the table lacks, if that takes little time, and returns its metadata. Null if there is no table.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="isErrors">True for the table of the records that could not be decoded.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<LoadedTable?> LoadAsync(string topic, bool isErrors, CancellationToken cancellationToken);

    /// <summary>Returns null unless the name can be that of a file of the topic's table.</summary>
    Task<TableFileReader?> OpenFileAsync(string topic, string table, string name);

    /// <summary>Reads and checks the files of a table's current snapshot. Returns null if there is no table.</summary>
    Task<TableCheck?> VerifyAsync(string topic, CancellationToken cancellationToken);

    /// <summary>Deletes a table. If its topic still asks for one, that is built from the log. Returns false if there was none.</summary>
    Task<bool> DeleteAsync(string topic);
}

/// <summary>The state of a topic's table.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Mode">Its <c>streamcoord.table</c>: one of <see cref="TableModes"/>.</param>
internal sealed record TableStatus(string Topic, string Mode)
{
    /// <summary>False until the first commit.</summary>
    public bool Exists { get; init; }

    /// <summary>The committed rows.</summary>
    public long Rows { get; init; }

    /// <summary>Its data and delete files.</summary>
    public int Files { get; init; }

    /// <summary>Their size.</summary>
    public long SizeBytes { get; init; }

    /// <summary>The rows in the table of errors.</summary>
    public long BadRecords { get; init; }

    /// <summary>The offsets that it lacks; null if a partition's leader did not respond.</summary>
    public long? LagOffsets { get; init; }

    /// <summary>When rows were last added, in milliseconds since 1970; null if never.</summary>
    public long? WrittenMs { get; init; }

    /// <summary>Why it is not being written, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>The newest reasons why it differs from what was written to the topic.</summary>
    public IReadOnlyList<(long AtMs, string Message)> Gaps { get; init; } = [];

    /// <summary>The same with the names of the columns, for those who may read the topic.</summary>
    internal IReadOnlyList<(long AtMs, string Message)> GapsWithColumns { get; init; } = [];

    /// <summary>How new files are partitioned: none, day or hour.</summary>
    internal string Partitioning { get; init; } = "none";

    /// <summary>The fields that have last had values in <c>kafka_rest</c>.</summary>
    internal IReadOnlyList<(string Field, string Reason, long Rows)> Rest { get; init; } = [];
}

/// <summary>What a check of a table's files has found.</summary>
/// <param name="Files">The intact data and delete files.</param>
/// <param name="SizeBytes">Their size.</param>
/// <param name="Problems">The first files that are missing or damaged.</param>
internal sealed record TableCheck(int Files, long SizeBytes, IReadOnlyList<string> Problems);

/// <summary>One version of an Iceberg table.</summary>
/// <param name="MetadataLocation">The path of its metadata file.</param>
/// <param name="Metadata">That file's JSON.</param>
/// <param name="IsFresh">Whether it has every record that was acknowledged before it was requested.</param>
internal sealed record LoadedTable(string MetadataLocation, ReadOnlyMemory<byte> Metadata, bool IsFresh);

/// <summary>A file of a table.</summary>
/// <param name="SizeBytes">Its size.</param>
/// <param name="ReadAsync">
/// Fills memory from a position, or throws <see cref="FileNotFoundException"/>. A call that fails may still use the memory afterwards.
/// </param>
internal sealed record TableFileReader(long SizeBytes, Func<long, Memory<byte>, CancellationToken, Task> ReadAsync);
