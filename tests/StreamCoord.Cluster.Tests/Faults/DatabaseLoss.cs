using Npgsql;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests.Faults;

/// <summary>
/// Empties the database of a stopped cluster or restores an older dump, then has the silos rebuild its contents. Not thread-safe.
/// </summary>
internal sealed class DatabaseLoss(TestCluster cluster)
{
    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    /// <summary>Dumps the leadership table as it is now.</summary>
    public Task DumpAsync() => ExecuteAsync("DROP TABLE IF EXISTS dump; CREATE TABLE dump AS SELECT * FROM partition_leadership;");

    /// <summary>Restores the dump into a table that is created again, as pg_restore does.</summary>
    public Task RestoreAsync() => ReplaceAsync("");

    /// <summary>Resets the database to a freshly created schema.</summary>
    public async Task EmptyAsync()
    {
        await ReplaceAsync("WHERE false");
        await ExecuteAsync(
            "DELETE FROM cluster; DELETE FROM data_directory; DELETE FROM recovery; DELETE FROM orleansmembershiptable; "
                + "DELETE FROM orleansmembershipversiontable;"
        );
    }

    /// <summary>Makes the database look like another cluster's, as with a mistyped connection string.</summary>
    public Task SwapAsync() =>
        ExecuteAsync(
            """
            CREATE TABLE own_cluster AS SELECT * FROM cluster;
            UPDATE cluster SET cluster_id = 'another';
            ALTER TABLE partition_leadership RENAME TO own_leadership;
            CREATE TABLE partition_leadership (LIKE own_leadership INCLUDING ALL);
            """
        );

    /// <summary>Undoes <see cref="SwapAsync"/>.</summary>
    public Task SwapBackAsync() =>
        ExecuteAsync(
            """
            UPDATE cluster SET cluster_id = (SELECT cluster_id FROM own_cluster);
            DROP TABLE own_cluster;
            DROP TABLE partition_leadership;
            ALTER TABLE own_leadership RENAME TO partition_leadership;
            """
        );

    /// <summary>Runs <c>streamcoord cluster recover</c>, starts all silos and returns the recovery result.</summary>
    public async Task<string> RecoverAsync()
    {
        Task recovering = RecoverTool.RunAsync("--database", cluster.Database.ConnectionString);
        await Poll.UntilAsync(async () =>
        {
            Assert.False(recovering.IsFaulted, recovering.Exception?.Message);
            return await QueryAsync("SELECT 'requested' FROM recovery WHERE outcome IS NULL") is not null;
        });
        cluster.StartAll();
        await recovering;
        return await QueryAsync("SELECT outcome FROM recovery") ?? "";
    }

    private Task ReplaceAsync(string rows) =>
        ExecuteAsync(
            $"""
            CREATE TABLE restored (LIKE partition_leadership INCLUDING ALL);
            INSERT INTO restored SELECT * FROM dump {rows};
            DROP TABLE partition_leadership;
            ALTER TABLE restored RENAME TO partition_leadership;
            """
        );

    private async Task ExecuteAsync(string statement)
    {
        await using var connection = new NpgsqlConnection(cluster.Database.ConnectionString);
        await connection.OpenAsync(Cancelled);
        await using var command = new NpgsqlCommand(statement, connection);
        await command.ExecuteNonQueryAsync(Cancelled);
    }

    private async Task<string?> QueryAsync(string query)
    {
        await using var connection = new NpgsqlConnection(cluster.Database.ConnectionString);
        await connection.OpenAsync(Cancelled);
        await using var command = new NpgsqlCommand(query, connection);
        return await command.ExecuteScalarAsync(Cancelled) as string;
    }
}
