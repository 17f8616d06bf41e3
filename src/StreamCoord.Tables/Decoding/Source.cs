using StreamCoord.Schemas.Formats;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Decoding;

/// <summary>A field or item in a record's schema, and the column that its values go to. Each format has a subclass that reads it.</summary>
internal abstract class Source
{
    public string Name { get; set; } = "value";

    public IReadOnlyList<string> Aliases { get; set; } = [];

    /// <summary>What identifies the field even if it is renamed, or null.</summary>
    public string? Tag { get; set; }

    /// <summary>By default, the value is stored as JSON text.</summary>
    public ColumnType Type { get; protected set; } = new(ColumnKind.String);

    /// <summary>As <see cref="Column.Children"/>.</summary>
    public abstract IReadOnlyList<Source> Children { get; }

    /// <summary>Set by <see cref="SchemaEvolution"/>.</summary>
    public int ColumnId { get; set; }

    /// <summary>Null only for a record whose fields are the table's columns.</summary>
    protected ColumnWriter? Target { get; private set; }

    public void Attach(RowBuffer rows)
    {
        Target = rows[ColumnId];
        foreach (Source child in Children)
        {
            child.Attach(rows);
        }
    }

    /// <summary>Readers fail the whole query on a time that they cannot represent.</summary>
    /// <exception cref="SchemaException">It is out of range.</exception>
    protected void AddTime(Int128 value)
    {
        const long DayMicros = 86_400_000_000;
        (long min, long max) = Type.Kind switch
        {
            ColumnKind.Date => (int.MinValue, int.MaxValue),
            ColumnKind.Time => (0, DayMicros - 1),
            _ => (long.MinValue, long.MaxValue),
        };
        Target!.Add(value >= min && value <= max ? (long)value : throw new SchemaException($"The time in '{Name}' is out of range."));
    }
}
