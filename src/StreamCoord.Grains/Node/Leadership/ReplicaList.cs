using System.Globalization;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Leadership;

/// <summary>
/// The leadership table's format for replica sets: comma-separated <c>node:incarnation</c>. A legacy entry with only a node id matches no
/// replica until that node registers and adds its incarnation.
/// </summary>
internal static class ReplicaList
{
    // Ends an in-sync set that commits on a majority, followed by its LaggingMax. Older builds would take over without comparing logs.
    // They would ignore a column of its own, but cannot parse this, and so refuse to start.
    private const string Majority = ",majority-commit=";

    /// <summary>Formats an in-sync set's members and <see cref="InSyncSet.LaggingMax"/>.</summary>
    public static string FormatInSync(InSyncSet inSync) =>
        Format(inSync.Members)
        + (inSync.LaggingMax == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{Majority}{inSync.LaggingMax}"));

    /// <summary>Parses the result of <see cref="FormatInSync"/>, as a set of version 0.</summary>
    public static InSyncSet ParseInSync(string text) =>
        text.Split(Majority) is [var members, var laggingMax]
            ? new InSyncSet(Parse(members), 0) { LaggingMax = int.Parse(laggingMax, CultureInfo.InvariantCulture) }
            : new InSyncSet(Parse(text), 0);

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
