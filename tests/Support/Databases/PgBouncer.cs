using System.Diagnostics;
using Npgsql;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.TestSupport.Databases;

/// <summary>A PgBouncer in front of a test's database, in session mode, reached through a Unix socket. Owns the process.</summary>
public sealed class PgBouncer : IAsyncDisposable
{
    private const int Port = 6432;
    private static readonly TimeSpan StartLimit = RealTime.Limit(seconds: 30);

    private readonly string _program = Prerequisite.Program("pgbouncer");
    private readonly TemporaryDirectory _directory = new();
    private readonly Process _process;

    private PgBouncer(string server, string user)
    {
        string configuration = _directory.Combine("pgbouncer.ini");
        File.WriteAllText(
            configuration,
            $"""
            [databases]
            * = host={server} user={user}
            [pgbouncer]
            listen_port = {Port}
            unix_socket_dir = {_directory.Path}
            auth_type = any
            pool_mode = session
            """
        );
        // Like PostgreSQL, PgBouncer refuses to run as root.
        string[] command = Environment.IsPrivilegedProcess
            ? ["runuser", "-u", "postgres", "--", _program, "--quiet", configuration]
            : [_program, "--quiet", configuration];
        if (Environment.IsPrivilegedProcess)
        {
            SystemTool.RunAsync("chown", "-R", "postgres", _directory.Path).GetAwaiter().GetResult();
        }
        _process = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
    }

    /// <summary>Starts PgBouncer and returns it with a connection string that reaches the same database through it.</summary>
    public static async Task<(PgBouncer Pool, string ConnectionString)> StartAsync(string connectionString)
    {
        var direct = new NpgsqlConnectionStringBuilder(connectionString);
        var pool = new PgBouncer(direct.Host!, direct.Username!);
        var pooled = new NpgsqlConnectionStringBuilder(connectionString) { Host = pool._directory.Path, Port = Port };
        await pool.AwaitAsync(pooled.ToString());
        return (pool, pooled.ToString());
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill(entireProcessTree: true);
            await _process.WaitForExitAsync();
        }
        _process.Dispose();
        _directory.Dispose();
    }

    private async Task AwaitAsync(string connectionString)
    {
        var since = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                await PostgreSqlServer.ExecuteAsync(connectionString, "SELECT 1");
                return;
            }
            catch (NpgsqlException) when (!_process.HasExited && since.Elapsed < StartLimit)
            {
                await Task.Delay(20);
            }
        }
    }
}
