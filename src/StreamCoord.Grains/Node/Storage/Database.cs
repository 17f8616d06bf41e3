using System.Data.Common;
using Npgsql;

namespace StreamCoord.Grains.Storage;

/// <summary>
/// The database for grain storage and the leadership table: the silo's own SQLite file or a PostgreSQL server. Owns its connections.
/// Thread-safe; a completed write is durable.
/// </summary>
internal sealed class Database : IAsyncDisposable
{
    /// <summary>The default pool size. Several silos must fit within PostgreSQL's default of 100 connections.</summary>
    private const int ConnectionsMax = 16;

    /// <summary>The driver's default pool size, with which several silos would exhaust the server.</summary>
    private const int DriverConnectionsMax = 100;

    /// <summary>
    /// Session defaults, which the connection string can override. They limit how long a disconnected or paused silo holds row locks, and
    /// how long a dead machine holds connections. A healthy silo needs milliseconds between the statements of a transaction.
    /// </summary>
    private const string SessionOptions =
        "-c idle_in_transaction_session_timeout=3000 -c tcp_keepalives_idle=5 -c tcp_keepalives_interval=2 -c tcp_keepalives_count=3 -c "
        + "tcp_user_timeout=11000";

    private readonly BlockingThread? _thread;

    private Database(DbDataSource source, string orleansInvariant, BlockingThread? thread)
    {
        Source = source;
        OrleansInvariant = orleansInvariant;
        _thread = thread;
    }

    /// <summary>Opens connections. SQLite connections block, so use <see cref="RunAsync{T}(Func{DbConnection, Task{T}})"/>.</summary>
    internal DbDataSource Source { get; }

    /// <summary>The ADO.NET invariant name for Orleans.</summary>
    internal string OrleansInvariant { get; }

    /// <summary>True when other silos may use it too.</summary>
    internal bool IsShared => _thread is null;

    /// <summary>True when the driver has only blocking calls.</summary>
    internal bool IsBlocking => _thread is not null;

    /// <summary>Opens or creates the SQLite file and migrates its schema.</summary>
    /// <param name="path">The file; its directory exists and belongs to this process alone.</param>
    /// <exception cref="DatabaseException">The file is damaged, cannot be opened, or was written by a newer build.</exception>
    public static async Task<Database> OpenEmbeddedAsync(string path)
    {
        var source = new SqliteSource(path);
        var database = new Database(source, "System.Data.SQLite", new BlockingThread("sqlite"));
        return await OpenedAsync(database, $"the database file '{path}'", async connection =>
        {
            source.UseWriteAheadLog();
            await Schema.ApplyAsync(connection);
        });
    }

    /// <summary>Connects to a PostgreSQL server and checks that the scripts of <c>db/postgresql</c> are applied there.</summary>
    /// <exception cref="DatabaseException">It cannot be reached, a script is missing, or a newer build's script was applied.</exception>
    public static async Task<Database> OpenServerAsync(string connectionString)
    {
        NpgsqlConnectionStringBuilder complete;
        try
        {
            complete = Complete(connectionString);
        }
        catch (ArgumentException failure)
        {
            throw new DatabaseException($"The PostgreSQL connection string is invalid: {failure.Message}", failure);
        }
        try
        {
            return await OpenServerAsync(complete);
        }
        catch (DatabaseException failure)
            when (failure.InnerException is PostgresException { SqlState: PostgresErrorCodes.ProtocolViolation })
        {
            // PgBouncer rejects session options unless it is configured to ignore them.
            complete.Options = new NpgsqlConnectionStringBuilder(connectionString).Options;
            return await OpenServerAsync(complete);
        }
    }

    private static Task<Database> OpenServerAsync(NpgsqlConnectionStringBuilder connection) =>
        OpenedAsync(new Database(NpgsqlDataSource.Create(connection), "Npgsql", null), "the PostgreSQL database", Schema.CheckAsync);

    /// <summary>Adds defaults to a connection string.</summary>
    /// <exception cref="ArgumentException">It is not a valid PostgreSQL connection string.</exception>
    internal static NpgsqlConnectionStringBuilder Complete(string connectionString)
    {
        var builder = new NpgsqlConnectionStringBuilder(connectionString);
        if (builder.MaxPoolSize == DriverConnectionsMax)
        {
            builder.MaxPoolSize = ConnectionsMax;
        }
        if (builder.GssEncryptionMode == GssEncryptionMode.Prefer)
        {
            // The driver's default does a DNS lookup for each connection. If DNS is down, that delays takeovers by ten seconds.
            builder.GssEncryptionMode = GssEncryptionMode.Disable;
        }
        builder.Options = $"{SessionOptions} {builder.Options}".TrimEnd();
        return builder;
    }

    /// <summary>Runs <paramref name="work"/> with a connection of its own, which is closed afterwards.</summary>
    public Task<T> RunAsync<T>(Func<DbConnection, Task<T>> work)
    {
        return RunAsync(async () =>
        {
            await using DbConnection connection = await Source.OpenConnectionAsync();
            return await work(connection);
        });
    }

    /// <summary>Runs <paramref name="work"/> in a transaction, which is rolled back if it throws. Does not retry.</summary>
    internal Task<T> RunInTransactionAsync<T>(Func<DbConnection, Task<T>> work)
    {
        return RunAsync(async connection =>
        {
            await using DbTransaction transaction = await connection.BeginTransactionAsync();
            T result = await work(connection);
            await transaction.CommitAsync();
            return result;
        });
    }

    /// <summary>Runs <paramref name="work"/>, which may make the driver's blocking calls.</summary>
    internal Task<T> RunAsync<T>(Func<Task<T>> work) => _thread is null ? work() : _thread.RunAsync(work);

    /// <summary>Waits for the work that is queued and closes the connections.</summary>
    public async ValueTask DisposeAsync()
    {
        _thread?.Dispose();
        await Source.DisposeAsync();
    }

    private static async Task<Database> OpenedAsync(Database database, string what, Func<DbConnection, Task> prepare)
    {
        try
        {
            await database.RunAsync(async connection =>
            {
                await prepare(connection);
                return true;
            });
            return database;
        }
        catch (Exception failure)
        {
            await database.DisposeAsync();
            if (failure.IsUnavailable())
            {
                throw new DatabaseException($"Cannot use {what}: {failure.Message}", failure);
            }
            throw;
        }
    }
}
