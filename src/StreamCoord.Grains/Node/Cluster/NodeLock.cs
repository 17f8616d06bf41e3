using System.Data.Common;
using Microsoft.Extensions.Logging;
using Npgsql;
using StreamCoord.Grains.Storage;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// Reserves a node id for one process with a PostgreSQL advisory lock. The server releases the lock when the connection ends, or within
/// eleven seconds if the machine disappears without closing it. Owns a connection; if that is lost, the silo keeps running and reacquires
/// the lock. Not thread-safe.
/// </summary>
internal sealed partial class NodeLock : IAsyncDisposable
{
    /// <summary>How long startup waits for an exiting process to release the lock.</summary>
    internal static readonly TimeSpan DefaultWait = TimeSpan.FromSeconds(5);

    /// <summary>How often the connection is checked.</summary>
    internal static readonly TimeSpan DefaultInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The first half of the lock key, which separates it from other applications' locks. The second half is the node id.
    /// </summary>
    private const int LockClass = 0x5374436F;

    private const int DeadStatus = 6;

    private const string RaiseTableVersion = """
        UPDATE OrleansMembershipVersionTable SET Timestamp = now(), Version = Version + 1
        WHERE DeploymentId = @cluster
            AND EXISTS (SELECT 1 FROM OrleansMembershipTable WHERE DeploymentId = @cluster AND SiloName = @name AND Status <> @dead)
        """;

    private const string DeclareDead =
        "UPDATE OrleansMembershipTable SET Status = @dead WHERE DeploymentId = @cluster AND SiloName = @name AND Status <> @dead";

    private readonly Database _database;
    private readonly NodeId _node;
    private readonly TimeSpan _wait;
    private readonly ILogger<NodeLock> _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly PeriodicTimer _timer;
    private readonly Task _watching;

    // The connection that holds the lock; null while it is lost. Used by the watch loop, then by disposal.
    private DbConnection? _connection;

    private NodeLock(Database database, NodeId node, DbConnection connection, PeriodicTimer timer, TimeSpan wait, ILogger<NodeLock> logger)
    {
        _database = database;
        _node = node;
        _connection = connection;
        _timer = timer;
        _wait = wait;
        _logger = logger;
        _watching = WatchAsync();
    }

    /// <summary>Acquires a node's lock.</summary>
    /// <exception cref="DatabaseException">Another process holds the lock, or the database failed.</exception>
    public static Task<NodeLock> TakeAsync(Database database, NodeId node, TimeProvider time, ILogger<NodeLock> logger) =>
        TakeAsync(database, node, new PeriodicTimer(DefaultInterval, time), DefaultWait, logger);

    /// <summary>
    /// Marks this node's earlier processes as dead in the membership table, which is safe because this process holds the lock. Otherwise,
    /// silos would probe a killed process until they voted it dead, and a joining silo would wait for its response.
    /// </summary>
    public Task DeclareEarlierProcessesDeadAsync(string clusterId) =>
        _database.RunInTransactionAsync(async connection =>
        {
            (string, object)[] parameters = [("cluster", clusterId), ("name", _node.ToString()), ("dead", DeadStatus)];
            await using DbCommand raise = connection.CreateCommand(RaiseTableVersion, parameters);
            if (await raise.ExecuteNonQueryAsync() == 0)
            {
                return 0;
            }
            await using DbCommand declare = connection.CreateCommand(DeclareDead, parameters);
            return await declare.ExecuteNonQueryAsync();
        });

    /// <summary>Lists the nodes that currently hold their lock.</summary>
    internal static async Task<IReadOnlyList<int>> ListAsync(DbConnection connection)
    {
        await using DbCommand command = connection.CreateCommand(
            "SELECT objid::integer FROM pg_locks WHERE locktype = 'advisory' AND granted AND classid = @class AND objsubid = 2 AND "
                + "database = (SELECT oid FROM pg_database WHERE datname = current_database())",
            [("class", LockClass)]
        );
        await using DbDataReader reader = await command.ExecuteReaderAsync();
        List<int> nodes = [];
        while (await reader.ReadAsync())
        {
            nodes.Add(reader.GetInt32(0));
        }
        return nodes;
    }

    /// <summary>Releases the lock.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _watching;
        _timer.Dispose();
        _stop.Dispose();
        if (_connection is null)
        {
            return;
        }
        try
        {
            // Unlock explicitly, because a pooled connection keeps its locks.
            await ExecuteAsync(
                _connection,
                "SELECT pg_advisory_unlock(@class, @node)",
                CancellationToken.None,
                ("class", LockClass),
                ("node", _node.Value)
            );
        }
        catch (Exception failure) when (IsOfTheDatabase(failure))
        {
            LogNotGivenBack(failure, _node);
        }
        await _connection.DisposeAsync();
    }

    internal static async Task<NodeLock> TakeAsync(
        Database database,
        NodeId node,
        PeriodicTimer timer,
        TimeSpan wait,
        ILogger<NodeLock> logger
    )
    {
        DbConnection? connection;
        try
        {
            connection = await TryTakeAsync(database, node, wait, CancellationToken.None);
        }
        catch (DbException failure)
        {
            throw new DatabaseException(
                $"The lock of node {node} cannot be acquired in the PostgreSQL database: {failure.Message}",
                failure
            );
        }
        return connection is null
            ? throw new DatabaseException(
                $"Another process is running as node {node} of this cluster: it holds the node's lock in the PostgreSQL database. "
                    + $"Stop that process, or give this silo another StreamCoord:NodeId."
            )
            : new NodeLock(database, node, connection, timer, wait, logger);
    }

    /// <summary>Returns a connection that holds the lock, or null if another session holds it.</summary>
    private static async Task<DbConnection?> TryTakeAsync(
        Database database,
        NodeId node,
        TimeSpan wait,
        CancellationToken cancellationToken
    )
    {
        DbConnection connection = await database.Source.OpenConnectionAsync(cancellationToken);
        try
        {
            await ExecuteAsync(
                connection,
                "SELECT set_config('lock_timeout', @wait, false)",
                cancellationToken,
                ("wait", $"{wait.TotalMilliseconds:0}")
            );
            await ExecuteAsync(
                connection,
                "SELECT pg_advisory_lock(@class, @node)",
                cancellationToken,
                ("class", LockClass),
                ("node", node.Value)
            );
            return connection;
        }
        catch (PostgresException failure) when (failure.SqlState == PostgresErrorCodes.LockNotAvailable)
        {
            await connection.DisposeAsync();
            return null;
        }
        catch
        {
            await connection.DisposeAsync();
            throw;
        }
    }

    private static async Task ExecuteAsync(
        DbConnection connection,
        string statement,
        CancellationToken cancellationToken,
        params (string Name, object Value)[] parameters
    )
    {
        await using DbCommand command = connection.CreateCommand(statement, parameters);
        await command.ExecuteNonQueryAsync(cancellationToken);
    }

    private static bool IsOfTheDatabase(Exception failure) => failure.IsUnavailable() || failure is InvalidOperationException;

    private async Task WatchAsync()
    {
        try
        {
            while (await _timer.WaitForNextTickAsync(_stop.Token))
            {
                await LookAsync();
            }
        }
        catch (OperationCanceledException) { }
    }

    private async Task LookAsync()
    {
        try
        {
            if (_connection is { } held)
            {
                await ExecuteAsync(held, "SELECT 1", _stop.Token);
                return;
            }
            _connection = await TryTakeAsync(_database, _node, _wait, _stop.Token);
            if (_connection is not null)
            {
                LogRetaken(_node);
            }
        }
        catch (Exception failure) when (IsOfTheDatabase(failure))
        {
            await LoseAsync(failure);
        }
    }

    private async Task LoseAsync(Exception failure)
    {
        if (_connection is { } lost)
        {
            _connection = null;
            LogLost(failure, _node);
            await lost.DisposeAsync();
        }
    }

    [LoggerMessage(2901, LogLevel.Warning, "Lost the database connection that holds the lock of node {Node}; reconnecting.")]
    private partial void LogLost(Exception failure, NodeId node);

    [LoggerMessage(2902, LogLevel.Information, "Reacquired the lock of node {Node}.")]
    private partial void LogRetaken(NodeId node);

    [LoggerMessage(
        2903,
        LogLevel.Warning,
        "The lock of node {Node} could not be released; the server releases it when the connection closes."
    )]
    private partial void LogNotGivenBack(Exception failure, NodeId node);
}
