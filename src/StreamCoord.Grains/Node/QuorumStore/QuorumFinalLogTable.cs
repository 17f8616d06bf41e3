using System.Globalization;
using StreamCoord.Grains.Cluster;
using StreamCoord.Quorum;
using StreamCoord.Quorum.State;
using StreamCoord.Replication;

namespace StreamCoord.Grains.QuorumStore;

/// <summary>Keeps the final logs in the quorum. Immutable.</summary>
internal sealed class QuorumFinalLogTable(QuorumMember quorum) : IFinalLogTable
{
    private const string Table = "final-logs";

    // The last field of the row that this instance has claimed.
    private readonly string _claim = $";{Guid.NewGuid():n}";

    public async Task<IReadOnlyList<(ReplicaId Replica, byte[] Ends)>> ReadAsync() =>
        [.. (await quorum.ReadAsync()).RowsOf(Table).Select(row => Parse(row.Key, row.Value.Value.Split(';')))];

    public Task ClaimAsync(ReplicaId replica) => quorum.WriteAsync(_ => [WriteOf(replica, [])]);

    public Task WriteAsync(ReplicaId replica, byte[] ends) =>
        quorum.WriteAsync(state =>
            state.RowsOf(Table).Any(row => row.Key == $"{replica.Node}" && row.Value.Value.EndsWith(_claim, StringComparison.Ordinal))
                ? [WriteOf(replica, ends)]
                : []
        );

    private Write WriteOf(ReplicaId replica, byte[] ends) =>
        new(Table, $"{replica.Node}", $"{replica.Incarnation};{Convert.ToBase64String(ends)}{_claim}");

    private static (ReplicaId, byte[]) Parse(string node, string[] fields) =>
        (
            new ReplicaId(new NodeId(int.Parse(node, CultureInfo.InvariantCulture)), new Incarnation(Guid.ParseExact(fields[0], "n"))),
            Convert.FromBase64String(fields[1])
        );
}
