using System.Collections.Immutable;

namespace StreamCoord.Tables.Columns;

/// <summary>Iceberg's types. Times have microseconds.</summary>
internal enum ColumnKind
{
    Boolean,
    Int,
    Long,
    Float,
    Double,
    Decimal,
    Date,
    Time,
    Timestamp,
    TimestampTz,
    String,
    Binary,
    Struct,
    List,
    Map,
}

/// <summary>A column's type, without the types inside it. Only a decimal has a precision and a scale.</summary>
internal readonly record struct ColumnType(ColumnKind Kind, int Precision = 0, int Scale = 0)
{
    public const int PrecisionMax = 38;

    public bool IsNested => Kind >= ColumnKind.Struct;

    public bool IsReal => Kind is ColumnKind.Float or ColumnKind.Double;

    /// <summary>Returns the type to which Iceberg can widen this one so that it also holds the other's values, or null.</summary>
    public ColumnType? WidenFor(ColumnType values) =>
        (Kind, values.Kind) switch
        {
            (ColumnKind.Decimal, ColumnKind.Decimal) => Scale == values.Scale ? (Precision < values.Precision ? values : this) : null,
            (ColumnKind.Int, ColumnKind.Long) or (ColumnKind.Float, ColumnKind.Double) => values,
            (ColumnKind.Long or ColumnKind.Double, ColumnKind.Int) or (ColumnKind.Double, ColumnKind.Float) => this,
            (ColumnKind.Binary, ColumnKind.String) => this,
            _ => Kind == values.Kind ? this : null,
        };
}

/// <summary>
/// A field of a table's schema, or the schema itself as a struct with the id 0. Immutable. A column is never dropped, moved or made
/// optional later, so its id has the same Parquet levels in every file.
/// </summary>
internal sealed record Column(int Id, string Name, ColumnType Type)
{
    /// <summary>The rank of the columns that no field of a value may fill, such as the decoded key.</summary>
    public const int OwnRank = -1;

    public Column(int id, string name, ColumnKind kind, params ImmutableArray<Column> children)
        : this(id, name, new ColumnType(kind)) => Children = children;

    public ColumnKind Kind => Type.Kind;

    public bool IsRequired { get; init; }

    /// <summary>A struct's fields, a list's element, or a map's key and value.</summary>
    public ImmutableArray<Column> Children { get; init; } = [];

    /// <summary>The names, aliases and Protobuf numbers of the records' fields that have filled it.</summary>
    public ImmutableArray<string> Sources { get; init; } = [];

    /// <summary>The rank of the schema that gave it its name. Only a later schema renames it.</summary>
    public int NamedBy { get; init; }

    /// <summary>This column and all below it, parents first.</summary>
    public IEnumerable<Column> All => Children.SelectMany(child => child.All).Prepend(this);

    public int LastId => All.Max(column => column.Id);
}
