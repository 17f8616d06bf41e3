using Npgsql;
using StreamCoord.Grains.Storage;
using StreamCoord.TestSupport.Databases;

namespace StreamCoord.Cluster.Tests.Running;

/// <summary>A cluster's PostgreSQL database. Thread-safe.</summary>
internal sealed class TestDatabase(PostgreSqlServer server, string connectionString, ClusterNetwork? network) : ITestStore
{
    private const string ScriptFolder = "db/postgresql/";

    // Pooled, because monitors poll many times per second and each connection starts a server process.
    private readonly NpgsqlDataSource _reads = NpgsqlDataSource.Create(PostgreSqlServer.Pooled(connectionString));

    public PostgreSqlServer Server => server;

    /// <summary>Uses the Unix socket, which network cuts do not affect.</summary>
    public string ConnectionString => connectionString;

    public static async Task<TestDatabase> StartAsync(PostgreSqlServer server, ClusterNetwork? network)
    {
        if (network is not null)
        {
            await server.ListenAtAsync(network.AddressOf(ClusterNetwork.Database));
        }
        return new TestDatabase(server, await CreateAsync(server), network);
    }

    /// <summary>Creates a database for a cluster.</summary>
    public static Task<string> CreateAsync(PostgreSqlServer server) =>
        server.CreateDatabaseAsync(
            typeof(Database)
                .Assembly.GetManifestResourceNames()
                .Where(name => name.StartsWith(ScriptFolder, StringComparison.Ordinal))
                .Order(StringComparer.Ordinal)
                .Select(ReadScript)
        );

    public async Task<IReadOnlyList<PartitionRow>> ReadRowsAsync()
    {
        try
        {
            return await ReadOnceAsync();
        }
        catch (NpgsqlException)
        {
            // The database was stopped, so the pooled connections are broken.
            _reads.Clear();
            return await ReadOnceAsync();
        }
    }

    public Task<IReadOnlyList<PartitionRow>> PeekRowsAsync() => ReadRowsAsync();

    public string[] OptionsOf(int node)
    {
        var connection = new NpgsqlConnectionStringBuilder(PostgreSqlServer.Pooled(connectionString));
        connection.Host = network?.AddressOf(ClusterNetwork.Database) ?? connection.Host;
        return [$"--StreamCoord:NodeId={node}", $"--StreamCoord:Cluster:ConnectionString={connection}"];
    }

    public async ValueTask DisposeAsync()
    {
        await _reads.DisposeAsync();
        if (network is not null)
        {
            await server.ListenAtAsync("");
        }
    }

    private async Task<IReadOnlyList<PartitionRow>> ReadOnceAsync()
    {
        await using NpgsqlCommand command = _reads.CreateCommand(
            "SELECT topic_id, partition, replicas, leader_epoch, leader_node, in_sync_set, version FROM partition_leadership"
        );
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync();
        List<PartitionRow> rows = [];
        while (await reader.ReadAsync())
        {
            rows.Add(
                new(
                    reader.GetString(0),
                    reader.GetInt32(1),
                    reader.GetString(2),
                    reader.GetInt32(3),
                    reader.GetInt32(4),
                    reader.GetString(5),
                    reader.GetInt64(6)
                )
            );
        }
        return rows;
    }

    private static string ReadScript(string name)
    {
        using var reader = new StreamReader(typeof(Database).Assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
