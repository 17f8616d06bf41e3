using StreamCoord.Grains.Topics;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// The znode paths of group configurations, which are stored next to topic configurations in the same JSON format. Group ids are
/// percent-encoded to form valid znode names.
/// </summary>
internal static class GroupConfigPaths
{
    public const string Root = TopicPaths.ConfigRoot + "/groups";

    /// <summary>The name of a group's znode.</summary>
    public static string NameOf(string groupId)
    {
        string name = Uri.EscapeDataString(groupId);
        return name is "." or ".." ? name.Replace(".", "%2E", StringComparison.Ordinal) : name;
    }
}
