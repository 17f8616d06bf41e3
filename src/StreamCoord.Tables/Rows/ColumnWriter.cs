using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Rows;

/// <summary>
/// Takes the values of one column of a <see cref="RowBuffer"/>. A nested value is written between <see cref="Begin"/> and <see
/// cref="End"/>. What is not written is null. Not thread-safe.
/// </summary>
internal sealed class ColumnWriter
{
    private readonly RowBuffer _owner;
    private readonly bool _isReal;
    private readonly bool _isStruct;

    public ColumnWriter(RowBuffer owner, Column column, int parentDefinition, int repetition)
    {
        (_owner, Column, _isReal, _isStruct) = (owner, column, column.Type.IsReal, column.Kind == ColumnKind.Struct);
        (Definition, Repetition) = ((short)(parentDefinition + (column.IsRequired ? 0 : 1)), (short)repetition);
        // Parquet puts a repeated group between a list or map and its items.
        int repeated = _isStruct ? 0 : 1;
        Children = [.. column.Children.Select(child => new ColumnWriter(owner, child, Definition + repeated, repetition + repeated))];
        Leaves = column.Type.IsNested ? [.. Children.SelectMany(child => child.Leaves)] : [new Leaf(column, Definition, Repetition)];
    }

    public Column Column { get; }

    /// <summary>The definition level at which this column is not null.</summary>
    public short Definition { get; }

    /// <summary>The number of lists and maps around it.</summary>
    public short Repetition { get; }

    public ColumnWriter[] Children { get; }

    /// <summary>The primitive columns in it, in Parquet's order.</summary>
    public Leaf[] Leaves { get; }

    /// <summary>Whether it has a value in the current struct or item. It must not get a second one.</summary>
    public bool IsWritten { get; private set; }

    /// <summary>The items of the current list or map that have begun.</summary>
    public int Items { get; private set; }

    public void Add(long value) => Write().AddNumber(_isReal ? BitConverter.DoubleToInt64Bits(value) : value);

    public void AddReal(double value) => Write().AddReal(value);

    public void AddDecimal(Int128 unscaled)
    {
        _owner.Spend(Leaf.DecimalBytes);
        Write().AddDecimal(unscaled);
    }

    public void Add(ReadOnlySpan<byte> value)
    {
        _owner.Spend(value.Length);
        Write().AddBytes(value);
    }

    public void Begin() => (IsWritten, Items) = (true, 0);

    /// <summary>Starts an item of a list or map.</summary>
    public void NextItem()
    {
        _owner.Spend(Leaves.Length * Leaf.EntryBytes);
        if (Items > 0)
        {
            Complete(Definition + 1);
            foreach (Leaf leaf in Leaves)
            {
                leaf.NextRepetition = (short)(Repetition + 1);
            }
        }
        Items++;
    }

    public void End()
    {
        if (_isStruct || Items > 0)
        {
            Complete(_isStruct ? Definition : Definition + 1);
        }
        else
        {
            AddNulls(Definition);
        }
    }

    /// <summary>Forgets a value that was not completed.</summary>
    public void Reset()
    {
        IsWritten = false;
        Array.ForEach(Children, child => child.Reset());
    }

    private Leaf Write()
    {
        IsWritten = true;
        return Leaves[0];
    }

    private void Complete(int definition)
    {
        foreach (ColumnWriter child in Children)
        {
            if (!child.IsWritten)
            {
                child.AddNulls(definition);
            }
            child.IsWritten = false;
        }
    }

    private void AddNulls(int definition)
    {
        foreach (Leaf leaf in Leaves)
        {
            leaf.AddLevels((short)definition);
        }
    }
}
