using System.Buffers.Binary;
using System.Numerics;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Parquet;

/// <summary>Collects the counts and bounds with which readers skip a file. Lists and maps have none. Not thread-safe.</summary>
internal sealed class MetricsCollector
{
    /// <summary>Every commit rewrites the metrics of up to a manifest's files. Beyond these, only top-level columns have counts.</summary>
    public const int ColumnsMax = 100;
    private const int BoundBytesMax = 64;

    private readonly OrderedDictionary<int, Collected> _columns = [];

    public void Add(RowBuffer rows)
    {
        foreach (
            Leaf leaf in rows.Leaves.Where(leaf => leaf.RepetitionMax == 0).Where((leaf, i) => i < ColumnsMax || leaf.DefinitionMax == 1)
        )
        {
            _columns.TryAdd(leaf.Column.Id, new Collected(leaf.Column.Type, hasBounds: _columns.Count < ColumnsMax));
            _columns[leaf.Column.Id].Add(leaf);
        }
    }

    public List<ColumnMetrics> ToList() => [.. _columns.Select(each => each.Value.ToMetrics(each.Key))];

    private sealed class Collected(ColumnType type, bool hasBounds)
    {
        private long _entries;
        private long _nulls;
        private long _nans;

        // Only the pair for the column's kind is used. Lower above upper means that there is no value yet.
        private (Int128 Lower, Int128 Upper) _integers = (Int128.MaxValue, Int128.MinValue);
        private (double Lower, double Upper) _reals = (double.PositiveInfinity, double.NegativeInfinity);
        private (byte[] Lower, byte[] Upper)? _bytes;

        public void Add(Leaf leaf)
        {
            ReadOnlySpan<long> numbers = leaf.Numbers;
            (_entries, _nulls) = (_entries + leaf.Rows, _nulls + leaf.Rows - numbers.Length);
            if (numbers.IsEmpty || !hasBounds)
            {
                return;
            }
            if (type.IsReal)
            {
                AddReals(numbers);
            }
            else if (type.Kind == ColumnKind.Decimal)
            {
                for (int i = 0; i < numbers.Length; i++)
                {
                    Include(BinaryPrimitives.ReadInt128BigEndian(leaf.BytesOf(i)));
                }
            }
            else if (leaf.HasBytes)
            {
                AddBytes(leaf);
            }
            else
            {
                AddIntegers(numbers);
            }
        }

        public ColumnMetrics ToMetrics(int id)
        {
            // Polars reads a negative decimal bound as positive, and would skip the file. Spark takes max from the bounds, without NaN.
            (byte[], byte[])? bounds =
                (type.Kind == ColumnKind.Decimal && _integers.Lower < 0) || _nans > 0 ? null
                : _integers.Lower <= _integers.Upper ? (Encode(_integers.Lower), Encode(_integers.Upper))
                : _reals.Lower <= _reals.Upper ? (Encode(_reals.Lower), Encode(_reals.Upper))
                : _bytes is { Lower.Length: <= BoundBytesMax, Upper.Length: <= BoundBytesMax } ? _bytes
                : null;
            return new(id, _entries, _nulls, bounds?.Item1, bounds?.Item2) { Nans = type.IsReal && hasBounds ? _nans : null };
        }

        private void Include(Int128 value) => _integers = (Int128.Min(_integers.Lower, value), Int128.Max(_integers.Upper, value));

        private void AddIntegers(ReadOnlySpan<long> numbers)
        {
            (long lower, long upper) = (numbers[0], numbers[0]);
            foreach (long number in numbers)
            {
                (lower, upper) = (Math.Min(lower, number), Math.Max(upper, number));
            }
            Include(lower);
            Include(upper);
        }

        // MinNumber and MaxNumber leave NaN out, as Iceberg requires.
        private void AddReals(ReadOnlySpan<long> numbers)
        {
            foreach (long bits in numbers)
            {
                double value = BitConverter.Int64BitsToDouble(bits);
                _nans += double.IsNaN(value) ? 1 : 0;
                _reals = (double.MinNumber(_reals.Lower, value), double.MaxNumber(_reals.Upper, value));
            }
        }

        private void AddBytes(Leaf leaf)
        {
            ReadOnlySpan<byte> lower = _bytes is { } known ? known.Lower : leaf.BytesOf(0);
            ReadOnlySpan<byte> upper = _bytes is { } same ? same.Upper : lower;
            for (int i = 0; i < leaf.Numbers.Length; i++)
            {
                ReadOnlySpan<byte> value = leaf.BytesOf(i);
                lower = value.SequenceCompareTo(lower) < 0 ? value : lower;
                upper = value.SequenceCompareTo(upper) > 0 ? value : upper;
            }
            // One more byte shows that it is too long for a bound.
            _bytes = ([.. lower[..Math.Min(lower.Length, BoundBytesMax + 1)]], [.. upper[..Math.Min(upper.Length, BoundBytesMax + 1)]]);
        }

        private byte[] Encode(double value) =>
            type.Kind == ColumnKind.Float ? BitConverter.GetBytes((float)value) : BitConverter.GetBytes(value);

        private byte[] Encode(Int128 value) =>
            type.Kind switch
            {
                ColumnKind.Boolean => [(byte)value],
                ColumnKind.Int or ColumnKind.Date => BitConverter.GetBytes((int)value),
                ColumnKind.Decimal => ((BigInteger)value).ToByteArray(isBigEndian: true),
                _ => BitConverter.GetBytes((long)value),
            };
    }
}
