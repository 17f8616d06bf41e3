using System.Data.Common;
using StreamCoord.Grains.Storage;

namespace StreamCoord.Grains.Leadership;

/// <summary>
/// Finds the changed rows of the leadership table in PostgreSQL (ADR 0016). A trigger marks each row with the transaction that wrote it,
/// and a cursor has a snapshot, which says which transactions the previous read has seen. Stateless.
/// </summary>
internal static class ChangedRows
{
    private const string SelectAll = $"SELECT {LeadershipRowReader.Columns} FROM partition_leadership";

    // Without the upper bound, the planner would not use the index until the table has been analyzed.
    private const string SelectChanged = $"""
        {SelectAll} WHERE changed_by >= pg_snapshot_xmin(@since::pg_snapshot) AND changed_by < pg_snapshot_xmax(pg_current_snapshot())
            AND NOT pg_visible_in_snapshot(changed_by, @since::pg_snapshot)
        """;

    // Transaction ids can be compared only within one run of one server, and on a table that was not replaced or emptied. After
    // the crash of one of its processes, the server may reuse ids, but keeps its start time. Its background processes then have new ids.
    private const string SelectState = """
        SELECT concat_ws('/', extract(epoch FROM pg_postmaster_start_time()), 'partition_leadership'::regclass::oid,
                pg_relation_filenode('partition_leadership'),
                (SELECT min(pid) FROM pg_stat_get_activity(NULL) WHERE datid IS NULL AND usesysid IS NULL)),
            pg_current_snapshot()::text,
            (SELECT count(*) = 2 FROM pg_trigger WHERE tgrelid = 'partition_leadership'::regclass AND tgenabled IN ('O', 'A')
                AND tgname IN ('note_change', 'note_deletion')),
            pg_snapshot_xmax(@since::pg_snapshot) <= pg_snapshot_xmax(pg_current_snapshot())
                AND NOT EXISTS (SELECT FROM leadership_deletion WHERE NOT pg_visible_in_snapshot(deleted_by, @since::pg_snapshot))
        """;

    private const string EmptySnapshot = "3:3:";

    public static async Task<LeadershipChanges> ReadAsync(DbConnection connection, string? cursor)
    {
        (string? readTable, string since) = cursor?.Split(' ') is [var first, var second] ? (first, second) : (null, EmptySnapshot);
        // The snapshot is older than the read of the rows, so a row that changes in between is read again next time.
        (string table, string snapshot, bool hasTriggers, bool hasOnlyChanges) = await ReadStateAsync(connection, since);
        bool isWhole = table != readTable || !hasTriggers || !hasOnlyChanges;
        await using DbCommand command = isWhole
            ? connection.CreateCommand(SelectAll, [])
            : connection.CreateCommand(SelectChanged, [("since", since)]);
        return new(await new LeadershipRowReader().ReadAsync(command), isWhole, hasTriggers ? $"{table} {snapshot}" : null);
    }

    private static async Task<(string, string, bool, bool)> ReadStateAsync(DbConnection connection, string since)
    {
        await using DbCommand command = connection.CreateCommand(SelectState, [("since", since)]);
        await using DbDataReader reader = await command.ExecuteReaderAsync();
        await reader.ReadAsync();
        return (reader.GetString(0), reader.GetString(1), reader.GetBoolean(2), reader.GetBoolean(3));
    }
}
