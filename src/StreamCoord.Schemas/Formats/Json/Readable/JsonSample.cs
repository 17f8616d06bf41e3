using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>Creates a value that shows every property of a schema. It may not satisfy patterns and conditions. Single use.</summary>
internal sealed class JsonSample
{
    private const int ExampleBytesMax = 120;
    private const int SizeMax = 64;

    private readonly SampleBudget _budget = new();

    public static string? ExampleOf(JsonPlace schema) =>
        (schema["examples"]?["0"] ?? schema["default"]) is { Kind: not (JsonValueKind.Object or JsonValueKind.Array) } given
        && JsonMarshal.GetRawUtf8Value(given.Value).Length <= ExampleBytesMax
            ? given.Value.GetRawText()
            : schema["format"]?.Text switch
            {
                "date-time" => "\"2026-01-31T14:05:00Z\"",
                "date" => "\"2026-01-31\"",
                "uuid" => $"\"{Guid.Empty}\"",
                _ => null,
            };

    public JsonNode? Of(SchemaNode node) =>
        _budget.Visit(node, () =>
            (node.Values?.FirstOrDefault(value => value.Length <= ExampleBytesMax) ?? node.Example) is { } json
                ? JsonNode.Parse(json)
                : PartsOf(node).Select(Of).Aggregate(Create(node), Merge)
        );

    private static IEnumerable<SchemaNode> PartsOf(SchemaNode node) =>
        [
            .. node.References.Select(link => link.Target),
            .. node.AllOf,
            .. node.AnyOf.Concat(node.OneOf).Where(branch => branch.Types != JsonTypes.Null).Take(1),
        ];

    private static JsonNode? Merge(JsonNode? first, JsonNode? second) =>
        (first, second) is (JsonObject some, JsonObject more)
            ? new JsonObject(
                some.UnionBy(more, member => member.Key).Select(member => KeyValuePair.Create(member.Key, member.Value?.DeepClone()))
            )
            : second ?? first;

    private static bool Allows(SchemaNode node, JsonTypes type, ExactNumber number) =>
        node.Bounds.All(bound => bound.Type != type || bound.Allows(number));

    private static int SizeOf(SchemaNode node, JsonTypes type, int least) =>
        Enumerable.Range(least, SizeMax).FirstOrDefault(size => Allows(node, type, ExactNumber.Of(size)));

    private bool IsShown(SchemaNode node) => node.Types != JsonTypes.None && PartsOf(node).Append(node).All(_budget.Allows);

    private JsonNode? Create(SchemaNode node)
    {
        JsonTypes types =
            node.Types != JsonTypes.Any ? node.Types
            : node.Properties.Count > 0 ? JsonTypes.Object
            : JsonTypes.Null;
        var properties = node.Properties.Where(member => node.Required.Contains(member.Key) || IsShown(member.Value));
        var indexes = Enumerable.Range(0, SizeOf(node, JsonTypes.Array, node.ItemAt(0) is { } item && IsShown(item) ? 1 : 0));
        ExactNumber[] numbers = [ExactNumber.Of(SizeOf(node, JsonTypes.Number, 0)), .. node.Bounds.Select(bound => bound.Value)];
        return types switch
        {
            >= JsonTypes.Object => new JsonObject(properties.Select(member => KeyValuePair.Create(member.Key, Of(member.Value)))),
            >= JsonTypes.Array => new JsonArray([.. indexes.Select(index => Of(node.ItemAt(index) ?? SchemaNode.True))]),
            >= JsonTypes.String => new string('x', SizeOf(node, JsonTypes.String, 0)),
            >= JsonTypes.Integer => JsonNode.Parse(
                $"{numbers.FirstOrDefault(number => Allows(node, JsonTypes.Number, number), numbers[0])}"
            ),
            >= JsonTypes.Boolean => false,
            _ => null,
        };
    }
}
