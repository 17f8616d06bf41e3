using System.Buffers.Binary;
using System.Collections;
using System.Runtime.CompilerServices;
using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Rows;

/// <summary>
/// The values of one primitive column, with Parquet's levels. An entry's definition level says how much of the column's path is not null.
/// Its repetition level says which list on that path it continues, and 0 starts a row. Values are held at the widest size of their kind,
/// so that a column can be widened. Not thread-safe.
/// </summary>
internal sealed class Leaf(Column column, short definitionMax, short repetitionMax) : IDisposable
{
    /// <summary>The memory of one entry, without the bytes of its value.</summary>
    public const int EntryBytes = 12;

    /// <summary>A decimal is held as this many bytes, big-endian.</summary>
    public const int DecimalBytes = 16;

    private PooledList<short> _definitions = new();
    private PooledList<short> _repetitions = new();
    private PooledList<long> _numbers = new();
    private PooledList<byte> _bytes = new();

    public Column Column => column;

    public short DefinitionMax => definitionMax;

    public short RepetitionMax => repetitionMax;

    public bool HasBytes { get; } = column.Kind is ColumnKind.String or ColumnKind.Binary or ColumnKind.Decimal;

    /// <summary>The repetition level of the next entry. Every entry resets it.</summary>
    public short NextRepetition { get; set; }

    /// <summary>The number of rows that have begun.</summary>
    public int Rows { get; private set; }

    public ReadOnlySpan<short> Definitions => _definitions.Span;

    public ReadOnlySpan<short> Repetitions => _repetitions.Span;

    /// <summary>For each value that is not null: the integer, the bits of the double, or where it ends in <see cref="Bytes"/>.</summary>
    public ReadOnlySpan<long> Numbers => _numbers.Span;

    public ReadOnlySpan<byte> Bytes => _bytes.Span;

    public long SizeBytes => (long)_definitions.Count * EntryBytes + _bytes.Count;

    public ReadOnlySpan<byte> BytesOf(int value) => Bytes[StartOf(value)..(int)Numbers[value]];

    public int StartOf(int value) => value == 0 ? 0 : (int)Numbers[value - 1];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void AddLevels(short definition)
    {
        _definitions.Add(definition);
        _repetitions.Add(NextRepetition);
        Rows += NextRepetition == 0 ? 1 : 0;
        NextRepetition = 0;
    }

    /// <summary>Adds many entries. An <c>AddValue</c> must follow for each that is not null.</summary>
    public void AddLevels(ReadOnlySpan<short> definitions, ReadOnlySpan<short> repetitions)
    {
        _definitions.Add(definitions);
        _repetitions.Add(repetitions);
        Rows += repetitions.Count((short)0);
    }

    public void AddValue(long bits) => _numbers.Add(bits);

    public void AddValue(ReadOnlySpan<byte> value)
    {
        _bytes.Add(value);
        _numbers.Add(_bytes.Count);
    }

    public void AddValue(Int128 unscaled)
    {
        Span<byte> bytes = stackalloc byte[DecimalBytes];
        BinaryPrimitives.WriteInt128BigEndian(bytes, unscaled);
        AddValue(bytes);
    }

    public void AddNumber(long bits)
    {
        AddLevels(definitionMax);
        AddValue(bits);
    }

    public void AddReal(double value) => AddNumber(BitConverter.DoubleToInt64Bits(value));

    public void AddBytes(ReadOnlySpan<byte> value)
    {
        AddLevels(definitionMax);
        AddValue(value);
    }

    public void AddDecimal(Int128 unscaled)
    {
        AddLevels(definitionMax);
        AddValue(unscaled);
    }

    /// <summary>Removes all but the first rows.</summary>
    public void Truncate(int rows)
    {
        while (Rows > rows)
        {
            _numbers.Count -= Definitions[^1] == definitionMax ? 1 : 0;
            Rows -= Repetitions[^1] == 0 ? 1 : 0;
            _repetitions.Count = --_definitions.Count;
        }
        _bytes.Count = HasBytes ? StartOf(_numbers.Count) : 0;
        NextRepetition = 0;
    }

    /// <summary>Copies the rows of the same column in another buffer.</summary>
    /// <param name="source">The other column.</param>
    /// <param name="dropped">Marks the rows to leave out; null for none.</param>
    /// <param name="firstRow">The position in <paramref name="dropped"/> of the source's first row.</param>
    public void Append(Leaf source, BitArray? dropped, int firstRow)
    {
        if (dropped?.HasAnySet() != true)
        {
            AppendAll(source);
            return;
        }
        ReadOnlySpan<short> definitions = source.Definitions;
        ReadOnlySpan<short> repetitions = source.Repetitions;
        for (int entry = 0, value = -1, row = firstRow - 1; entry < definitions.Length; entry++)
        {
            bool hasValue = definitions[entry] == definitionMax;
            value += hasValue ? 1 : 0;
            row += repetitions[entry] == 0 ? 1 : 0;
            if (!dropped[row])
            {
                AddEntry(source, entry, value);
            }
        }
    }

    /// <summary>Moves each row to the leaf at its position in <paramref name="targetOfRow"/>, or drops it for -1.</summary>
    public void Scatter(Leaf[] targets, int[] targetOfRow)
    {
        for (int entry = 0, value = -1, row = -1; entry < _definitions.Count; entry++)
        {
            value += Definitions[entry] == definitionMax ? 1 : 0;
            row += Repetitions[entry] == 0 ? 1 : 0;
            if (targetOfRow[row] >= 0)
            {
                targets[targetOfRow[row]].AddEntry(this, entry, value);
            }
        }
        Dispose();
    }

    /// <summary>Adds nulls for rows that were written before this column existed, one wherever its struct could have held it.</summary>
    /// <param name="sibling">Any column of those rows in or below that struct.</param>
    /// <param name="parent">The struct.</param>
    /// <param name="dropped">See <see cref="Append"/>.</param>
    /// <param name="firstRow">See <see cref="Append"/>.</param>
    public void AppendNulls(Leaf sibling, ColumnWriter parent, BitArray? dropped, int firstRow)
    {
        ReadOnlySpan<short> repetitions = sibling.Repetitions;
        for (int entry = 0, row = firstRow - 1; entry < repetitions.Length; entry++)
        {
            row += repetitions[entry] == 0 ? 1 : 0;
            if (repetitions[entry] <= parent.Repetition && dropped?[row] != true)
            {
                NextRepetition = repetitions[entry];
                AddLevels(Math.Min(sibling.Definitions[entry], parent.Definition));
            }
        }
    }

    public void Dispose()
    {
        _definitions.Dispose();
        _repetitions.Dispose();
        _numbers.Dispose();
        _bytes.Dispose();
        Rows = 0;
    }

    private void AddEntry(Leaf source, int entry, int value)
    {
        NextRepetition = source.Repetitions[entry];
        if (source.Definitions[entry] != definitionMax)
        {
            AddLevels(source.Definitions[entry]);
        }
        else if (HasBytes)
        {
            AddBytes(source.BytesOf(value));
        }
        else
        {
            AddNumber(source.Numbers[value]);
        }
    }

    private void AppendAll(Leaf source)
    {
        (int first, int shift) = (_numbers.Count, _bytes.Count);
        AddLevels(source.Definitions, source.Repetitions);
        _numbers.Add(source.Numbers);
        _bytes.Add(source.Bytes);
        foreach (ref long end in HasBytes ? _numbers.Span[first..] : [])
        {
            end += shift;
        }
    }
}
