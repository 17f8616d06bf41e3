using System.Data.Common;
using System.Text;
using Orleans.Storage;
using StreamCoord.Grains.Storage;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>Reads and writes the rows of Orleans' grain storage in a database, without the provider. Stateless.</summary>
internal sealed class StoredGrains(Database database)
{
    private const string SelectGrains =
        "SELECT GrainTypeString, GrainIdExtensionString, PayloadBinary FROM OrleansStorage "
        + "WHERE GrainIdExtensionString IS NOT NULL AND PayloadBinary IS NOT NULL";

    private const string InsertGrain = """
        INSERT INTO OrleansStorage
            (GrainIdHash, GrainIdN0, GrainIdN1, GrainTypeHash, GrainTypeString, GrainIdExtensionString, ServiceId, PayloadBinary,
            ModifiedOn, Version)
        VALUES (@keyHash, 0, 0, @nameHash, @name, @key, 'streamcoord', @payload, CURRENT_TIMESTAMP, 1)
        """;

    private const string DeleteGrain =
        "DELETE FROM OrleansStorage WHERE GrainIdHash = @keyHash AND GrainTypeHash = @nameHash "
        + "AND GrainTypeString = @name AND GrainIdExtensionString = @key";

    public Task<IReadOnlyList<StoredGrain>> ListAsync() =>
        database.RunAsync(connection =>
            connection.QueryAsync(SelectGrains, row => new StoredGrain(row.GetString(0), row.GetString(1), row.GetFieldValue<byte[]>(2)))
        );

    /// <summary>Stores the grains, in place of those with the same keys.</summary>
    public Task PutAsync(IReadOnlyList<StoredGrain> grains) =>
        database.RunInTransactionAsync(async connection =>
        {
            foreach (StoredGrain grain in grains)
            {
                await connection.ExecuteAsync(DeleteGrain, IdentityOf(grain));
                await InsertAsync(connection, grain);
            }
            return true;
        });

    public static Task<int> InsertAsync(DbConnection connection, StoredGrain grain) =>
        connection.ExecuteAsync(InsertGrain, [.. IdentityOf(grain), ("payload", grain.Payload)]);

    // Orleans' ADO.NET provider finds a row by these hashes. It hashes a string key's bytes in reverse order.
    private static (string, object)[] IdentityOf(StoredGrain grain)
    {
        var hasher = new OrleansDefaultHasher();
        return
        [
            ("keyHash", hasher.Hash([.. Encoding.UTF8.GetBytes(grain.Key).Reverse()])),
            ("nameHash", hasher.Hash(Encoding.UTF8.GetBytes(grain.StateName))),
            ("name", grain.StateName),
            ("key", grain.Key),
        ];
    }
}
