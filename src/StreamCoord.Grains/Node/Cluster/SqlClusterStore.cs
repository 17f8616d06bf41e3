using System.Globalization;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.QuorumStore;
using StreamCoord.Grains.Recovery;
using StreamCoord.Grains.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>The cluster's state in SQLite or PostgreSQL. The caller owns the database.</summary>
internal sealed class SqlClusterStore(Database database) : IClusterStore
{
    public Database Database => database;

    public string Name => IsShared ? "PostgreSQL database" : "SQLite database";

    public bool IsShared => database.IsShared;

    public ILeadershipTable Leadership { get; } = new LeadershipTable(database);

    public IRecoveryTable Recovery { get; } = new RecoveryTable(database);

    public IFinalLogTable FinalLogs { get; } = new SqlFinalLogTable(database);

    public Task<Incarnation?> EnterAsync(string clusterId, ReplicaId replica) =>
        new ClusterRegistry(database).EnterAsync(clusterId, replica);

    public Task<IReadOnlyList<ReplicaId>> ListDirectoriesAsync() =>
        database.RunAsync(connection =>
            connection.QueryAsync("SELECT node_id, incarnation FROM data_directory ORDER BY node_id", row => new ReplicaId(
                new NodeId(row.GetInt32(0)),
                new Incarnation(Guid.Parse(row.GetString(1), CultureInfo.InvariantCulture))
            ))
        );

    public Task<byte[]> AgreeOnLoginSecretAsync() => LoginSecret.AgreeAsync(database);

    public Task<IReadOnlyList<StoredGrain>> ListGrainsAsync() => new StoredGrains(database).ListAsync();

    public void AddProviders(ISiloBuilder silo) => (IsShared ? silo.UseSharedMembership(database) : silo).AddStreamCoordStorage(database);
}
