using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>Checks and reads the keywords of one subschema. Unless it is strict, it skips malformed ones.</summary>
internal sealed class KeywordReader(JsonPlace schema, Draft draft, bool isStrict, Func<JsonPlace, SchemaNode> read, WorkBudget budget)
{
    public bool Expect(JsonPlace place, bool isValid, string expected) =>
        isValid || !isStrict ? isValid : throw new SchemaException($"The value at {place.Path} must be {expected}.");

    public void Apply(JsonPlace keyword, SchemaNode node)
    {
        switch (keyword.Name)
        {
            case "allOf":
                node.AllOf = Schemas(keyword);
                break;
            case "anyOf":
                node.AnyOf = Branches(keyword);
                break;
            case "oneOf":
                node.OneOf = Branches(keyword);
                break;
            default:
                node.HasAssertions |= ApplyToValue(keyword, node) || ApplyToObject(keyword, node) || ApplyToArray(keyword, node);
                break;
        }
    }

    private static void Restrict(SchemaNode node, IEnumerable<JsonElement> values) =>
        node.Values = values.Select(JsonText.Key).Where(key => node.Values?.Contains(key) ?? true).ToHashSet();

    private bool ApplyToValue(JsonPlace keyword, SchemaNode node)
    {
        switch (keyword.Name)
        {
            case "type":
                node.Types =
                    keyword.Kind == JsonValueKind.Array
                        ? keyword.Children.Aggregate(JsonTypes.None, (all, name) => all | ReadType(name))
                        : ReadType(keyword);
                break;
            case "enum" when IsArray(keyword):
                Restrict(node, keyword.Value.EnumerateArray());
                break;
            case "const" when draft >= Draft.V6:
                Restrict(node, [keyword.Value]);
                break;
            case "minimum" or "maximum":
                var exclusive = schema[keyword.Name == "minimum" ? "exclusiveMinimum" : "exclusiveMaximum"];
                AddBound(node, keyword, JsonTypes.Number, exclusive is { Kind: JsonValueKind.True } ? exclusive.Name : null);
                break;
            case "exclusiveMinimum" or "exclusiveMaximum" when keyword.Kind is not (JsonValueKind.True or JsonValueKind.False):
                AddBound(node, keyword, JsonTypes.Number);
                break;
            case "multipleOf" when Number(keyword) is { } divisor && Expect(keyword, divisor.Sign > 0, "greater than 0"):
                node.MultipleOf = divisor;
                break;
            case "minLength" or "maxLength":
                AddBound(node, keyword, JsonTypes.String);
                break;
            case "pattern" when Expect(keyword, keyword.Kind == JsonValueKind.String, "a string"):
                node.Pattern = Pattern(keyword.Text!);
                break;
            case "not":
                node.Not = read(keyword);
                break;
            case "if" when draft >= Draft.V7:
                node.If = read(keyword);
                break;
            case "then" when draft >= Draft.V7:
                node.Then = read(keyword);
                break;
            case "else" when draft >= Draft.V7:
                node.Else = read(keyword);
                break;
            default:
                return false;
        }

        return true;
    }

    private bool ApplyToObject(JsonPlace keyword, SchemaNode node)
    {
        switch (keyword.Name)
        {
            case "properties":
                node.Properties = Members(keyword).ToDictionary(member => member.Name, read);
                break;
            case "patternProperties":
                node.PatternProperties = [.. Members(keyword).Select(member => (Pattern(member.Name), read(member)))];
                break;
            case "additionalProperties":
                node.AdditionalProperties = read(keyword);
                break;
            case "unevaluatedProperties" when draft >= Draft.V2019:
                node.UnevaluatedProperties = read(keyword);
                break;
            case "propertyNames" when draft >= Draft.V6:
                node.PropertyNames = read(keyword);
                break;
            case "required" when IsArray(keyword):
                node.Required = Names(keyword);
                break;
            case "minProperties" or "maxProperties":
                AddBound(node, keyword, JsonTypes.Object);
                break;
            case "dependencies":
            case "dependentRequired" or "dependentSchemas" when draft >= Draft.V2019:
                node.Dependencies = [.. node.Dependencies, .. Members(keyword).Select(Dependency)];
                break;
            default:
                return false;
        }

        return true;
    }

    private bool ApplyToArray(JsonPlace keyword, SchemaNode node)
    {
        switch (keyword.Name)
        {
            case "prefixItems" when draft == Draft.V2020:
            case "items" when keyword.Kind == JsonValueKind.Array:
                node.PrefixItems = Schemas(keyword);
                break;
            case "items":
            case "additionalItems" when schema["items"]?.Kind == JsonValueKind.Array:
                node.Items = read(keyword);
                break;
            case "unevaluatedItems" when draft >= Draft.V2019:
                node.UnevaluatedItems = read(keyword);
                break;
            case "uniqueItems" when Expect(keyword, keyword.Kind is JsonValueKind.True or JsonValueKind.False, "true or false"):
                node.UniqueItems = keyword.Value.GetBoolean();
                break;
            case "contains" when draft >= Draft.V6:
                node.Contains = read(keyword);
                node.ContainsEvaluates = draft == Draft.V2020;
                if (draft < Draft.V2019 || schema["minContains"] is null)
                {
                    node.Bounds = [.. node.Bounds, new Bound("minContains", JsonTypes.Array, ExactNumber.Of(1))];
                }

                break;
            case "minItems" or "maxItems":
            case "minContains" or "maxContains" when draft >= Draft.V2019 && schema["contains"] is not null:
                AddBound(node, keyword, JsonTypes.Array);
                break;
            default:
                return false;
        }

        return true;
    }

    private JsonTypes ReadType(JsonPlace name)
    {
        var type = name.Text switch
        {
            "null" => JsonTypes.Null,
            "boolean" => JsonTypes.Boolean,
            "integer" => JsonTypes.Integer,
            "number" => JsonTypes.Number,
            "string" => JsonTypes.String,
            "array" => JsonTypes.Array,
            "object" => JsonTypes.Object,
            _ => JsonTypes.Any,
        };
        Expect(name, type != JsonTypes.Any, "null, boolean, integer, number, string, array or object, as a string");
        return type;
    }

    private void AddBound(SchemaNode node, JsonPlace keyword, JsonTypes type, string? name = null)
    {
        if (
            Number(keyword) is { } limit
            && Expect(keyword, type == JsonTypes.Number || limit is { IsInteger: true, Sign: >= 0 }, "an integer of 0 or more")
        )
        {
            node.Bounds = [.. node.Bounds, new Bound(name ?? keyword.Name, type, limit)];
        }
    }

    private SchemaPattern Pattern(string text)
    {
        var pattern = new SchemaPattern(text);
        if (isStrict)
        {
            pattern.CheckSyntax(budget);
        }

        return pattern;
    }

    private (string Name, SchemaNode Schema, bool IsList) Dependency(JsonPlace place) =>
        place.Kind == JsonValueKind.Array
            ? (place.Name, new SchemaNode { Required = Names(place), HasAssertions = true }, true)
            : (place.Name, read(place), false);

    private ExactNumber? Number(JsonPlace place) =>
        Expect(place, place.Kind == JsonValueKind.Number, "a number") ? ExactNumber.Of(place.Value) : null;

    private bool IsArray(JsonPlace place) => Expect(place, place.Kind == JsonValueKind.Array, "an array");

    private IEnumerable<JsonPlace> Members(JsonPlace place) =>
        Expect(place, place.Kind == JsonValueKind.Object, "an object") ? place.Children : [];

    private SchemaNode[] Schemas(JsonPlace place) => IsArray(place) ? [.. place.Children.Select(read)] : [];

    private SchemaNode[] Branches(JsonPlace place) => Expect(place, place.Children.Any(), "an array of schemas") ? Schemas(place) : [];

    private string[] Names(JsonPlace place) =>
        [.. place.Children.Where(name => Expect(name, name.Kind == JsonValueKind.String, "a string")).Select(name => name.Text!)];
}
