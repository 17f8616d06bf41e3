using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Clients can write anything to a znode below /config. So its last valid content is also stored where only the service writes. Pure.
/// </summary>
internal static class LastValidConfigs
{
    private const string Root = "/streamcoord";
    private const string VersionName = "znode_version";

    public static string PathOf(string configPath) => Root + configPath;

    /// <summary>Returns the config znode's version up to which a copy is known to be its last valid content.</summary>
    public static int ReadVersion(ReadOnlySpan<byte> copy)
    {
        try
        {
            return (int?)JsonNode.Parse(copy)?[VersionName] ?? int.MinValue;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException or FormatException)
        {
            return int.MinValue;
        }
    }

    /// <summary>Returns the operations that store a config znode's valid content, or delete it for null.</summary>
    public static IEnumerable<WriteOperation> Write(string configPath, IReadOnlyDictionary<string, string>? configs, int version)
    {
        string path = PathOf(configPath);
        for (int end = path.IndexOf('/', Root.Length + 1); end > 0; end = path.IndexOf('/', end + 1))
        {
            yield return new CreateOperation(path[..end], null, AclEntry.ReadOnly, MayExist: true);
        }
        yield return new CreateOperation(path, null, AclEntry.ReadOnly, MayExist: true);
        yield return configs is null ? new DeleteOperation(path) : new SetDataOperation(path, Encode(configs, version));
    }

    private static byte[] Encode(IReadOnlyDictionary<string, string> configs, int version)
    {
        JsonNode copy = JsonNode.Parse(TopicConfigNode.Write(configs))!;
        copy[VersionName] = version;
        return Encoding.UTF8.GetBytes(copy.ToJsonString());
    }
}
