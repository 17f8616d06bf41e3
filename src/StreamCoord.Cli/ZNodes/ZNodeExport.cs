using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Cli.ZNodes;

/// <summary>The JSON of an export: {"path", "data_base64", "acl", "children_created", "children": [{"name", …}]}. Pure.</summary>
internal static class ZNodeExport
{
    /// <summary>The maximum JSON depth. Each level of znodes uses two.</summary>
    public const int DepthMax = 10_000;

    private static readonly string[] Members = ["path", "name", "data_base64", "acl", "children_created", "children"];
    private static readonly JsonNodeOptions AnyCase = new() { PropertyNameCaseInsensitive = true };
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
            // Editors and shells save text in other encodings than UTF-8, with a byte order mark.
            using var reader = new StreamReader(
                input,
                new UTF8Encoding(false, throwOnInvalidBytes: true),
                detectEncodingFromByteOrderMarks: true,
                leaveOpen: true
            );
            return Flatten(
                JsonNode.Parse(await reader.ReadToEndAsync(stop), AnyCase, Edited) as JsonObject
                    ?? throw new JsonException("The root is not a JSON object.")
            );
        }
        catch (Exception exception)
            when (exception is JsonException or FormatException or InvalidOperationException or DecoderFallbackException)
        {
            throw new CliException(
                ExitCodes.Refused,
                $"The input is not a valid znode export: {JsonErrors.Describe(exception)} Nothing was imported."
            );
        }
    }

    private static List<SourceZNode> Flatten(JsonObject tree)
    {
        var znodes = new List<SourceZNode>();
        var open = new Stack<(string Path, JsonNode ZNode)>([("", tree)]);
        while (open.TryPop(out (string Path, JsonNode ZNode) next))
        {
            RequireKnownMembers(next.ZNode, next.Path);
            (string Name, JsonNode ZNode)[] children =
            [
                .. (next.ZNode["children"]?.AsArray() ?? []).Select(child => (NameOf(child, next.Path), child!)),
            ];
            znodes.Add(
                new SourceZNode(
                    next.Path,
                    (string?)next.ZNode["data_base64"] is { } base64 ? Convert.FromBase64String(base64) : null,
                    [.. next.ZNode["acl"]?.AsArray().Select(entry => (string?)entry ?? "") ?? []],
                    [.. children.Select(child => child.Name)],
                    CountOf(next.ZNode["children_created"])
                )
            );
            foreach ((string name, JsonNode child) in children.Reverse())
            {
                open.Push(($"{next.Path}/{name}", child));
            }
        }
        return znodes;
    }

    // A misspelled member would silently drop data.
    private static void RequireKnownMembers(JsonNode znode, string path)
    {
        if (
            znode
                .AsObject()
                .Select(member => member.Key)
                .FirstOrDefault(name => !Members.Contains(name, StringComparer.OrdinalIgnoreCase)) is
            { } unknown
        )
        {
            throw new JsonException(
                $"'{(path.Length == 0 ? "/" : path)}' has an unknown member '{unknown}'. Valid members: {string.Join(", ", Members)}."
            );
        }
    }

    private static string NameOf(JsonNode? child, string parent) =>
        (string?)child?["name"] is { Length: > 0 } name
            ? name
            : throw new JsonException($"A child of '{(parent.Length == 0 ? "/" : parent)}' has no name.");

    private static int? CountOf(JsonNode? count) =>
        count is null ? null
        : int.TryParse(count.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out int number) ? number
        : throw new JsonException($"{count.GetPath()} must be a whole number.");
}
