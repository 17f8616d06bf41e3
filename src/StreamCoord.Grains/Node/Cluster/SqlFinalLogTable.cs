using System.Security.Cryptography;
using StreamCoord.Grains.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>Keeps the final logs in the grain storage table, so that they need no schema change. Immutable.</summary>
internal sealed class SqlFinalLogTable(Database database) : IFinalLogTable
{
    private const int IncarnationSizeBytes = 16;

    private const string Rows = "GrainIdHash = 0 AND GrainTypeString = 'final-logs'";

    private const string Insert = """
        INSERT INTO OrleansStorage
            (GrainIdHash, GrainIdN0, GrainIdN1, GrainTypeHash, GrainTypeString, ServiceId, PayloadBinary, ModifiedOn, Version)
        VALUES (0, @node, 0, 0, 'final-logs', 'streamcoord', @payload, CURRENT_TIMESTAMP, @claim)
        """;

    // The Version of the row that this instance has claimed.
    private readonly int _claim = RandomNumberGenerator.GetInt32(2, int.MaxValue);

    public Task<IReadOnlyList<(ReplicaId Replica, byte[] Ends)>> ReadAsync() =>
        database.RunAsync(connection => connection.QueryAsync($"SELECT GrainIdN0, PayloadBinary FROM OrleansStorage WHERE {Rows}", row =>
            {
                byte[] payload = row.GetFieldValue<byte[]>(1);
                var incarnation = new Incarnation(new Guid(payload.AsSpan(0, IncarnationSizeBytes), bigEndian: true));
                return (new ReplicaId(new NodeId((int)row.GetInt64(0)), incarnation), payload[IncarnationSizeBytes..]);
            }));

    public Task ClaimAsync(ReplicaId replica) =>
        database.RunInTransactionAsync(async connection =>
        {
            await connection.ExecuteAsync($"DELETE FROM OrleansStorage WHERE {Rows} AND GrainIdN0 = @node", ("node", replica.Node.Value));
            return await connection.ExecuteAsync(
                Insert,
                ("node", replica.Node.Value),
                ("payload", PayloadOf(replica, [])),
                ("claim", _claim)
            );
        });

    public Task WriteAsync(ReplicaId replica, byte[] ends) =>
        database.RunInTransactionAsync(connection =>
            connection.ExecuteAsync(
                $"UPDATE OrleansStorage SET PayloadBinary = @payload WHERE {Rows} AND GrainIdN0 = @node AND Version = @claim",
                ("node", replica.Node.Value),
                ("payload", PayloadOf(replica, ends)),
                ("claim", _claim)
            )
        );

    private static byte[] PayloadOf(ReplicaId replica, byte[] ends) => [.. replica.Incarnation.Value.ToByteArray(bigEndian: true), .. ends];
}
