using System.Data.Common;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Storage;

namespace StreamCoord.Grains.Recovery;

/// <summary>Database access for a recovery: the request, the silos' reports and the rebuilt table. Stateless.</summary>
internal sealed class RecoveryTable(Database database) : IRecoveryTable
{
    private const int RowsMax = 1_000;

    private const string SelectRequest = "SELECT without FROM recovery WHERE id = 1 AND outcome IS NULL";

    private const string StoreReport =
        "INSERT INTO recovery_report (node_id, report) VALUES (@node, @report) ON CONFLICT (node_id) DO UPDATE SET report = "
        + "excluded.report";

    private const string InsertRow =
        $"INSERT INTO partition_leadership ({LeadershipRowReader.StoredColumns}, eligible, eligible_version) "
        + "VALUES (@topic, @partition, @replicas, @epoch, @leader, @inSync, @version, @adding, @removing, @eligible, @version)";

    public async Task<bool> IsRequestedAsync() => await database.RunAsync(FindWithoutAsync) is not null;

    public Task<string> ReadIdentityAsync() => DatabaseIdentity.ReadAsync(database);

    public async Task<string> ReadOutcomeAsync() => await database.RunAsync(FindOutcomeAsync) ?? "";

    public static async Task<string?> FindOutcomeAsync(DbConnection connection) =>
        (await connection.QueryAsync("SELECT outcome FROM recovery WHERE outcome IS NOT NULL", row => row.GetString(0))).SingleOrDefault();

    public Task<bool> IsRecoveredAsync(string identity) =>
        database.RunAsync(async connection =>
        {
            await using DbCommand command = connection.CreateCommand(
                "SELECT 1 FROM recovery WHERE id = 1 AND outcome IS NOT NULL AND identity = @identity",
                [("identity", identity)]
            );
            return await command.ExecuteScalarAsync() is not null;
        });

    public Task ReportAsync(RecoveryReport report) =>
        database.RunAsync(async connection =>
        {
            await using DbCommand command = connection.CreateCommand(StoreReport, [("node", report.NodeId), ("report", report.ToJson())]);
            return await command.ExecuteNonQueryAsync();
        });

    public Task<string?> TryFinishAsync(string clusterId, string identity) =>
        database.RunInTransactionAsync(async connection =>
        {
            // One silo at a time: the others wait for the lock of this row, and then see the outcome.
            if (await FindWithoutAsync(connection, " FOR UPDATE") is not { } without)
            {
                return null;
            }
            IReadOnlyList<RecoveryReport> reports = await connection.QueryAsync("SELECT report FROM recovery_report", row =>
                RecoveryReport.Parse(row.GetString(0))
            );
            await CheckClusterAsync(connection, clusterId, reports);
            RecoveryPlan plan = RecoveryPlan.Decide(reports, NodeList.Parse(without).ToHashSet());
            int[] running = [.. (await NodeLock.ListAsync(connection)).Except(reports.Select(report => report.NodeId))];
            string progress =
                running.Length > 0 ? $"node {string.Join(", ", running)} to be restarted: it is running on this database"
                : plan.Missing.Count > 0 ? $"node {string.Join(", ", plan.Missing)} to start"
                : "";
            if (progress.Length > 0)
            {
                await connection.ExecuteAsync(
                    "UPDATE recovery SET progress = @progress WHERE id = 1 AND progress <> @progress",
                    ("progress", progress)
                );
                return progress;
            }
            await WriteAsync(connection, clusterId, identity, plan.Table, plan.Describe());
            return null;
        });

    /// <summary>Replaces the leadership table and completes the request.</summary>
    public static async Task WriteAsync(
        DbConnection connection,
        string clusterId,
        string identity,
        IEnumerable<LeadershipRow> rows,
        string outcome
    )
    {
        await connection.ExecuteAsync(
            "INSERT INTO cluster (id, cluster_id) VALUES (1, @cluster) ON CONFLICT DO NOTHING",
            ("cluster", clusterId)
        );
        await connection.ExecuteAsync("DELETE FROM partition_leadership");
        foreach (LeadershipRow[] chunk in rows.Chunk(RowsMax))
        {
            await connection.ExecuteAllAsync(InsertRow, chunk.Select(LeadershipRowReader.ParametersOf));
        }
        await connection.ExecuteAsync("DELETE FROM recovery_report");
        await connection.ExecuteAsync(
            "UPDATE recovery SET progress = '', outcome = @outcome, identity = @identity WHERE id = 1",
            ("outcome", outcome),
            ("identity", identity)
        );
    }

    // Never overwrite another cluster's database.
    private static async Task CheckClusterAsync(DbConnection connection, string clusterId, IReadOnlyList<RecoveryReport> reports)
    {
        await using DbCommand command = connection.CreateCommand("SELECT cluster_id FROM cluster WHERE id = 1", []);
        string present = await command.ExecuteScalarAsync() as string ?? clusterId;
        if (reports.Select(report => report.ClusterId).Append(present).FirstOrDefault(id => id != clusterId) is { } other)
        {
            throw new DatabaseException(
                $"The leadership table cannot be recovered: the database has data of cluster {other}, "
                    + $"and this silo belongs to cluster {clusterId}. "
                    + $"Correct StreamCoord:Cluster:ConnectionString, or use an empty database."
            );
        }
    }

    private static Task<string?> FindWithoutAsync(DbConnection connection) => FindWithoutAsync(connection, "");

    private static async Task<string?> FindWithoutAsync(DbConnection connection, string @lock)
    {
        await using DbCommand command = connection.CreateCommand(SelectRequest + @lock, []);
        return await command.ExecuteScalarAsync() as string;
    }
}
