using System.Globalization;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>
/// The leadership table's format for replica sets: comma-separated <c>node:incarnation</c>. A legacy entry with only a node id matches no
/// replica until that node registers and adds its incarnation.
/// </summary>
internal static class ReplicaList
{
    public static string Format(IEnumerable<ReplicaId> replicas) => string.Join(',', replicas.Select(Format));

    public static string Format(ReplicaId replica) => $"{replica.Node}:{replica.Incarnation}";

    public static IReadOnlyList<ReplicaId> Parse(string text) =>
        [.. text.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(ParseOne)];

    /// <summary>The LIKE pattern that matches the replica in a set wrapped in commas.</summary>
    public static string PatternOf(ReplicaId replica) => $"%,{Format(replica)},%";

    private static ReplicaId ParseOne(string member)
    {
        int colon = member.IndexOf(':', StringComparison.Ordinal);
        string node = colon < 0 ? member : member[..colon];
        Guid incarnation = colon < 0 ? Guid.Empty : Guid.ParseExact(member.AsSpan(colon + 1), "n");
        return new ReplicaId(new NodeId(int.Parse(node, CultureInfo.InvariantCulture)), new Incarnation(incarnation));
    }
}
