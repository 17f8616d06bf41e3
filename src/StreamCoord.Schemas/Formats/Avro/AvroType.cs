using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>The kinds of type. Each number can be promoted to the numbers after it.</summary>
internal enum AvroKind
{
    Undefined,
    Null,
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Bytes,
    String,
    Array,
    Map,
    Union,
    Record,
    Enum,
    Fixed,
}

/// <summary>What types and fields have in common. Nodes do not change once an <see cref="AvroSchema"/> holds them.</summary>
internal abstract class AvroNode(string name)
{
    /// <summary>The name of a field, the full name of a named type, or the keyword of any other type.</summary>
    public string Name { get; } = name;
    public string? Doc { get; set; }
    public string[] Aliases { get; set; } = [];
    public JsonElement? Default { get; set; }

    /// <summary>Custom attributes, including those of logical types.</summary>
    public OrderedDictionary<string, JsonElement>? Properties { get; set; }
}

/// <summary>A field of a record.</summary>
internal sealed class AvroField(string name, AvroType type) : AvroNode(name)
{
    public AvroType Type { get; } = type;

    /// <summary>The sort order; null for ascending.</summary>
    public string? Order { get; init; }
}

/// <summary>A type. All uses of a name share one instance, so types can form cycles.</summary>
internal sealed class AvroType(AvroKind kind, string name) : AvroNode(name)
{
    private Dictionary<string, int>? _positions;

    public AvroKind Kind { get; set; } = kind;
    public bool IsError { get; set; }
    public int Size { get; set; }
    public AvroField[] Fields { get; set; } = [];
    public string[] Symbols { get; set; } = [];

    /// <summary>The branches of a union, or the one element type of an array or map.</summary>
    public AvroType[] Children { get; set; } = [];

    // Computed on first use. Threads that race compute equal values.
    public AvroScalar Scalar => field ??= AvroScalar.Of(this);
    public AvroUnion Union => field ??= new AvroUnion(this);

    public bool IsNamed => Kind is AvroKind.Record or AvroKind.Enum or AvroKind.Fixed or AvroKind.Undefined;

    /// <summary>The names of the fields, symbols or branches.</summary>
    public IEnumerable<string> Members =>
        Kind switch
        {
            AvroKind.Record => Fields.Select(member => member.Name),
            AvroKind.Union => Children.Select(member => member.Name),
            _ => Symbols,
        };

    /// <summary>Returns the position of a field, symbol or branch, or -1.</summary>
    public int IndexOf(string member)
    {
        // Threads that race here build equal tables.
        _positions ??= Members.Index().ToDictionary(entry => entry.Item, entry => entry.Index);
        return _positions.GetValueOrDefault(member, -1);
    }
}
