using System.Globalization;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>A value in a schema's text during parsing. Unlike JsonElement, it has an identity and finds members in constant time.</summary>
internal sealed class JsonPlace(JsonElement value, string name, JsonPlace? parent = null)
{
    private OrderedDictionary<string, JsonPlace>? _children;

    public JsonElement Value => value;
    public JsonValueKind Kind => value.ValueKind;
    public string Name => name;
    public string? Text => Kind == JsonValueKind.String ? value.GetString() : null;
    public string Path => parent is null ? JsonText.Shorten(name) + "#" : parent.Path + JsonText.Step(name);
    public SchemaNode? Node { get; set; }
    public IEnumerable<JsonPlace> Children => (_children ??= ReadChildren()).Values;

    public JsonPlace? this[string key] => (_children ??= ReadChildren()).TryGetValue(key, out var child) ? child : null;

    private OrderedDictionary<string, JsonPlace> ReadChildren()
    {
        var children = new OrderedDictionary<string, JsonPlace>();
        if (Kind == JsonValueKind.Object)
        {
            foreach (var member in value.EnumerateObject())
            {
                Add(member.Name, member.Value);
            }
        }
        else if (Kind == JsonValueKind.Array)
        {
            foreach (var item in value.EnumerateArray())
            {
                Add(children.Count.ToString(CultureInfo.InvariantCulture), item);
            }
        }

        return children;

        void Add(string key, JsonElement child) => children[key] = new JsonPlace(child, key, this);
    }
}
