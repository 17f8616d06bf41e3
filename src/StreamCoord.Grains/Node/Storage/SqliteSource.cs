using System.Data.Common;
using Microsoft.Data.Sqlite;
using StreamCoord.Log.Storage;

namespace StreamCoord.Grains.Storage;

/// <summary>
/// Opens connections to one SQLite file with crash-safe settings: a write-ahead log, and a flush before a commit returns, so
/// that a committed transaction survives a kill and a loss of power. Safe for concurrent use; the connections are not.
/// </summary>
internal sealed class SqliteSource : DbDataSource
{
    /// <summary>How long a statement waits for another process, such as a backup, that holds the file.</summary>
    private const int BusyTimeoutMs = 5_000;

    // On macOS, only F_FULLFSYNC empties the drive's cache. Other systems ignore that setting.
    private static readonly string ConnectionPragmas =
        $"PRAGMA busy_timeout = {BusyTimeoutMs}; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; PRAGMA foreign_keys = ON;";

    private readonly string _path;

    public SqliteSource(string path)
    {
        _path = path;
        // The driver also retries by itself for as long as its default timeout.
        ConnectionString = new SqliteConnectionStringBuilder { DataSource = path, DefaultTimeout = BusyTimeoutMs / 1_000 }.ToString();
    }

    public override string ConnectionString { get; }

    /// <summary>Enables WAL mode, which persists in the file.</summary>
    public void UseWriteAheadLog()
    {
        using DbConnection connection = OpenDbConnection();
        using DbCommand command = connection.CreateCommand();
        command.CommandText = "PRAGMA journal_mode = WAL;";
        if (command.ExecuteScalar() is not "wal")
        {
            throw new DatabaseException(
                $"The database '{connection.DataSource}' cannot use a write-ahead log. Put the data directory on a local file system."
            );
        }
    }

    protected override DbConnection CreateDbConnection() => new SqliteConnection(ConnectionString);

    protected override DbConnection OpenDbConnection()
    {
        using FileStream? database = KeepWritable(_path);
        using FileStream? log = KeepWritable($"{_path}-wal");
        using FileStream? index = KeepWritable($"{_path}-shm");
        var connection = new SqliteConnection(ConnectionString);
        try
        {
            connection.Open();
            using SqliteCommand command = connection.CreateCommand();
            command.CommandText = ConnectionPragmas;
            command.ExecuteNonQuery();
            return connection;
        }
        catch
        {
            connection.Dispose();
            throw;
        }
    }

    protected override ValueTask<DbConnection> OpenDbConnectionAsync(CancellationToken cancellationToken = default) =>
        new(OpenDbConnection());

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            CloseIdleConnections();
        }
        base.Dispose(disposing);
    }

    protected override ValueTask DisposeAsyncCore()
    {
        CloseIdleConnections();
        return base.DisposeAsyncCore();
    }

    // On Windows, SQLite silently opens a file as read-only if another program, such as a virus scanner, holds it. This waits for that
    // program, and keeps it out until the handle is closed.
    private static FileStream? KeepWritable(string path)
    {
        if (!OperatingSystem.IsWindows())
        {
            return null;
        }
        try
        {
            return DiskPaths.Exists(path)
                ? new PhysicalDisk().Retry(() => new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, 0))
                : null;
        }
        catch (FileNotFoundException)
        {
            // The last connection has closed meanwhile, and removed its log.
            return null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new DatabaseException($"The database cannot be opened for writing: {failure.Message} Exclude it from virus scans.");
        }
    }

    private void CloseIdleConnections()
    {
        using var connection = new SqliteConnection(ConnectionString);
        SqliteConnection.ClearPool(connection);
    }
}
