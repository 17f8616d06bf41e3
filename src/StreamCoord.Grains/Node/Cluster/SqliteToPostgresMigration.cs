using System.Data.Common;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Storage;
using StreamCoord.Log.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// Turns a standalone silo into the first node of a cluster: copies its SQLite database into the empty cluster database, then renames the
/// file. Safe to interrupt and rerun, because the copy is one transaction and the rename comes last. Not thread-safe; runs before the silo
/// registers in the cluster database.
/// </summary>
/// <param name="path">The embedded database's file.</param>
/// <param name="server">The cluster's database.</param>
internal sealed class SqliteToPostgresMigration(string path, Database server)
{
    /// <summary>The suffix added to the file name after the migration.</summary>
    public const string MovedSuffix = ".moved";

    private const int RowsMax = 1_000;

    private const string LeadershipColumns = "topic_id, partition, replicas, leader_epoch, leader_node, in_sync_set, version";

    private const string StorageColumns =
        "GrainIdHash, GrainIdN0, GrainIdN1, GrainTypeHash, GrainTypeString, GrainIdExtensionString, ServiceId, PayloadBinary, "
        + "ModifiedOn, Version";

    private const string InsertLeadership =
        $"INSERT INTO partition_leadership ({LeadershipColumns}) VALUES (@c0, @c1, @c2, @c3, @c4, @c5, @c6)";

    // SQLite stores timestamps as text.
    private const string InsertStorage =
        $"INSERT INTO OrleansStorage ({StorageColumns}) VALUES (@c0, @c1, @c2, @c3, @c4, @c5, @c6, @c7, CAST(@c8 AS timestamp), @c9)";

    /// <summary>Runs the migration. Copies nothing if the file does not exist or the cluster database already has the rows.</summary>
    /// <param name="clusterId">The cluster id stored in the data directory.</param>
    /// <param name="replica">The silo's node id and data directory.</param>
    /// <returns>The number of migrated partitions, or null if there was no migration.</returns>
    /// <exception cref="DatabaseException">The rows cannot be copied to the database, or the file belongs to another silo.</exception>
    public async Task<int?> RunAsync(string clusterId, ReplicaId replica)
    {
        if (!DiskPaths.Exists(path))
        {
            return null;
        }
        if (await new ClusterRegistry(server).FindClusterIdAsync() is { } present)
        {
            await FinishAsync(clusterId, present, replica);
            return null;
        }
        try
        {
            int partitions = await CopyAsync(clusterId, replica);
            Rename();
            return partitions;
        }
        catch (DbException failure)
        {
            throw new DatabaseException(
                $"The rows of '{path}' could not be migrated to the PostgreSQL database: "
                    + $"{failure.Message} Give the cluster an empty database.",
                failure
            );
        }
    }

    /// <summary>Handles a database that already has a cluster: the rows were either copied earlier or do not belong there.</summary>
    private async Task FinishAsync(string clusterId, string present, ReplicaId replica)
    {
        if (present != clusterId)
        {
            // ClusterRegistry.EnterAsync reports the mismatch.
            return;
        }
        if (await new ClusterRegistry(server).FindDirectoryAsync(replica.Node) == replica.Incarnation)
        {
            Rename();
        }
        else if (await CountPartitionsAsync() > 0)
        {
            throw new DatabaseException(
                $"The PostgreSQL database already contains cluster {clusterId}, but not the data of node {replica.Node} from '{path}'. "
                    + $"A standalone silo must be the first to join: use an empty database and start this node first."
            );
        }
    }

    private async Task<int> CountPartitionsAsync()
    {
        await using Database embedded = await Database.OpenEmbeddedAsync(path);
        return (await new LeadershipTable(embedded).ReadAllAsync()).Count;
    }

    private async Task<int> CopyAsync(string clusterId, ReplicaId replica)
    {
        await using Database embedded = await Database.OpenEmbeddedAsync(path);
        await new ClusterRegistry(embedded).EnterAsync(clusterId, replica);
        List<object[]> leadership = await ReadAsync(embedded, $"SELECT {LeadershipColumns} FROM partition_leadership");
        List<object[]> storage = await ReadAsync(embedded, $"SELECT {StorageColumns} FROM OrleansStorage");
        return await server.RunInTransactionAsync(async connection =>
        {
            await using DbCommand cluster = connection.CreateCommand(
                "INSERT INTO cluster (id, cluster_id) VALUES (1, @id)",
                [("id", clusterId)]
            );
            await cluster.ExecuteNonQueryAsync();
            await using DbCommand directory = connection.CreateCommand(
                "INSERT INTO data_directory (node_id, incarnation) VALUES (@node, @incarnation)",
                [("node", replica.Node.Value), ("incarnation", replica.Incarnation.ToString())]
            );
            await directory.ExecuteNonQueryAsync();
            await InsertAsync(connection, InsertLeadership, leadership);
            await InsertAsync(connection, InsertStorage, storage);
            return leadership.Count;
        });
    }

    private static Task<List<object[]>> ReadAsync(Database database, string query) =>
        database.RunAsync(async connection =>
        {
            await using DbCommand command = connection.CreateCommand(query, []);
            await using DbDataReader reader = await command.ExecuteReaderAsync();
            List<object[]> rows = [];
            while (await reader.ReadAsync())
            {
                object[] values = new object[reader.FieldCount];
                reader.GetValues(values);
                rows.Add(values);
            }
            return rows;
        });

    private static async Task InsertAsync(DbConnection connection, string statement, List<object[]> rows)
    {
        foreach (object[][] chunk in rows.Chunk(RowsMax))
        {
            await connection.ExecuteAllAsync(
                statement,
                chunk.Select(row => (IReadOnlyList<(string, object)>)[.. row.Select((value, i) => ($"c{i}", value))])
            );
        }
    }

    private void Rename()
    {
        var disk = new PhysicalDisk();
        disk.Rename(path, path + MovedSuffix);
        disk.FlushDirectory(Path.GetDirectoryName(path)!);
    }
}
