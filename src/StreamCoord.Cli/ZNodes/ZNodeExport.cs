using System.Globalization;
using System.Text;
using System.Text.Json;

namespace StreamCoord.Cli.ZNodes;

/// <summary>The JSON of an export: {"path", "data_base64", "acl", "children_created", "children": [{"name", …}]}. Pure.</summary>
internal static class ZNodeExport
{
    /// <summary>The maximum JSON depth. Each level of znodes uses two.</summary>
    public const int DepthMax = 10_000;

    private static readonly string[] Members = ["path", "name", "data_base64", "acl", "children_created", "children"];
    private static readonly JsonDocumentOptions Edited = new()
    {
        MaxDepth = DepthMax,
        AllowTrailingCommas = true,
        CommentHandling = JsonCommentHandling.Skip,
    };

    /// <summary>Parses an export into a list with parents before their children.</summary>
    /// <exception cref="CliException">The input is not a valid export.</exception>
    public static async Task<IReadOnlyList<SourceZNode>> ReadAsync(Stream input, CancellationToken stop)
    {
        try
        {
            using StreamReader reader = StrictText.Open(input);
            using var document = JsonDocument.Parse(await reader.ReadToEndAsync(stop), Edited);
            return Flatten(document.RootElement);
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or DecoderFallbackException)
        {
            throw new CliException(
                ExitCodes.Refused,
                $"The input is not a valid znode export: {JsonErrors.Describe(exception)} Nothing was imported."
            );
        }
    }

    private static List<SourceZNode> Flatten(JsonElement tree)
    {
        var znodes = new List<SourceZNode>();
        var open = new Stack<(string Path, Dictionary<string, JsonElement> ZNode)>([("", MembersOf(tree, "The root"))]);
        while (open.TryPop(out (string Path, Dictionary<string, JsonElement> ZNode) next))
        {
            string owner = $"'{(next.Path.Length == 0 ? "/" : next.Path)}'";
            // A misspelled member would silently drop data.
            if (next.ZNode.Keys.Except(Members, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
            {
                throw new JsonException($"{owner} has an unknown member '{unknown}'. Valid members: {string.Join(", ", Members)}.");
            }
            (string Name, Dictionary<string, JsonElement> ZNode)[] children =
            [
                .. ItemsOf(next.ZNode.GetValueOrDefault("children"), $"The children of {owner}")
                    .Select(child => MembersOf(child, $"A child of {owner}"))
                    .Select(child => (NameOf(child.GetValueOrDefault("name"), owner), child)),
            ];
            znodes.Add(
                new SourceZNode(
                    next.Path,
                    DataOf(next.ZNode.GetValueOrDefault("data_base64"), owner),
                    [
                        .. ItemsOf(next.ZNode.GetValueOrDefault("acl"), $"The acl of {owner}")
                            .Select(entry => TextOf(entry, $"An ACL entry of {owner}") ?? ""),
                    ],
                    [.. children.Select(child => child.Name)],
                    CountOf(next.ZNode.GetValueOrDefault("children_created"), owner)
                )
            );
            foreach ((string name, Dictionary<string, JsonElement> child) in children.Reverse())
            {
                open.Push(($"{next.Path}/{name}", child));
            }
        }
        return znodes;
    }

    private static Dictionary<string, JsonElement> MembersOf(JsonElement znode, string subject)
    {
        if (znode.ValueKind != JsonValueKind.Object)
        {
            throw new JsonException($"{subject} is not a JSON object.");
        }
        var members = new Dictionary<string, JsonElement>(StringComparer.OrdinalIgnoreCase);
        foreach (JsonProperty member in znode.EnumerateObject())
        {
            if (!members.TryAdd(member.Name, member.Value))
            {
                throw new JsonException($"{subject} has the member '{member.Name}' twice.");
            }
        }
        return members;
    }

    private static JsonElement[] ItemsOf(JsonElement list, string subject) =>
        IsMissing(list) ? []
        : list.ValueKind == JsonValueKind.Array ? [.. list.EnumerateArray()]
        : throw new JsonException($"{subject} must be a list in square brackets.");

    private static string? TextOf(JsonElement text, string subject) =>
        IsMissing(text) ? null
        : text.ValueKind == JsonValueKind.String ? text.GetString()
        : throw new JsonException($"{subject} must be text in double quotes.");

    private static string NameOf(JsonElement name, string parent) =>
        TextOf(name, $"The name of a child of {parent}") is { Length: > 0 } text
            ? text
            : throw new JsonException($"A child of {parent} has no name.");

    private static byte[]? DataOf(JsonElement data, string owner)
    {
        try
        {
            return TextOf(data, $"The data of {owner}") is { } text ? Convert.FromBase64String(text) : null;
        }
        catch (FormatException)
        {
            throw new JsonException($"The data of {owner} is not Base64.");
        }
    }

    private static int? CountOf(JsonElement count, string owner) =>
        IsMissing(count) ? null
        : int.TryParse(count.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out int number) ? number
        : throw new JsonException($"In {owner}, children_created must be a whole number.");

    private static bool IsMissing(JsonElement value) => value.ValueKind is JsonValueKind.Undefined or JsonValueKind.Null;
}
