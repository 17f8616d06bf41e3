namespace StreamCoord.Schemas.Formats.Json;

/// <summary>Follows a search's path through a schema. Pure.</summary>
internal static class JsonPaths
{
    /// <summary>False for a property that an open content model merely allows, because its name is probably misspelled.</summary>
    public static bool IsDeclared(SchemaNode root, IEnumerable<PathStep> steps) =>
        steps.Aggregate(Expand([root]), (nodes, step) => Expand(nodes.SelectMany(node => MembersOf(node, step)))).Count > 0;

    private static SchemaNode?[] MembersOf(SchemaNode node, PathStep step) =>
        step.Name is null ? [.. node.PrefixItems, node.Items]
        : node.Properties.TryGetValue(step.Name, out var declared) ? [declared]
        : [.. node.PatternProperties.Select(entry => entry.Schema), node.AdditionalProperties is { AcceptsAll: false } rest ? rest : null];

    // Adds the schemas that apply to the same value.
    private static HashSet<SchemaNode> Expand(IEnumerable<SchemaNode?> nodes)
    {
        HashSet<SchemaNode> all = [];
        for (var pending = new Stack<SchemaNode?>(nodes); pending.TryPop(out var node); )
        {
            if (node is { Types: not JsonTypes.None } && all.Add(node))
            {
                Array.ForEach(
                    [.. node.References.Select(link => link.Target), .. node.AllOf, .. node.AnyOf, .. node.OneOf, node.Then, node.Else],
                    pending.Push
                );
            }
        }

        return all;
    }
}
