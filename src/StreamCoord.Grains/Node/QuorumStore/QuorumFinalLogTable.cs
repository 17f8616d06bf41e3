using System.Globalization;
using StreamCoord.Grains.Cluster;
using StreamCoord.Quorum;
using StreamCoord.Quorum.State;
using StreamCoord.Replication;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>Keeps the final logs in the quorum. Stateless.</summary>
internal sealed class QuorumFinalLogTable(QuorumMember quorum) : IFinalLogTable
{
    private const string Table = "final-logs";

    public async Task<IReadOnlyList<(ReplicaId Replica, byte[] Ends)>> ReadAsync() =>
        [.. (await quorum.ReadAsync()).RowsOf(Table).Select(row => Parse(row.Key, row.Value.Value.Split(';')))];

    public Task WriteAsync(ReplicaId replica, byte[]? ends) =>
        quorum.WriteAsync(_ =>
            [new Write(Table, replica.Node.ToString(), ends is null ? null : $"{replica.Incarnation};{Convert.ToBase64String(ends)}")]
        );

    private static (ReplicaId, byte[]) Parse(string node, string[] fields) =>
        (
            new ReplicaId(new NodeId(int.Parse(node, CultureInfo.InvariantCulture)), new Incarnation(Guid.ParseExact(fields[0], "n"))),
            Convert.FromBase64String(fields[1])
        );
}
