namespace StreamCoord.Schemas.Registry;

/// <summary>A data contract's rules. The registry stores and validates them; clients run them.</summary>
internal sealed record RuleSet(
    Rule[]? MigrationRules = null,
    Rule[]? DomainRules = null,
    Rule[]? EncodingRules = null,
    string? EnableAt = null
)
{
    /// <summary>Combines layers. A later rule replaces an earlier one of the same name.</summary>
    public static RuleSet? Merge(params RuleSet?[] layers)
    {
        RuleSet[] sets = [.. layers.OfType<RuleSet>()];
        return sets.Length == 0
            ? null
            : new RuleSet(
                Rules(set => set.MigrationRules),
                Rules(set => set.DomainRules),
                Rules(set => set.EncodingRules),
                sets.LastOrDefault(set => set.EnableAt is not null)?.EnableAt
            );

        Rule[]? Rules(Func<RuleSet, Rule[]?> of) =>
            sets.SelectMany(set => of(set) ?? [])
                .OfType<Rule>()
                .Reverse()
                .DistinctBy(rule => rule.Name)
                .Reverse()
                .Select(rule => rule.Complete())
                .ToArray()
                is [_, ..] rules
                ? rules
                : null;
    }

    public IEnumerable<Rule> All() => [.. MigrationRules ?? [], .. DomainRules ?? [], .. EncodingRules ?? []];

    public RuleSet Without(string[] names)
    {
        HashSet<string?> removed = [.. names];
        return new RuleSet(Keep(MigrationRules), Keep(DomainRules), Keep(EncodingRules), EnableAt);

        Rule[]? Keep(Rule[]? rules) => rules?.Where(rule => !removed.Contains(rule.Name)).ToArray();
    }

    public void Check()
    {
        HashSet<string> names = [];
        foreach ((int index, Rule? given) in All().Index())
        {
            Rule rule = (given ?? new Rule()).Complete();
            string[] modes = index < MigrationRules?.Length ? ["UPGRADE", "DOWNGRADE", "UPDOWN"] : ["WRITE", "READ", "WRITEREAD"];
            string? problem =
                rule.Name is not [var first, ..]
                || !(char.IsLetter(first) || first == '_')
                || !rule.Name.All(c => char.IsLetterOrDigit(c) || c is '_' or '-')
                    ? "a name of letters, digits, '_' and '-' that begins with a letter or '_'"
                : !names.Add(rule.Name) ? "a unique name"
                : rule.Kind is not ("CONDITION" or "TRANSFORM") ? "the kind CONDITION or TRANSFORM"
                : !modes.Contains(rule.Mode) ? $"one of the modes {string.Join(", ", modes)}"
                : string.IsNullOrEmpty(rule.Type) ? "a type"
                : null;
            if (problem is not null)
            {
                throw new RegistryException(RegistryError.InvalidRuleSet, $"The rule '{rule.Name}' needs {problem}.");
            }
        }
    }
}

internal sealed record Rule(
    string? Name = null,
    string? Doc = null,
    string? Kind = null,
    string? Mode = null,
    string? Type = null,
    string[]? Tags = null,
    IReadOnlyDictionary<string, string>? Params = null,
    string? Expr = null,
    string? OnSuccess = null,
    string? OnFailure = null,
    bool? Disabled = null
)
{
    /// <summary>Fills in defaults and sorts, so that equal rules have equal text.</summary>
    public Rule Complete()
    {
        SchemaMetadata sorted = SchemaMetadata.Merge(new SchemaMetadata(null, Params, Tags))!;
        return this with
        {
            Kind = Kind ?? "TRANSFORM",
            Mode = Mode ?? "WRITEREAD",
            Tags = sorted.Sensitive,
            Params = sorted.Properties,
            Disabled = Disabled ?? false,
        };
    }
}
