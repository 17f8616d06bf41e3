using StreamCoord.Partitions;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Translation;

namespace StreamCoord.Tables;

/// <summary>The topic that a table follows. Errors of a partition are returned in the reply. Thread-safe.</summary>
internal interface ITableTopic
{
    /// <summary>Reads committed records, without waiting for any.</summary>
    Task<FetchReply> FetchAsync(int partition, Offset from, int maxBytes);

    /// <inheritdoc cref="IPartitionGrain.FindEpochEnd"/>
    Task<EpochEndReply> FindEpochEndAsync(int partition, LeaderEpoch epoch, LeaderEpoch currentEpoch);

    /// <summary>Returns every schema that was registered before the call. Throws if the registry is unavailable.</summary>
    Task<TopicSchemas> SyncSchemasAsync();
}

/// <summary>Stores the state of one topic's table. Thread-safe. A write with an unknown outcome throws.</summary>
internal interface ITableLedger
{
    /// <summary>Returns the state, which is null if there is no table, and its version. It may lag the writes of other silos.</summary>
    Task<(TableState? State, int Version)> ReadAsync();

    /// <summary>Replaces the state and records a deletion, both or neither. Returns false if the state has another version.</summary>
    Task<bool> TryWriteAsync(TableState state, int version, TableDeletion? deletion);
}

/// <summary>The deletions that are not carried out yet. Thread-safe.</summary>
internal interface ITableDeletions
{
    /// <summary>Returns them oldest first, each with the zxid at which it was recorded.</summary>
    IAsyncEnumerable<(string Name, long Zxid, TableDeletion Deletion)> ListAsync();

    Task ForgetAsync(string name);
}

/// <summary>The places of tables' files. Thread-safe. Failures are <see cref="IOException"/>s.</summary>
internal interface ITableStores
{
    /// <summary>Returns the owner under which this silo may write now.</summary>
    Task<string> RequireOwnerAsync();

    /// <summary>Returns a table's folder. That of another owner must only be read.</summary>
    TableFolder Open(string owner, string table);

    /// <summary>Decides about an owner's files that became unused at a zxid.</summary>
    Task<DeletionVerdict> JudgeAsync(string owner, long zxid);
}

internal enum DeletionVerdict
{
    /// <summary>The folder is confirmed to be ours, and no backup needs the files.</summary>
    Delete,

    /// <summary>A backup may need the files.</summary>
    Wait,

    /// <summary>The decision came with a backup or a copy, and the files belong to the original.</summary>
    Forget,
}

/// <summary>What the writer of one table works with. Immutable.</summary>
internal sealed record TableContext(string TopicName, ITableTopic Topic, ITableLedger Ledger, ITableStores Stores, TableOptions Options)
{
    public required TimeProvider Time { get; init; }

    public required Func<Guid> NewId { get; init; }

    /// <summary>Runs encoding and decoding, which take too long for the thread pool.</summary>
    public required Func<Action, Task> Compute { get; init; }

    /// <summary>The layout of a table that is created. An existing table keeps its own.</summary>
    public TableLayout NewLayout { get; init; } = TableLayout.Second;

    public bool IsUpsert { get; init; }

    /// <summary>See <see cref="RowRules.Decodes"/>.</summary>
    public bool Decodes { get; init; }

    /// <summary>Null to keep a table's own, which is by day for a new one. An upsert table has none.</summary>
    public Partitioning? Partitioning { get; init; }

    /// <summary>How long rows stay, by their timestamps; -1 for ever. It does not apply to the rows of an upsert table.</summary>
    public long RetentionMs { get; init; } = -1;

    public RowRules RulesOf(TableLayout layout) => new(layout, IsUpsert, Decodes);

    public async Task<T> ComputeAsync<T>(Func<T> function)
    {
        T result = default!;
        await Compute(() => result = function());
        return result;
    }
}
