using System.Data.Common;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Recovery;
using StreamCoord.Grains.Storage;
using StreamCoord.Quorum.State;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>
/// Copies a stopped cluster's leadership rows, data directories and stream subscriptions between a database and the quorum. The source is
/// fenced first, so only one of the two can ever grant epochs. Every step is safe to interrupt and rerun.
/// </summary>
internal sealed class DatabaseMove(Database database, string clusterId)
{
    private const string Unfence = "ALTER TABLE partition_leadership DROP CONSTRAINT IF EXISTS moved_to_quorum; ";

    // The constraint also stops a running silo that had lost its connection, and with it its lock.
    private const string Fence =
        Unfence
        + "ALTER TABLE partition_leadership ADD CONSTRAINT moved_to_quorum CHECK (false) NOT VALID; "
        + "UPDATE cluster SET cluster_id = @fence";

    private const string Clear =
        Unfence
        + "DELETE FROM cluster; DELETE FROM data_directory; DELETE FROM OrleansStorage; DELETE FROM OrleansMembershipTable; "
        + "DELETE FROM recovery; INSERT INTO recovery (id, without) VALUES (1, '')";

    // Takes the place of the cluster id, so that every build refuses the database.
    private readonly string _fence = $"{clusterId} (moved to its quorum)";

    /// <summary>Fences the PostgreSQL database, unless silos are running on it. Returns their node ids.</summary>
    /// <exception cref="DatabaseException">The database is not this cluster's.</exception>
    public Task<IReadOnlyList<int>> TryFenceAsync() =>
        database.RunInTransactionAsync(async connection =>
        {
            // A silo takes its lock before it reads the cluster id, so it is either listed here or sees the fence.
            if (await LockClusterAsync(connection) is var present && present != clusterId && present != _fence)
            {
                throw new DatabaseException(
                    $"The database does not hold cluster {clusterId}. Correct StreamCoord:Cluster:ConnectionString."
                );
            }
            IReadOnlyList<int> running = await NodeLock.ListAsync(connection);
            if (running.Count == 0)
            {
                await connection.ExecuteAsync(Fence, ("fence", _fence));
            }
            return running;
        });

    /// <summary>Reads the first state of a new quorum.</summary>
    /// <exception cref="DatabaseException">The database still holds topics, which belong in the znode tree.</exception>
    public async Task<StoreState> ExportAsync()
    {
        var store = new SqlClusterStore(database);
        IReadOnlyList<StoredGrain> grains = await store.ListGrainsAsync();
        if (grains.Any(grain => grain.StateName == "topic"))
        {
            throw new DatabaseException(
                "The database has topics in an early format. Start the silo once without StreamCoord:Cluster:Nodes."
            );
        }
        Write[] identity = database.IsShared ? [QuorumRecoveryTable.Inherit(await store.Recovery.ReadIdentityAsync())] : [];
        return StoreState.Empty.Apply([
            .. (await store.Leadership.ReadAllAsync()).Select(LeadershipRows.Put),
            .. (await store.ListDirectoriesAsync()).Select(QuorumClusterStore.Register),
            .. grains.Select(QuorumGrainStorage.Put),
            .. identity,
        ]);
    }

    /// <summary>Whether the PostgreSQL database has taken over from this quorum. False if it can.</summary>
    /// <exception cref="DatabaseException">The database has other contents.</exception>
    public Task<bool> IsImportedAsync(Guid storeId) => database.RunInTransactionAsync(connection => IsImportedAsync(connection, storeId));

    /// <summary>Returns the write that ends the quorum and names this database as its only successor.</summary>
    public async Task<Write> CreateSealAsync() => StoreState.Seal with { Value = await DatabaseIdentity.ReadAsync(database) };

    /// <summary>Writes a sealed quorum's state to the PostgreSQL database, unless another silo has done so.</summary>
    public async Task ImportAsync(Guid storeId, StoreState state)
    {
        string identity = await DatabaseIdentity.ReadAsync(database);
        if (state.Find(StoreState.Seal.Table, StoreState.Seal.Key)?.Value != identity)
        {
            throw new DatabaseException(
                "The cluster has moved to another database. Use the same StreamCoord:Cluster:ConnectionString on all silos."
            );
        }
        await database.RunInTransactionAsync(async connection =>
        {
            if (await IsImportedAsync(connection, storeId))
            {
                return false;
            }
            await connection.ExecuteAsync(Clear);
            foreach (Replication.ReplicaId replica in QuorumClusterStore.DirectoriesIn(state))
            {
                await ClusterRegistry.RegisterAsync(connection, replica);
            }
            foreach (StoredGrain grain in QuorumGrainStorage.All(state))
            {
                await StoredGrains.InsertAsync(connection, grain);
            }
            // Recorded as a recovery, after which silos accept a database that they have not used before.
            await RecoveryTable.WriteAsync(connection, clusterId, identity, LeadershipRows.All(state), OutcomeOf(storeId));
            return true;
        });
    }

    private static string OutcomeOf(Guid storeId) => $"Moved from quorum {storeId:n}.";

    private static async Task<string?> LockClusterAsync(DbConnection connection) =>
        (await connection.QueryAsync("LOCK TABLE cluster; SELECT cluster_id FROM cluster", row => row.GetString(0))).SingleOrDefault();

    private async Task<bool> IsImportedAsync(DbConnection connection, Guid storeId)
    {
        if (await LockClusterAsync(connection) is not { } present || present == _fence)
        {
            return false;
        }
        return await RecoveryTable.FindOutcomeAsync(connection) == OutcomeOf(storeId)
            ? true
            : throw new DatabaseException(
                $"The PostgreSQL database already holds cluster {present}, so this silo's quorum cannot move into it. "
                    + "Set StreamCoord:Cluster:ConnectionString to an empty database."
            );
    }
}
