using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Json;

internal enum Draft
{
    V4,
    V6,
    V7,
    V2019,
    V2020,
}

/// <summary>Builds the graph of a schema and its references. URIs are only names: nothing is fetched.</summary>
internal sealed class SchemaLinker(SchemaSource source, WorkBudget budget)
{
    private const string DefaultAddress = "https://schema.invalid/";

    private static readonly SchemaNode MetaSchema = new() { Types = JsonTypes.Object | JsonTypes.Boolean, HasAssertions = true };

    private readonly Dictionary<string, Resource> _resources = [];
    private readonly List<(SchemaNode Node, JsonPlace Reference, Resource Scope)> _links = [];

    public SchemaNode Link(JsonPlace root)
    {
        var main = AddResource(root, DefaultAddress, Draft.V7, source.IsStrict);
        var result = Read(root, main);
        foreach (var (name, text) in source.References)
        {
            var place = new JsonPlace(JsonText.Parse(text, source.DepthMax), name);
            string address = Combine(main.Address, name);
            var resource = AddResource(place, address, main.Draft, isStrict: false);
            _resources[name] = resource;
            _resources.TryAdd(address, resource);
            Read(place, resource);
        }

        // A pointer into an unknown keyword adds links.
        for (int i = 0; i < _links.Count; i++)
        {
            var (node, reference, scope) = _links[i];
            node.References = [.. node.References, Resolve(reference, scope)];
        }

        RefuseLoops();
        return result;
    }

    private static Draft? FindDraft(string? address) =>
        address?.TrimEnd('#').Split("://", 2)[^1] switch
        {
            "json-schema.org/draft-04/schema" => Draft.V4,
            "json-schema.org/draft-06/schema" => Draft.V6,
            "json-schema.org/draft-07/schema" => Draft.V7,
            "json-schema.org/draft/2019-09/schema" => Draft.V2019,
            "json-schema.org/draft/2020-12/schema" => Draft.V2020,
            _ => null,
        };

    private static (string Address, string Fragment) Split(string? uri) =>
        uri?.Split('#', 2) is [var address, var fragment] ? (address, Uri.UnescapeDataString(fragment)) : (uri ?? "", "");

    private static (string Address, string Fragment) IdOf(JsonPlace place, Draft draft) =>
        Split(place[draft == Draft.V4 ? "id" : "$id"]?.Text);

    private static SchemaException Dangling(JsonPlace reference) =>
        new($"'{JsonText.Shorten(reference.Text!)}' at {reference.Path} was not found. Correct it, or add it to the schema's references.");

    private string Combine(string address, string relative)
    {
        budget.Spend(address.Length + relative.Length);
        return Uri.TryCreate(address, UriKind.Absolute, out var start) && Uri.TryCreate(start, relative, out var uri)
            ? uri.AbsoluteUri
            : relative;
    }

    private Resource AddResource(JsonPlace root, string address, Draft inherited, bool isStrict)
    {
        var draft = FindDraft(root["$schema"]?.Text) ?? inherited;
        string id = IdOf(root, draft).Address;
        var resource = new Resource(root, id.Length == 0 ? address : Combine(address, id), draft, isStrict);
        _resources.TryAdd(resource.Address, resource);
        return resource;
    }

    private SchemaNode Read(JsonPlace place, Resource scope)
    {
        WorkBudget.CheckStack();
        return place.Node
            ?? place.Kind switch
            {
                JsonValueKind.True => SchemaNode.True,
                JsonValueKind.False => SchemaNode.False,
                JsonValueKind.Object => ReadObject(place, scope),
                _ when !scope.IsStrict && place != scope.Root => SchemaNode.True,
                _ => throw new SchemaException($"The schema at {place.Path} must be an object, true or false."),
            };
    }

    private SchemaNode ReadObject(JsonPlace place, Resource scope)
    {
        bool ignoresSiblings = scope.Draft <= Draft.V7 && place["$ref"]?.Text is not null;
        var id = IdOf(place, scope.Draft);
        if (id.Address.Length > 0 && place != scope.Root && !ignoresSiblings && Combine(scope.Address, id.Address) != scope.Address)
        {
            scope = AddResource(place, scope.Address, scope.Draft, scope.IsStrict);
        }

        var node = new SchemaNode
        {
            DynamicAnchors = scope.DynamicAnchors,
            HasDefault = place["default"] is not null,
            Example = JsonSample.ExampleOf(place),
            Format = place["format"]?.Text,
            Connect = ConnectType.Of(place["title"], place["connect.type"], place["connect.parameters"]),
        };
        place.Node = node;
        scope.Anchors.TryAdd(place["$anchor"]?.Text ?? id.Fragment, node);
        var keywords = new KeywordReader(place, scope.Draft, scope.IsStrict, child => Read(child, scope), budget);
        foreach (var member in place.Children)
        {
            switch (member.Name, scope.Draft)
            {
                case ("$ref", _) or ("$recursiveRef", Draft.V2019) or ("$dynamicRef", Draft.V2020):
                    if (keywords.Expect(member, member.Text is not null, "a string"))
                    {
                        _links.Add((node, member, scope));
                    }

                    break;
                case ("$recursiveAnchor", Draft.V2019) when member.Kind == JsonValueKind.True && place == scope.Root:
                    scope.DynamicAnchors[""] = node;
                    break;
                case ("$dynamicAnchor", Draft.V2020) when member.Text is { } anchor:
                    scope.Anchors[anchor] = scope.DynamicAnchors[anchor] = node;
                    break;
                case ("definitions" or "$defs", _):
                    foreach (var definition in member.Children.Where(child => child.Kind == JsonValueKind.Object))
                    {
                        Read(definition, scope);
                    }

                    break;
                case (_, _) when !ignoresSiblings:
                    keywords.Apply(member, node);
                    break;
            }
        }

        return node;
    }

    private (SchemaNode Target, string? Anchor) Resolve(JsonPlace reference, Resource scope)
    {
        var (address, fragment) = Split(reference.Text);
        var resource =
            address.Length == 0
                ? scope
                : _resources.GetValueOrDefault(Combine(scope.Address, address)) ?? _resources.GetValueOrDefault(address);
        if (resource is null)
        {
            return FindDraft(address) is null ? throw Dangling(reference) : (fragment.Length == 0 ? MetaSchema : SchemaNode.True, null);
        }

        string? anchor = reference.Name != "$ref" && resource.DynamicAnchors.ContainsKey(fragment) ? fragment : null;
        if (fragment is [not '/', ..])
        {
            return (resource.Anchors.GetValueOrDefault(fragment) ?? throw Dangling(reference), anchor);
        }

        var place = resource.Root;
        foreach (string step in fragment.Split('/').Skip(1))
        {
            place = place[step.Replace("~1", "/", StringComparison.Ordinal).Replace("~0", "~", StringComparison.Ordinal)]
                ?? throw Dangling(reference);
        }

        return (Read(place, resource), anchor);
    }

    private void RefuseLoops()
    {
        var firstWalk = new Dictionary<SchemaNode, int>();
        for (int walk = 0; walk < _links.Count; walk++)
        {
            var node = _links[walk].Node;
            while (node.References is [(var target, null)] && firstWalk.TryAdd(node, walk))
            {
                node = target;
            }

            if (firstWalk.GetValueOrDefault(node, -1) == walk)
            {
                throw new SchemaException($"The reference at {_links[walk].Reference.Path} leads to a cycle of $ref. Point it to a type.");
            }
        }
    }

    private sealed record Resource(JsonPlace Root, string Address, Draft Draft, bool IsStrict)
    {
        public Dictionary<string, SchemaNode> Anchors { get; } = [];
        public Dictionary<string, SchemaNode> DynamicAnchors { get; } = [];
    }
}
