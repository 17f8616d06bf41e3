using System.Data.Common;
using System.Globalization;
using Npgsql;
using StreamCoord.Grains.Storage;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// Identifies a PostgreSQL database by the server's system identifier and the object ids of the database and the leadership table.
/// Restoring from a dump changes the identity; promoting a standby does not. For pg_upgrade, see <see cref="DatabaseUpgrade"/>.
/// </summary>
internal static class DatabaseIdentity
{
    private const string SelectServer = "SELECT system_identifier::text FROM pg_control_system()";

    private const string SelectObjects =
        "SELECT (SELECT oid FROM pg_database WHERE datname = current_database()) || '/' || 'partition_leadership'::regclass::oid";

    /// <summary>The identity of a shared database.</summary>
    public static async Task<string> ReadAsync(Database database) =>
        $"{await FindServerAsync(database)}/{await QueryAsync(database, SelectObjects)}";

    /// <summary>Whether two identities have the same object id for the leadership table.</summary>
    public static bool HaveSameTable(string one, string other) => one.Split('/') is [_, _, var table] && other.Split('/')[^1] == table;

    // Some managed servers restrict this function to their administrators.
    private static async Task<string> FindServerAsync(Database database)
    {
        try
        {
            return await QueryAsync(database, SelectServer);
        }
        catch (PostgresException refusal)
            when (refusal.SqlState is PostgresErrorCodes.InsufficientPrivilege or PostgresErrorCodes.UndefinedFunction)
        {
            return "";
        }
    }

    private static Task<string> QueryAsync(Database database, string query) =>
        database.RunAsync(async connection =>
        {
            await using DbCommand command = connection.CreateCommand(query, []);
            return Convert.ToString(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture)!;
        });
}
