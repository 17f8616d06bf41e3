using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Databases;

[assembly: AssemblyFixture(typeof(PostgreSqlServer))]

namespace StreamCoord.Grains.Tests.Storage;

internal sealed class PostgreSqlDatabase : IDatabaseSource
{
    private readonly Lazy<Task<string>> _connectionString;

    public PostgreSqlDatabase(PostgreSqlServer server)
    {
        // Skips the test before its class has anything to clean up.
        Prerequisite.PostgreSql();
        _connectionString = new(() => server.CreateDatabaseAsync(ScriptsUpTo(int.MaxValue)));
    }

    // Pooled, as in a silo. Disposing the database closes its connections.
    public async Task<Database> OpenAsync() => await Database.OpenServerAsync(PostgreSqlServer.Pooled(await _connectionString.Value));

    /// <summary>The scripts of <c>db/postgresql</c> up to a version.</summary>
    public static IEnumerable<string> ScriptsUpTo(int version) =>
        SchemaScript.All("postgresql").Take(version).Select(script => script.ReadText());

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
