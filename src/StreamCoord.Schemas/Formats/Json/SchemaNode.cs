using System.Collections.ObjectModel;

namespace StreamCoord.Schemas.Formats.Json;

[Flags]
internal enum JsonTypes
{
    None = 0,
    Null = 1,
    Boolean = 2,
    Integer = 4,
    Fraction = 8,
    Number = Integer | Fraction,
    String = 16,
    Array = 32,
    Object = 64,
    Any = Null | Boolean | Number | String | Array | Object,
}

/// <summary>A limit on a number, or on the size of a string, array or object.</summary>
internal sealed record Bound(string Keyword, JsonTypes Type, ExactNumber Value)
{
    public bool IsUpper { get; } = Keyword.Contains("max", StringComparison.OrdinalIgnoreCase);

    public bool CountsMatches => Keyword is "minContains" or "maxContains";

    private bool IsExclusive => Keyword is "exclusiveMinimum" or "exclusiveMaximum";

    public bool Allows(ExactNumber number) => number == Value ? !IsExclusive : (number.Compare(Value) < 0) == IsUpper;

    public bool Covers(Bound other) => Allows(other.Value) || (other.IsExclusive && other.Value == Value);
}

/// <summary>A subschema in one form for all drafts. References can form cycles. Nothing changes it after parsing.</summary>
internal sealed class SchemaNode
{
    public static readonly SchemaNode True = new();
    public static readonly SchemaNode False = new() { Types = JsonTypes.None, HasAssertions = true };

    /// <summary>Whether it restricts values other than through references, allOf, anyOf and oneOf.</summary>
    public bool HasAssertions { get; set; }
    public bool HasDefault { get; set; }

    /// <summary>The JSON of its first example or its default, if that is short.</summary>
    public string? Example { get; init; }

    /// <summary>Its <c>format</c>, which is not validated.</summary>
    public string? Format { get; init; }

    /// <summary>The type that Kafka Connect had for it, or null.</summary>
    public ConnectType? Connect { get; init; }

    public JsonTypes Types { get; set; } = JsonTypes.Any;

    /// <summary>The <see cref="JsonText.Key"/> of each value that enum and const allow.</summary>
    public HashSet<string>? Values { get; set; }
    public Bound[] Bounds { get; set; } = [];
    public ExactNumber? MultipleOf { get; set; }
    public SchemaPattern? Pattern { get; set; }

    public IReadOnlyDictionary<string, SchemaNode> Properties { get; set; } = ReadOnlyDictionary<string, SchemaNode>.Empty;
    public (SchemaPattern Pattern, SchemaNode Schema)[] PatternProperties { get; set; } = [];
    public SchemaNode? AdditionalProperties { get; set; }
    public SchemaNode? UnevaluatedProperties { get; set; }
    public SchemaNode? PropertyNames { get; set; }
    public string[] Required { get; set; } = [];
    public (string Name, SchemaNode Schema, bool IsList)[] Dependencies { get; set; } = [];

    public SchemaNode[] PrefixItems { get; set; } = [];

    /// <summary>The schema of the items after <see cref="PrefixItems"/>.</summary>
    public SchemaNode? Items { get; set; }
    public SchemaNode? UnevaluatedItems { get; set; }
    public SchemaNode? Contains { get; set; }
    public bool ContainsEvaluates { get; set; }
    public bool UniqueItems { get; set; }

    public SchemaNode[] AllOf { get; set; } = [];
    public SchemaNode[] AnyOf { get; set; } = [];
    public SchemaNode[] OneOf { get; set; } = [];
    public SchemaNode? Not { get; set; }
    public SchemaNode? If { get; set; }
    public SchemaNode? Then { get; set; }
    public SchemaNode? Else { get; set; }

    /// <summary>The targets of references. A dynamic one has the anchor by which an outer resource can replace it.</summary>
    public (SchemaNode Target, string? Anchor)[] References { get; set; } = [];

    /// <summary>The dynamic anchors of the enclosing resource. <c>$recursiveAnchor</c> has the empty name.</summary>
    public Dictionary<string, SchemaNode>? DynamicAnchors { get; init; }

    public bool AcceptsAll => !HasAssertions && References.Length + AllOf.Length + AnyOf.Length + OneOf.Length == 0;

    public SchemaNode? ItemAt(int index) => index < PrefixItems.Length ? PrefixItems[index] : Items;

    public List<SchemaNode> MatchPatterns(string name, WorkBudget budget) =>
        [.. PatternProperties.Where(entry => entry.Pattern.IsMatch(name, budget)).Select(entry => entry.Schema)];
}
