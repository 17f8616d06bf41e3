using System.Text.Json;

namespace StreamCoord.Upgrade.Tests;

/// <summary>What a release has acknowledged, as OldData/write.py noted it.</summary>
/// <param name="Time">When it was noted, in milliseconds since 1970.</param>
/// <param name="Features">The script's names of what the data has beyond topics, offsets, znodes and ACLs.</param>
/// <param name="Topics">The topics, with their committed records.</param>
/// <param name="ZNodes">The znodes, by path.</param>
/// <param name="Offsets">The offsets of consumer groups.</param>
/// <param name="Schemas">The versions of the subject <c>invoices-value</c>.</param>
/// <param name="Rows">The values in the table <c>clicks</c>, by offset.</param>
/// <param name="Kept">The topics that were deleted and can be undone.</param>
internal sealed record Written(
    long Time,
    string[] Features,
    Dictionary<string, Written.Topic> Topics,
    Dictionary<string, Written.ZNode> ZNodes,
    Written.GroupOffset[] Offsets,
    Written.Version[]? Schemas,
    string[]? Rows,
    Dictionary<string, Written.Topic>? Kept
)
{
    public static Written Read(string path) => JsonSerializer.Deserialize<Written>(File.ReadAllText(path), JsonSerializerOptions.Web)!;

    internal sealed record Topic(Dictionary<string, string> Configs, Entry[][] Partitions);

    internal sealed record Entry(long Offset, long Timestamp, string? Key, string? Value, string[] Headers)
    {
        public override string ToString() => $"{Offset} {Timestamp} {Key ?? "null"}:{Value ?? "null"} {string.Join(',', Headers)}";
    }

    internal sealed record ZNode(string Data, string[] Acl, long[] Stat);

    internal sealed record GroupOffset(string Group, string Topic, int Partition, long Offset);

    internal sealed record Version(int Id, string Schema);
}
