using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Clients can write anything to a znode below /config. So its last valid content is also stored where only the service writes. Pure.
/// </summary>
internal static class LastValidConfigs
{
    private const string Root = "/streamcoord";

    public static string PathOf(string configPath) => Root + configPath;

    /// <summary>Returns the operations that store a config znode's valid content, or delete it for null.</summary>
    public static IEnumerable<WriteOperation> Write(string configPath, IReadOnlyDictionary<string, string>? configs)
    {
        string path = PathOf(configPath);
        for (int end = path.IndexOf('/', Root.Length + 1); end > 0; end = path.IndexOf('/', end + 1))
        {
            yield return new CreateOperation(path[..end], null, AclEntry.ReadOnly, MayExist: true);
        }
        yield return new CreateOperation(path, null, AclEntry.ReadOnly, MayExist: true);
        yield return configs is null ? new DeleteOperation(path) : new SetDataOperation(path, TopicConfigNode.Write(configs));
    }
}
