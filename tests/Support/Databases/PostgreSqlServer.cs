using System.Globalization;
using Npgsql;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.TestSupport.Databases;

/// <summary>
/// A private PostgreSQL server for this test run, in a temporary directory. It listens on a Unix socket and optionally on TCP. It starts
/// when a test first requests a database. That test is skipped if PostgreSQL is not installed.
/// </summary>
public sealed class PostgreSqlServer : IAsyncDisposable
{
    /// <summary>The addresses allowed to connect over TCP: the networks that tests create.</summary>
    private const string PrivateAddresses = "10.0.0.0/8";

    private readonly TemporaryDirectory _directory = new();
    private readonly Lazy<Task> _start;
    private int _databaseCount;
    private string _listenAddress = "";

    public PostgreSqlServer() => _start = new Lazy<Task>(StartAsync);

    private string Data => _directory.Combine("data");

    /// <summary>The data directory that is to replace the present one.</summary>
    private string Next => _directory.Combine("next");

    private string ProcessIdFile => Path.Combine(Data, "postmaster.pid");

    /// <summary>The connection string of a new, empty database.</summary>
    public async Task<string> CreateDatabaseAsync()
    {
        await _start.Value;
        string name = $"test{Interlocked.Increment(ref _databaseCount)}";
        await ExecuteAsync(ConnectionString("postgres"), $"CREATE DATABASE {name}");
        return ConnectionString(name);
    }

    /// <summary>Creates a database, applies the scripts in order and returns the connection string.</summary>
    public async Task<string> CreateDatabaseAsync(IEnumerable<string> scripts)
    {
        string connectionString = await CreateDatabaseAsync();
        foreach (string script in scripts)
        {
            await ExecuteAsync(connectionString, script);
        }
        return connectionString;
    }

    /// <summary>Also listens on the given private address. An empty address disables TCP. Restarts the server if it is running.</summary>
    public async Task ListenAtAsync(string address)
    {
        _listenAddress = address;
        if (_start.IsValueCreated)
        {
            await StopAsync();
            await StartAgainAsync();
        }
    }

    /// <summary>Stops the server abruptly, dropping its connections. Committed data is kept.</summary>
    public Task StopAsync() => RunAsync("pg_ctl", "stop", "--wait", "--pgdata", Data, "--mode", "immediate");

    /// <summary>Starts the server that <see cref="StopAsync"/> has stopped.</summary>
    public Task StartAgainAsync() =>
        RunAsync(
            "pg_ctl",
            "start",
            "--wait",
            "--pgdata",
            Data,
            "--log",
            _directory.Combine("log"),
            "--options",
            $"-c listen_addresses='{_listenAddress}' -c unix_socket_directories={_directory.Path} -c fsync=off -c max_connections=200"
        );

    /// <summary>Moves the databases to a new server with pg_upgrade.</summary>
    public async Task UpgradeAsync()
    {
        await RunAsync("pg_ctl", "stop", "--wait", "--pgdata", Data, "--mode", "fast");
        await InitializeAsync(Next);
        string programs = Prerequisite.PostgreSql();
        string[] arguments = ["-b", programs, "-B", programs, "-d", Data, "-D", Next, "-U", "streamcoord", "--link"];
        // It writes its scripts and sockets to the working directory.
        await RunProgramAsync("env", ["--chdir", _directory.Path, Tool("pg_upgrade"), .. arguments]);
        await SwitchAsync();
    }

    /// <summary>Moves the databases to a new server with pg_dumpall.</summary>
    public async Task DumpAndRestoreAsync()
    {
        string dump = _directory.Combine("dump.sql");
        await RunAsync("pg_dumpall", "--host", _directory.Path, "--username", "streamcoord", "--file", dump);
        await StopAsync();
        await InitializeAsync(Next);
        await SwitchAsync();
        await RunAsync("psql", "--quiet", "--host", _directory.Path, "--username", "streamcoord", "--file", dump, "postgres");
    }

    /// <summary>Creates a standby that receives no further changes.</summary>
    public Task CreateStandbyAsync() =>
        RunAsync("pg_basebackup", "-h", _directory.Path, "-U", "streamcoord", "-D", Next, "--checkpoint", "fast", "--no-sync");

    /// <summary>Stops the server abruptly, and promotes the standby in its place.</summary>
    public async Task FailOverAsync()
    {
        await StopAsync();
        await RunProgramAsync("touch", [Path.Combine(Next, "standby.signal")]);
        await SwitchAsync();
        await RunAsync("pg_ctl", "promote", "--wait", "--pgdata", Data);
    }

    /// <summary>Sends SIGSTOP to the server and its child processes. Connections stay open but get no responses.</summary>
    public void Pause()
    {
        int server = ReadProcessId();
        ProcessSignals.Pause(server);
        ForEachWorker(server, ProcessSignals.Pause);
    }

    /// <summary>Sends SIGCONT to undo <see cref="Pause"/>.</summary>
    public void Resume()
    {
        int server = ReadProcessId();
        ForEachWorker(server, ProcessSignals.Resume);
        ProcessSignals.Resume(server);
    }

    /// <summary>
    /// Enables connection pooling, as a silo uses in production. Tests do not pool their own connections, so that none stay open after a
    /// test.
    /// </summary>
    public static string Pooled(string connectionString) =>
        new NpgsqlConnectionStringBuilder(connectionString) { Pooling = true }.ToString();

    /// <summary>Executes statements.</summary>
    public static async Task ExecuteAsync(string connectionString, string statement)
    {
        await using var connection = new NpgsqlConnection(connectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(statement, connection);
        await command.ExecuteNonQueryAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_start.IsValueCreated && File.Exists(ProcessIdFile))
        {
            await StopAsync();
        }
        _directory.Dispose();
    }

    private async Task StartAsync()
    {
        Prerequisite.PostgreSql();

        // The server refuses to run as root, so use the account that its package created.
        if (Environment.IsPrivilegedProcess)
        {
            await SystemTool.RunAsync("chown", "postgres", _directory.Path);
        }
        await InitializeAsync(Data);
        await StartAgainAsync();
    }

    private static async Task InitializeAsync(string data)
    {
        await RunAsync("initdb", "-D", data, "-U", "streamcoord", "--auth", "trust", "--no-sync", "--encoding", "UTF8", "--locale", "C");
        await File.AppendAllTextAsync(Path.Combine(data, "pg_hba.conf"), $"host all all {PrivateAddresses} trust\n");
    }

    private Task SwitchAsync()
    {
        Directory.Delete(Data, recursive: true);
        Directory.Move(Next, Data);
        return StartAgainAsync();
    }

    private string ConnectionString(string database) =>
        new NpgsqlConnectionStringBuilder
        {
            Host = _directory.Path,
            Username = "streamcoord",
            Database = database,
            Pooling = false,
        }.ToString();

    private static string Tool(string name) => Path.Combine(Prerequisite.PostgreSql(), name);

    private static Task RunAsync(string tool, params string[] arguments) => RunProgramAsync(Tool(tool), arguments);

    private static Task RunProgramAsync(string program, string[] arguments) =>
        Environment.IsPrivilegedProcess
            ? SystemTool.RunAsync("runuser", ["-u", "postgres", "--", program, .. arguments])
            : SystemTool.RunAsync(program, arguments);

    private static void ForEachWorker(int server, Action<int> act)
    {
        foreach (
            string child in File.ReadAllText($"/proc/{server}/task/{server}/children").Split(' ', StringSplitOptions.RemoveEmptyEntries)
        )
        {
            act(int.Parse(child, CultureInfo.InvariantCulture));
        }
    }

    // The first line of the server's PID file.
    private int ReadProcessId() => int.Parse(File.ReadLines(ProcessIdFile).First(), CultureInfo.InvariantCulture);
}
