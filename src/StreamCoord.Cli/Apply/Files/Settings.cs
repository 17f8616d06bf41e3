using System.Globalization;
using System.Text.Json.Nodes;
using StreamCoord.Configuration;

namespace StreamCoord.Cli.Apply;

/// <summary>Compares and writes named values, such as a topic's configs or a quota's limits. Pure.</summary>
internal static class Settings
{
    /// <summary>Returns the values to set, by name, and null for those to remove.</summary>
    public static SortedDictionary<string, string?> Compare(
        IReadOnlyDictionary<string, string> present,
        IReadOnlyDictionary<string, string> wanted
    ) =>
        new(
            wanted
                .Keys.Union(present.Keys)
                .Where(name => wanted.GetValueOrDefault(name) != present.GetValueOrDefault(name))
                .ToDictionary(name => name, name => wanted.GetValueOrDefault(name)),
            StringComparer.Ordinal
        );

    /// <summary>Returns a line for each value of something new.</summary>
    public static IEnumerable<string> Describe(IEnumerable<KeyValuePair<string, string>>? values) =>
        (values ?? []).OrderBy(each => each.Key, StringComparer.Ordinal).Select(each => $"{each.Key}: {Show(each.Key, each.Value)}");

    /// <summary>Returns a line for each change.</summary>
    public static IEnumerable<string> Describe(IReadOnlyDictionary<string, string> present, IReadOnlyDictionary<string, string?> changes) =>
        changes.Select(each => $"{each.Key}: {Show(each.Key, present.GetValueOrDefault(each.Key))} -> {Show(each.Key, each.Value)}");

    /// <summary>Returns the mapping for an export.</summary>
    public static JsonObject Export(IEnumerable<KeyValuePair<string, string>> values) =>
        new(
            values
                .OrderBy(each => each.Key, StringComparer.Ordinal)
                .Select(each => KeyValuePair.Create(each.Key, (JsonNode?)Units.Shorten(each.Key, each.Value)))
        );

    /// <summary>Reads the value of a config. A list stands for its items, separated by commas.</summary>
    public static string Read(YamlValue config) =>
        Units.Expand(config.Key, config.IsNull ? config.Text() : string.Join(',', config.Items().Select(item => item.Text())));

    public static string Text(double number) => number.ToString("0.###############", CultureInfo.InvariantCulture);

    private static string Show(string name, string? value) =>
        value switch
        {
            null => "(default)",
            "" => "(empty)",
            _ => Units.Shorten(name, value),
        };
}
