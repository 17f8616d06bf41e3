using StreamCoord.Schemas.Formats.Json;

namespace StreamCoord.Tables.Decoding;

/// <summary>What the subschemas that may apply to one JSON value allow together. Immutable.</summary>
internal sealed class JsonShape
{
    private readonly List<SchemaNode> _parts = [];

    /// <summary>Combines alternatives, such as the declarations of one property in the branches of a <c>oneOf</c>.</summary>
    public JsonShape(IReadOnlyList<SchemaNode> alternatives)
    {
        Dictionary<SchemaNode, JsonTypes> known = [];
        // An alternative that says nothing of the type, such as one that only adds a limit, does not widen it.
        JsonTypes[] declared = [.. alternatives.Select(node => Visit(node, 0)).Where(types => types != JsonTypes.Any)];
        Types = (declared is [] ? JsonTypes.Any : declared.Aggregate((one, other) => one | other)) & ~JsonTypes.Null;

        JsonTypes Visit(SchemaNode node, int depth)
        {
            if (depth == ValueDecoder.DepthMax || !known.TryAdd(node, JsonTypes.Any))
            {
                return known.GetValueOrDefault(node, JsonTypes.Any);
            }
            _parts.Add(node);
            JsonTypes types = OwnTypes(node);
            foreach (SchemaNode part in node.References.Select(link => link.Target).Concat(node.AllOf))
            {
                types &= Visit(part, depth + 1);
            }
            foreach (SchemaNode[] branches in ((SchemaNode[][])[node.AnyOf, node.OneOf]).Where(branches => branches.Length > 0))
            {
                types &= branches.Aggregate(JsonTypes.None, (some, branch) => some | Visit(branch, depth + 1));
            }
            foreach (SchemaNode conditional in new[] { node.Then, node.Else }.OfType<SchemaNode>())
            {
                Visit(conditional, depth + 1);
            }
            return known[node] = types;
        }
    }

    /// <summary>The types that a value other than null may have.</summary>
    public JsonTypes Types { get; }

    /// <summary>The subschema that stands for this shape when it contains itself.</summary>
    public SchemaNode Identity =>
        _parts.Find(part => part.Properties.Count > 0 || (part.Items ?? part.AdditionalProperties) is not null) ?? _parts[0];

    /// <summary>The format, if all subschemas that allow only strings agree on it.</summary>
    public string? Format =>
        _parts
            .Where(part => part.Types != JsonTypes.Any && part.Types.HasFlag(JsonTypes.String))
            .Select(part => part.Format)
            .Distinct()
            .ToArray()
            is [var only]
            ? only
            : null;

    /// <summary>The type of Kafka Connect, if all subschemas that have one agree on it.</summary>
    public ConnectType? Connect =>
        _parts.Select(part => part.Connect).OfType<ConnectType>().Distinct().ToArray() is [var only] ? only : null;

    public ILookup<string, SchemaNode> Properties =>
        _parts.SelectMany(part => part.Properties).ToLookup(each => each.Key, each => each.Value);

    /// <summary>The schemas of an array's items; none for a tuple.</summary>
    public SchemaNode[] Items =>
        _parts.Exists(part => part.PrefixItems.Length > 0) ? [] : [.. _parts.Select(part => part.Items).OfType<SchemaNode>()];

    /// <summary>The schemas of the properties that are not declared by name.</summary>
    public SchemaNode[] OtherProperties =>
        [
            .. _parts
                .SelectMany(part => part.PatternProperties.Select(each => each.Schema).Append(part.AdditionalProperties))
                .OfType<SchemaNode>()
                .Where(node => node.Types != JsonTypes.None),
        ];

    // Many schemas leave out the type where other keywords imply it.
    private static JsonTypes OwnTypes(SchemaNode node) =>
        node.Types != JsonTypes.Any ? node.Types
        : node.Values?.All(value => value is ['"', ..] or "null") == true ? JsonTypes.String | JsonTypes.Null
        : node.Properties.Count > 0 ? JsonTypes.Object | JsonTypes.Null
        : JsonTypes.Any;
}
