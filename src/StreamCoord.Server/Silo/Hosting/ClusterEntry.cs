using System.Data.Common;
using StreamCoord.Grains.Backups;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Recovery;
using StreamCoord.Grains.Storage;
using StreamCoord.Log.Storage;
using StreamCoord.Silo.Data;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Hosting;

/// <summary>
/// Checks at startup that the data directory and the database belong to the same cluster, and that the database is not older than the
/// directory. Stateless.
/// </summary>
internal static class ClusterEntry
{
    /// <summary>
    /// Gets the cluster id for a new data directory from the database, so that silos starting concurrently agree on it. Returns null if the
    /// directory already has an identity or the silo is standalone.
    /// </summary>
    public static async Task<string?> AgreeOnClusterIdAsync(SiloOptionsSet options, RestoredBackup? restored, ILoggerFactory logging)
    {
        if (DataDirectory.HasIdentity(options.Node))
        {
            return null;
        }
        if (options.Cluster.ConnectionString is not { } connectionString)
        {
            return null;
        }
        await using Database database = await Database.OpenServerAsync(connectionString);
        await new ClusterRecovery(database, TimeProvider.System, logging).AwaitAsync(CancellationToken.None);
        var registry = new ClusterRegistry(database);
        if (restored is not null && await registry.FindClusterIdAsync() is { } present)
        {
            throw new StartRefusedException(
                $"The data directory '{options.Node.DataDirectory}' contains a backup, "
                    + $"but the database already belongs to cluster {present}. A backup is restored into an empty database, "
                    + $"on the first silo only. Start the other silos with empty directories."
            );
        }
        if (
            await registry.FindClusterIdAsync() is var known
            && (known is null ? options.Cluster.MoveTo == ClusterMove.PostgreSql : !ClusterSettings.IsClusterId(known))
        )
        {
            throw new StartRefusedException(
                "The cluster's state is in its quorum, not in the PostgreSQL database. Start this new silo with StreamCoord:Cluster:Nodes "
                    + "alone, or after the silos that have data have moved to the database."
            );
        }
        // A restored cluster gets a new id, so that silos and clients of the original cluster cannot mistake it for theirs.
        return await registry.AgreeOnClusterIdAsync(options.Cluster.ClusterId ?? ClusterSettings.NewClusterId());
    }

    /// <summary>Registers the silo in its store.</summary>
    /// <returns>The data directory's view of the leadership table; null for a standalone silo.</returns>
    /// <exception cref="DatabaseException">The database belongs to another cluster, or is older than the data directory.</exception>
    public static async Task<KnownLeadership?> EnterAsync(
        IClusterStore store,
        DataDirectory directory,
        RestoredBackup? restored,
        ILoggerFactory logging,
        CancellationToken cancelRecovery = default
    )
    {
        if (!store.IsShared)
        {
            await RegisterAsync(store, directory, restored, logging.CreateLogger(typeof(ClusterEntry)));
            return null;
        }
        if (store is SqlClusterStore && RecoveryRequest.Find(directory.Path) is not null)
        {
            // If the request stayed, it would start a recovery when the cluster moves to a quorum, however much later.
            RecoveryRequest.Delete(directory.Path);
            throw new StartRefusedException(
                $"The recovery that was requested in '{directory.Path}' was canceled, because --data is for a cluster without a database. "
                    + "Run 'streamcoord cluster recover --database CONNECTION' if you need one, and start this silo again."
            );
        }
        KnownLeadership known = await KnownLeadership.OpenAsync(directory.Path);
        try
        {
            var recovery = new ClusterRecovery(store, TimeProvider.System, logging);
            if (store is not SqlClusterStore && await known.FindDatabaseAsync() is null)
            {
                // A new directory has nothing to report. With PostgreSQL, it has already waited for the cluster id.
                await recovery.AwaitAsync(cancelRecovery);
            }
            else if (await recovery.IsRequestedAsync())
            {
                await recovery.RunAsync(directory.Identity.ClusterId, directory.Identity.Replica, directory.Path, known, cancelRecovery);
            }
            else
            {
                await recovery.DiscardUnknownAsync(directory.Path, known);
            }
            await recovery.CheckAsync(directory.Identity.Replica, known);
            if (DivergenceMark.PathIn(directory.Path) is var mark && DiskPaths.Exists(mark))
            {
                new PhysicalDisk().Delete(mark);
            }
            await RegisterAsync(store, directory, restored, logging.CreateLogger(typeof(ClusterEntry)));
            return known;
        }
        catch (Exception failure)
        {
            await known.DisposeAsync();
            if (failure is DbException)
            {
                throw new DatabaseException($"The {store.Name} failed while this silo was registering: {failure.Message}", failure);
            }
            throw;
        }
    }

    /// <summary>
    /// Refuses to run a cluster's node standalone. It would lead every partition in its directory, even stale replicas, and the cluster
    /// would never see its writes.
    /// </summary>
    public static void RefuseClusterDirectory(DataDirectory directory)
    {
        if (directory.HasQuorum || KnownLeadership.Exists(directory.Path))
        {
            throw new StartRefusedException(
                $"The data directory '{directory.Path}' belongs to node {directory.Identity.NodeId} of a cluster, and "
                    + (
                        directory.HasQuorum
                            ? "StreamCoord:Cluster:Nodes is not set. Set it to the addresses of the cluster's silos."
                            : "StreamCoord:Cluster:ConnectionString is not set. Set it to the cluster's PostgreSQL database."
                    )
            );
        }
    }

    private static async Task RegisterAsync(IClusterStore store, DataDirectory directory, RestoredBackup? restored, ILogger logger)
    {
        DirectoryIdentity identity = directory.Identity;
        if (
            store is SqlClusterStore { IsShared: true, Database: var database }
            && await new SqliteToPostgresMigration(directory.DatabasePath, database).RunAsync(identity.ClusterId, identity.Replica)
                is { } partitions
        )
        {
            logger.MovedDatabase(partitions, directory.DatabasePath);
        }
        if (await store.EnterAsync(identity.ClusterId, identity.Replica) is { } replaced)
        {
            logger.ReplacesDirectory(identity.Replica.Node, replaced, identity.Replica.Incarnation);
        }
        if (restored is not null && store is SqlClusterStore sql)
        {
            await restored.EnterAsync(sql.Database, identity.Replica);
            logger.Restored(restored.PartitionCount, restored.ClusterId);
        }
    }
}
