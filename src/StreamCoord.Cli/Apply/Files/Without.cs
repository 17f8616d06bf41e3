using System.Text.Json.Nodes;

namespace StreamCoord.Cli.Apply;

/// <summary>Shortens the entries of an export. Pure.</summary>
internal static class Without
{
    /// <summary>Removes the keys that have no value, and returns the entry.</summary>
    public static JsonObject Nulls(JsonObject entry)
    {
        entry.Where(each => each.Value is null).ToList().ForEach(each => entry.Remove(each.Key));
        return entry;
    }
}
