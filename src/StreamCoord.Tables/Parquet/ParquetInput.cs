using System.Numerics;
using System.Runtime.InteropServices;
using ParquetSharp;
using ParquetSharp.IO;
using ParquetSharp.Schema;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Rows;
using Column = StreamCoord.Tables.Columns.Column;

namespace StreamCoord.Tables.Parquet;

/// <summary>Reads the files that <see cref="ParquetOutput"/> has written.</summary>
internal static class ParquetInput
{
    private const int BatchEntries = 1_024;

    /// <summary>
    /// Returns a file's row groups, each valid until the next. Columns are matched by id: those that the schema lacks are skipped, and
    /// those that the file lacks stay empty.
    /// </summary>
    /// <exception cref="ParquetException">The file is damaged.</exception>
    public static IEnumerable<RowBuffer> Read(byte[] content, Column schema, Index firstGroup = default)
    {
        using var pinned = new PinnedGCHandle<byte[]>(content);
        using var buffer = new ParquetSharp.IO.Buffer(Marshal.UnsafeAddrOfPinnedArrayElement(content, 0), content.Length);
        using var input = new BufferReader(buffer);
        using ReaderProperties properties = ReaderProperties.GetDefaultReaderProperties();
        properties.EnablePageChecksumVerification();
        using var file = new ParquetFileReader(input, properties);
        for (int number = firstGroup.GetOffset(file.FileMetaData.NumRowGroups); number < file.FileMetaData.NumRowGroups; number++)
        {
            using RowGroupReader group = file.RowGroup(number);
            using var rows = new RowBuffer(schema) { Count = checked((int)group.MetaData.NumRows) };
            for (int position = 0; position < file.FileMetaData.NumColumns; position++)
            {
                using Node node = file.FileMetaData.Schema.Column(position).SchemaNode;
                if (rows.Find(node.FieldId) is { Leaves: [var leaf] })
                {
                    using ColumnReader column = group.Column(position);
                    Read(column, leaf);
                }
            }
            yield return rows;
        }
    }

    private static unsafe void Read(ColumnReader column, Leaf leaf)
    {
        Action<long> addInteger = leaf.Column.Kind == ColumnKind.Decimal ? value => leaf.AddValue((Int128)value) : leaf.AddValue;
        switch (column.Type)
        {
            case PhysicalType.Boolean:
                Read<bool>(column, leaf, value => leaf.AddValue(value ? 1L : 0L));
                break;
            case PhysicalType.Int32:
                Read<int>(column, leaf, value => addInteger(value));
                break;
            case PhysicalType.Int64:
                Read(column, leaf, addInteger);
                break;
            case PhysicalType.Float:
                Read<float>(column, leaf, value => leaf.AddValue(BitConverter.DoubleToInt64Bits(value)));
                break;
            case PhysicalType.Double:
                Read<double>(column, leaf, value => leaf.AddValue(BitConverter.DoubleToInt64Bits(value)));
                break;
            case PhysicalType.FixedLenByteArray:
                int lengthBytes = column.ColumnDescriptor.TypeLength;
                Read<FixedLenByteArray>(column, leaf, value => leaf.AddValue(Parse<Int128>(new((void*)value.Pointer, lengthBytes))));
                break;
            default:
                Read<ByteArray>(column, leaf, value => leaf.AddValue(new ReadOnlySpan<byte>((void*)value.Pointer, value.Length)));
                break;
        }

        static T Parse<T>(ReadOnlySpan<byte> bytes)
            where T : IBinaryInteger<T> => T.ReadBigEndian(bytes, isUnsigned: false);
    }

    private static void Read<T>(ColumnReader column, Leaf leaf, Action<T> add)
        where T : unmanaged
    {
        // The library leaves the levels at 0 for a column that has none.
        Span<short> definitions = stackalloc short[BatchEntries];
        Span<short> repetitions = stackalloc short[BatchEntries];
        Span<T> values = stackalloc T[BatchEntries];
        while (column.HasNext)
        {
            int entries = (int)((ColumnReader<T>)column).ReadBatch(BatchEntries, definitions, repetitions, values, out long count);
            leaf.AddLevels(definitions[..entries], repetitions[..entries]);
            foreach (T value in values[..(int)count])
            {
                add(value);
            }
        }
    }
}
