using StreamCoord.Grains.Storage;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Cluster;

/// <summary>Keeps the final logs in the grain storage table, so that they need no schema change. Stateless.</summary>
internal sealed class SqlFinalLogTable(Database database) : IFinalLogTable
{
    private const int IncarnationSizeBytes = 16;

    private const string Rows = "FROM OrleansStorage WHERE GrainIdHash = 0 AND GrainTypeString = 'final-logs'";

    private const string Insert = """
        INSERT INTO OrleansStorage
            (GrainIdHash, GrainIdN0, GrainIdN1, GrainTypeHash, GrainTypeString, ServiceId, PayloadBinary, ModifiedOn, Version)
        VALUES (0, @node, 0, 0, 'final-logs', 'streamcoord', @payload, CURRENT_TIMESTAMP, 1)
        """;

    public Task<IReadOnlyList<(ReplicaId Replica, byte[] Ends)>> ReadAsync() =>
        database.RunAsync(connection => connection.QueryAsync($"SELECT GrainIdN0, PayloadBinary {Rows}", row =>
            {
                byte[] payload = row.GetFieldValue<byte[]>(1);
                var incarnation = new Incarnation(new Guid(payload.AsSpan(0, IncarnationSizeBytes), bigEndian: true));
                return (new ReplicaId(new NodeId((int)row.GetInt64(0)), incarnation), payload[IncarnationSizeBytes..]);
            }));

    public Task WriteAsync(ReplicaId replica, byte[]? ends) =>
        database.RunInTransactionAsync(async connection =>
        {
            await connection.ExecuteAsync($"DELETE {Rows} AND GrainIdN0 = @node", ("node", replica.Node.Value));
            if (ends is not null)
            {
                byte[] payload = [.. replica.Incarnation.Value.ToByteArray(bigEndian: true), .. ends];
                await connection.ExecuteAsync(Insert, ("node", replica.Node.Value), ("payload", payload));
            }
            return true;
        });
}
