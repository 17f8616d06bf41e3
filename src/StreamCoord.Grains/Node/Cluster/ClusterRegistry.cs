using System.Data.Common;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// Records the cluster id and each node's data directory in the database. Prevents a silo from using another cluster's database, and a
/// cluster's only node from silently starting with an empty directory. Stateless; a completed call is durable.
/// </summary>
internal sealed class ClusterRegistry(Database database)
{
    private const string SelectCluster = "SELECT cluster_id FROM cluster WHERE id = 1";

    private const string InsertCluster = "INSERT INTO cluster (id, cluster_id) VALUES (1, @cluster) ON CONFLICT DO NOTHING";

    private const string SelectDirectory = "SELECT incarnation FROM data_directory WHERE node_id = @node";

    /// <summary>
    /// Adds the incarnation to in-sync members stored in the legacy single-node format, a bare node id. The set is wrapped in commas so
    /// that only whole ids match.
    /// </summary>
    private const string CompleteMembers = """
        UPDATE partition_leadership SET in_sync_set = trim(replace(',' || in_sync_set || ',', @bare, @member), ','), version = version + 1
        WHERE ',' || in_sync_set || ',' LIKE '%' || @bare || '%'
        """;

    /// <summary>The cluster that the database belongs to; null for a new one.</summary>
    public Task<string?> FindClusterIdAsync() => database.RunAsync(connection => QueryAsync(connection, SelectCluster));

    /// <summary>Assigns a new database to a cluster. Returns the stored cluster id, which differs if another silo set it first.</summary>
    public Task<string> AgreeOnClusterIdAsync(string clusterId) =>
        database.RunAsync(async connection =>
        {
            await connection.ExecuteAsync(InsertCluster, ("cluster", clusterId));
            return (await QueryAsync(connection, SelectCluster))!;
        });

    /// <summary>Returns a node's registered data directory, or null for an unknown node.</summary>
    public async Task<Incarnation?> FindDirectoryAsync(NodeId node)
    {
        string? incarnation = await database.RunAsync(connection => QueryAsync(connection, SelectDirectory, ("node", node.Value)));
        return incarnation is null ? null : new Incarnation(Guid.ParseExact(incarnation, "n"));
    }

    /// <summary>
    /// Registers a silo on its first startup, and verifies it on later ones. Accepts a replacement data directory if the cluster has other
    /// nodes to rebuild it from.
    /// </summary>
    /// <param name="clusterId">The cluster id stored in the data directory.</param>
    /// <param name="replica">The silo's node id and data directory.</param>
    /// <returns>The directory that was replaced; null when none was.</returns>
    /// <exception cref="DatabaseException">
    /// The database belongs to another cluster, or its only node is registered with another data directory.
    /// </exception>
    public Task<Incarnation?> EnterAsync(string clusterId, ReplicaId replica) =>
        database.RunInTransactionAsync(async connection =>
        {
            await connection.ExecuteAsync(InsertCluster, ("cluster", clusterId));
            string entered = (await QueryAsync(connection, SelectCluster))!;
            if (entered != clusterId)
            {
                throw new DatabaseException(
                    $"The database belongs to cluster {entered}, and the data directory to cluster {clusterId}. "
                        + $"Correct StreamCoord:Cluster:ConnectionString or StreamCoord:DataDirectory."
                );
            }
            Incarnation registered = await RegisterAsync(connection, replica);
            if (registered != replica.Incarnation)
            {
                await ReplaceAsync(connection, replica, registered);
                return (Incarnation?)registered;
            }
            await connection.ExecuteAsync(CompleteMembers, ("bare", $",{replica.Node},"), ("member", $",{ReplicaList.Format(replica)},"));
            return null;
        });

    /// <summary>Registers this directory if the node has none, and returns the registered one.</summary>
    internal static async Task<Incarnation> RegisterAsync(DbConnection connection, ReplicaId replica)
    {
        await connection.ExecuteAsync(
            "INSERT INTO data_directory (node_id, incarnation) VALUES (@node, @incarnation) ON CONFLICT DO NOTHING",
            ("node", replica.Node.Value),
            ("incarnation", replica.Incarnation.ToString())
        );
        string incarnation = (await QueryAsync(connection, SelectDirectory, ("node", replica.Node.Value)))!;
        return new Incarnation(Guid.ParseExact(incarnation, "n"));
    }

    private static async Task ReplaceAsync(DbConnection connection, ReplicaId replica, Incarnation registered)
    {
        int replaced = await connection.ExecuteAsync(
            "UPDATE data_directory SET incarnation = @incarnation WHERE node_id = @node AND EXISTS (SELECT 1 FROM data_directory AS other "
                + "WHERE other.node_id <> @node)",
            ("node", replica.Node.Value),
            ("incarnation", replica.Incarnation.ToString())
        );
        if (replaced == 0)
        {
            throw new DatabaseException(
                $"The logs of node {replica.Node} are in another data directory: "
                    + $"the database expects {registered}, but this directory is {replica.Incarnation} (\"incarnation\" in "
                    + $"identity.json). Start the silo on that directory, "
                    + "or give this silo another StreamCoord:NodeId. If that directory is lost, its data cannot be recovered; "
                    + "create a new database to start over."
            );
        }
    }

    private static async Task<string?> QueryAsync(DbConnection connection, string query, params (string Name, object Value)[] parameters)
    {
        await using DbCommand command = connection.CreateCommand(query, parameters);
        return await command.ExecuteScalarAsync() as string;
    }
}
