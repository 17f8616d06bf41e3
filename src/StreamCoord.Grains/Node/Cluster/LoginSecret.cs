using System.Data.Common;
using System.Security.Cryptography;
using StreamCoord.Grains.Storage;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// The random key with which all silos sign login cookies. It is in the database, so that neither backups nor znodes reveal it, and in the
/// grain storage table, so that it needs no schema change.
/// </summary>
internal static class LoginSecret
{
    internal const int SizeBytes = 32;

    private const string Insert = """
        INSERT INTO OrleansStorage
            (GrainIdHash, GrainIdN0, GrainIdN1, GrainTypeHash, GrainTypeString, ServiceId, PayloadBinary, ModifiedOn, Version)
        VALUES (0, 0, 0, 0, 'login-secret', 'streamcoord', @secret, CURRENT_TIMESTAMP, 1) ON CONFLICT DO NOTHING
        """;

    private const string Select = "SELECT PayloadBinary FROM OrleansStorage WHERE GrainIdHash = 0 AND GrainTypeString = 'login-secret'";

    /// <summary>Returns the key. The first caller creates it.</summary>
    public static Task<byte[]> AgreeAsync(Database database) =>
        database.RunAsync(async connection =>
        {
            await using DbCommand insert = connection.CreateCommand(Insert, [("secret", RandomNumberGenerator.GetBytes(SizeBytes))]);
            await insert.ExecuteNonQueryAsync();
            await using DbCommand select = connection.CreateCommand(Select, []);
            return (byte[])(await select.ExecuteScalarAsync())!;
        });
}
