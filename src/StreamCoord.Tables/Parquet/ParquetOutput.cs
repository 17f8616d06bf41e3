using System.Buffers;
using System.Buffers.Binary;
using ParquetSharp;
using ParquetSharp.IO;
using ParquetSharp.Schema;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Iceberg;
using StreamCoord.Tables.Rows;
using Column = StreamCoord.Tables.Columns.Column;

namespace StreamCoord.Tables.Parquet;

/// <summary>A complete Parquet file in memory.</summary>
internal sealed record ParquetFile(byte[] Content, long Rows, IReadOnlyList<ColumnMetrics> Metrics, Period Period = default);

/// <summary>Writes one Parquet file into native memory. Not thread-safe.</summary>
internal sealed class ParquetOutput : IDisposable
{
    private readonly BufferOutputStream _stream = new();
    private readonly ParquetFileWriter _file;
    private readonly MetricsCollector _metrics = new();
    private long _rows;

    public ParquetOutput(Column schema)
    {
        using var builder = new WriterPropertiesBuilder();
        // A dictionary is built before the library finds that it does not pay. Its default limit of 1 MB makes that slow.
        builder.Compression(Compression.Zstd).DictionaryPagesizeLimit(64 * 1024).EnablePageChecksum();
        using WriterProperties properties = builder.Build();
        using GroupNode node = ParquetSchema.Of(schema);
        _file = new ParquetFileWriter(_stream, node, properties);
    }

    private delegate T ValueOf<T>(Leaf leaf, int value);

    public static ParquetFile Write(RowBuffer rows)
    {
        using var output = new ParquetOutput(rows.Schema);
        output.AddRowGroup(rows);
        return output.Finish();
    }

    public void AddRowGroup(RowBuffer rows)
    {
        using RowGroupWriter group = _file.AppendRowGroup();
        foreach (Leaf leaf in rows.Leaves)
        {
            using ParquetSharp.ColumnWriter column = group.NextColumn();
            Write(column, leaf);
        }
        _metrics.Add(rows);
        _rows += rows.Count;
    }

    public ParquetFile Finish()
    {
        _file.Close();
        using ParquetSharp.IO.Buffer content = _stream.Finish();
        return new(content.ToArray(), _rows, _metrics.ToList());
    }

    public void Dispose()
    {
        _file.Dispose();
        _stream.Dispose();
    }

    private static unsafe void Write(ParquetSharp.ColumnWriter column, Leaf leaf)
    {
        bool isDecimal = leaf.Column.Kind == ColumnKind.Decimal;
        fixed (byte* pinned = leaf.Bytes)
        {
            nint bytes = (nint)pinned;
            switch (ParquetSchema.PhysicalTypeOf(leaf.Column.Type))
            {
                case PhysicalType.Boolean:
                    Write(column, leaf, static (leaf, i) => leaf.Numbers[i] != 0);
                    break;
                case PhysicalType.Int32:
                    Write(column, leaf, (leaf, i) => (int)(isDecimal ? Unscaled(leaf, i) : leaf.Numbers[i]));
                    break;
                case PhysicalType.Int64 when isDecimal:
                    Write(column, leaf, Unscaled);
                    break;
                case PhysicalType.Int64:
                    Write(column, leaf, leaf.Numbers);
                    break;
                case PhysicalType.Float:
                    Write(column, leaf, static (leaf, i) => (float)BitConverter.Int64BitsToDouble(leaf.Numbers[i]));
                    break;
                case PhysicalType.Double:
                    Write(column, leaf, System.Runtime.InteropServices.MemoryMarshal.Cast<long, double>(leaf.Numbers));
                    break;
                case PhysicalType.FixedLenByteArray:
                    int lengthBytes = ParquetSchema.DecimalBytesOf(leaf.Column.Type);
                    Write(column, leaf, (leaf, i) => new FixedLenByteArray(bytes + (int)leaf.Numbers[i] - lengthBytes));
                    break;
                default:
                    // The library takes a null pointer for no value, and a column of empty values has no memory.
                    nint start = bytes == 0 ? 1 : bytes;
                    Write(column, leaf, (leaf, i) => new ByteArray(start + leaf.StartOf(i), (int)leaf.Numbers[i] - leaf.StartOf(i)));
                    break;
            }
        }

        static long Unscaled(Leaf leaf, int i) => BinaryPrimitives.ReadInt64BigEndian(leaf.BytesOf(i)[^sizeof(long)..]);
    }

    private static void Write<T>(ParquetSharp.ColumnWriter column, Leaf leaf, ValueOf<T> valueOf)
        where T : unmanaged
    {
        int count = leaf.Numbers.Length;
        T[] values = ArrayPool<T>.Shared.Rent(count);
        for (int i = 0; i < count; i++)
        {
            values[i] = valueOf(leaf, i);
        }
        Write<T>(column, leaf, values.AsSpan(0, count));
        ArrayPool<T>.Shared.Return(values);
    }

    private static void Write<T>(ParquetSharp.ColumnWriter column, Leaf leaf, ReadOnlySpan<T> values)
        where T : unmanaged =>
        ((ColumnWriter<T>)column).WriteBatch(
            leaf.Definitions.Length,
            leaf.DefinitionMax == 0 ? [] : leaf.Definitions,
            leaf.RepetitionMax == 0 ? [] : leaf.Repetitions,
            values
        );
}
