using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Storage;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// Carries a <see cref="DatabaseIdentity"/> across pg_upgrade, which gives the server a new system identifier, but keeps every row and
/// the tables' object ids (ADR 0023). Stateless; safe to interrupt and rerun.
/// </summary>
internal static class DatabaseUpgrade
{
    // pg_upgrade creates the tables again, and then gives them the old files. So only there is a row older than its table: a restore or a
    // replication writes the rows afterwards. The cluster's row is written once, as is the link from a table to its row type.
    // Transaction ids wrap at 2^32.
    private const string SelectIsUpgraded = """
        SELECT ((cluster.xmin::text::bigint - link.xmin::text::bigint) & 2147483648) <> 0 FROM cluster, pg_depend AS link
        WHERE link.classid = 'pg_type'::regclass AND link.refclassid = 'pg_class'::regclass AND link.refobjid = 'cluster'::regclass
        """;

    /// <summary>Replaces the identity from before an upgrade, in a data directory and in the record of the last recovery.</summary>
    public static async Task FollowAsync(Database database, string dataDirectory)
    {
        if (
            !KnownLeadership.Exists(dataDirectory)
            || await database.RunAsync(connection => connection.QueryAsync(SelectIsUpgraded, row => row.GetBoolean(0))) is not [true]
        )
        {
            return;
        }
        string identity = await DatabaseIdentity.ReadAsync(database);
        await database.RunAsync(connection =>
            connection.ExecuteAsync(
                "UPDATE recovery SET identity = @identity WHERE split_part(identity, '/', 3) = split_part(@identity, '/', 3)",
                ("identity", identity)
            )
        );
        await using KnownLeadership known = await KnownLeadership.OpenAsync(dataDirectory);
        // An outdated copy, as from a rehearsal, is refused. The silo must then still know its own database.
        if (
            await known.FindDatabaseAsync() is { } before
            && before != identity
            && DatabaseIdentity.HaveSameTable(before, identity)
            && known.FindProblem(await new SqlClusterStore(database).Leadership.ReadAllAsync(), known.Now, isWhole: true) is null
        )
        {
            await known.StoreDatabaseAsync(identity);
        }
    }
}
