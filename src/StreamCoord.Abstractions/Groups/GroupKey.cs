namespace StreamCoord.Groups;

/// <summary>
/// Maps group ids to grain keys. The two are equal except for the empty group id, which legacy clients commit offsets to: a grain key
/// cannot be empty.
/// </summary>
internal static class GroupKey
{
    private const string WithoutName = "\0";

    /// <summary>The key of a group.</summary>
    public static string Of(string groupId) => groupId.Length == 0 ? WithoutName : groupId;

    /// <summary>The group of a key.</summary>
    public static string GroupOf(string key) => key == WithoutName ? "" : key;
}
