using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.Grains.Storage;
using StreamCoord.Log;
using StreamCoord.Log.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Recovery;

/// <summary>
/// Rebuilds the leadership table from the silos' data directories after the database was lost or restored (<c>streamcoord cluster
/// recover</c>). Each silo reports its local state and waits; the first to see enough reports writes the table. Runs before the silo
/// registers in the database. Safe to interrupt and rerun; not thread-safe.
/// </summary>
internal sealed partial class ClusterRecovery
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(500);

    private readonly IClusterStore _store;
    private readonly TimeProvider _time;
    private readonly ILoggerFactory _logging;
    private readonly ILogger _logger;

    /// <summary>Creates the recovery of a PostgreSQL database.</summary>
    public ClusterRecovery(Database database, TimeProvider time, ILoggerFactory logging)
        : this(new SqlClusterStore(database), time, logging) { }

    internal ClusterRecovery(IClusterStore store, TimeProvider time, ILoggerFactory logging) =>
        (_store, _time, _logging, _logger) = (store, time, logging, logging.CreateLogger<ClusterRecovery>());

    /// <summary>Whether a recovery is requested, and not finished.</summary>
    public Task<bool> IsRequestedAsync() => _store.Recovery.IsRequestedAsync();

    /// <summary>Waits for any requested recovery to finish. For a silo with a new data directory, which has nothing to report.</summary>
    public async Task AwaitAsync(CancellationToken cancellationToken)
    {
        if (await IsRequestedAsync())
        {
            LogWaits("the nodes that have data to start");
            while (await IsRequestedAsync())
            {
                await Task.Delay(LookInterval, _time, cancellationToken);
            }
        }
    }

    /// <summary>Reports the data directory's state and waits until the leadership table is rebuilt.</summary>
    /// <exception cref="DatabaseException">The database belongs to another cluster.</exception>
    public async Task RunAsync(
        string clusterId,
        ReplicaId self,
        string dataDirectory,
        KnownLeadership known,
        CancellationToken cancellationToken
    )
    {
        await _store.Recovery.ReportAsync(
            new RecoveryReport(
                clusterId,
                self.Node.Value,
                self.Incarnation.Value,
                [.. (await known.ReadAllAsync()).Select(RecoveryReport.Row.Of)],
                [.. (await StoredLog.ReadAllAsync(dataDirectory, _time, _logging, cancellationToken)).Select(stored => stored.Log)]
            )
            {
                HasDiverged = DiskPaths.Exists(DivergenceMark.PathIn(dataDirectory)),
            }
        );
        string identity = await _store.Recovery.ReadIdentityAsync();
        string? reported = null;
        while (await _store.Recovery.TryFinishAsync(clusterId, identity) is { } awaited)
        {
            if (awaited != reported)
            {
                LogWaits(reported = awaited);
            }
            await Task.Delay(LookInterval, _time, cancellationToken);
        }
        string outcome = await _store.Recovery.ReadOutcomeAsync();
        LogFinished(outcome);
    }

    /// <summary>Checks that the database is at least as recent as the data directory, and stores the database's identity.</summary>
    /// <exception cref="DatabaseException">The database was replaced, lost or restored.</exception>
    public async Task CheckAsync(ReplicaId self, KnownLeadership known)
    {
        string identity = await _store.Recovery.ReadIdentityAsync();
        string? before = await known.FindDatabaseAsync();
        if (before is not null && before != identity && await _store.Recovery.IsRecoveredAsync(identity))
        {
            // The table was recovered without this node, so its stored rows are obsolete.
            await known.ClearAsync();
        }
        else if (before is not null && before != identity)
        {
            throw Refuse(self, "it is not the database that this node has used so far, or it was restored from a dump");
        }
        else if (known.FindProblem(await _store.Leadership.ReadAllAsync(), known.Now, isWhole: true) is { } problem)
        {
            throw Refuse(self, problem);
        }
        await known.StoreDatabaseAsync(identity);
    }

    /// <summary>
    /// For a node that a recovery has left out: moves the logs of partitions that the recovered table never knew to the discarded records.
    /// No leader would truncate them, and a partition that is added later would begin with them. Call it before <see cref="CheckAsync"/>.
    /// </summary>
    internal async Task DiscardUnknownAsync(string dataDirectory, KnownLeadership known)
    {
        string identity = await _store.Recovery.ReadIdentityAsync();
        if (await known.FindDatabaseAsync() is not { } before || before == identity || !await _store.Recovery.IsRecoveredAsync(identity))
        {
            return;
        }
        IEnumerable<(TopicId, int)> recovered = (await _store.Leadership.ReadAllAsync()).Select(row => (row.TopicId, row.Partition));
        if (StoredLog.ListPartitions(dataDirectory).Except(recovered).ToArray() is not [_, ..] unknown)
        {
            return;
        }
        await using var logs = new LogManager(
            new PhysicalDisk(),
            dataDirectory,
            new LogOptions(),
            _time,
            _logging.CreateLogger<LogManager>()
        );
        foreach ((TopicId topicId, int partition) in unknown)
        {
            PartitionLog log = logs.Get(topicId, partition, LogConfig.Default);
            LeaderEpoch epoch = await log.Files.RecoverAsync();
            if (log.EndOffset > log.LocalStartOffset)
            {
                string path = await log.Follower.SaveTailAsync(log.LocalStartOffset, epoch);
                await logs.RemoveAsync(topicId, partition);
                LogDiscarded(partition, topicId, path);
            }
        }
    }

    private DatabaseException Refuse(ReplicaId self, string problem) =>
        new(
            $"The {_store.Name} is out of date compared with the data directory of node {self.Node}: {problem}. "
                + "Starting on it could lose acknowledged records. "
                + (
                    _store is SqlClusterStore
                        ? "Check Host and Database in StreamCoord:Cluster:ConnectionString. "
                        : "Check the addresses in StreamCoord:Cluster:Nodes. "
                )
                + "If they are right, it was lost or restored: run 'streamcoord cluster recover' and start all silos, "
                + "which then rebuild the leadership table from their data directories."
        );

    [LoggerMessage(2911, LogLevel.Warning, "The leadership table is being recovered from the data directories. Waiting for {Awaited}.")]
    private partial void LogWaits(string awaited);

    [LoggerMessage(
        2913,
        LogLevel.Warning,
        "The recovered cluster has no partition {Partition} of topic {TopicId}. Its records are in {Path}."
    )]
    private partial void LogDiscarded(int partition, TopicId topicId, string path);

    [LoggerMessage(2912, LogLevel.Information, "The leadership table was recovered from the data directories. {Outcome}")]
    private partial void LogFinished(string outcome);
}
