using System.Numerics;
using ParquetSharp;
using ParquetSharp.Schema;
using StreamCoord.Tables.Columns;
using Column = StreamCoord.Tables.Columns.Column;

namespace StreamCoord.Tables.Parquet;

/// <summary>Maps columns to Parquet's types as Iceberg specifies, with a field id on every column and on every group.</summary>
internal static class ParquetSchema
{
    /// <summary>The caller disposes the result.</summary>
    public static GroupNode Of(Column schema) => Group(schema.Name, Repetition.Required, [.. schema.Children.Select(NodeOf)], null, -1);

    public static PhysicalType PhysicalTypeOf(ColumnType type) =>
        type.Kind switch
        {
            ColumnKind.Boolean => PhysicalType.Boolean,
            ColumnKind.Int or ColumnKind.Date => PhysicalType.Int32,
            ColumnKind.Float => PhysicalType.Float,
            ColumnKind.Double => PhysicalType.Double,
            ColumnKind.String or ColumnKind.Binary => PhysicalType.ByteArray,
            ColumnKind.Decimal when type.Precision <= 9 => PhysicalType.Int32,
            ColumnKind.Decimal when type.Precision > 18 => PhysicalType.FixedLenByteArray,
            _ => PhysicalType.Int64,
        };

    /// <summary>The fewest bytes that hold a decimal of this precision.</summary>
    public static int DecimalBytesOf(ColumnType type) => (BigInteger.Pow(10, type.Precision) - 1).GetByteCount();

    private static Node NodeOf(Column column)
    {
        Repetition repetition = column.IsRequired ? Repetition.Required : Repetition.Optional;
        Node[] children = [.. column.Children.Select(NodeOf)];
        if (column.Kind is ColumnKind.List or ColumnKind.Map)
        {
            children = [Group(column.Kind == ColumnKind.List ? "list" : "key_value", Repetition.Repeated, children, null, -1)];
        }
        using LogicalType logical = LogicalTypeOf(column.Type);
        PhysicalType physical = PhysicalTypeOf(column.Type);
        int lengthBytes = physical == PhysicalType.FixedLenByteArray ? DecimalBytesOf(column.Type) : -1;
        return column.Type.IsNested
            ? Group(column.Name, repetition, children, column.Kind == ColumnKind.Struct ? null : logical, column.Id)
            : new PrimitiveNode(column.Name, repetition, logical, physical, lengthBytes, column.Id);
    }

    // The group shares its children's native memory, so their handles can go.
    private static GroupNode Group(string name, Repetition repetition, Node[] children, LogicalType? logical, int id)
    {
        var group = new GroupNode(name, repetition, children, logical, id);
        Array.ForEach(children, child => child.Dispose());
        return group;
    }

    private static LogicalType LogicalTypeOf(ColumnType type) =>
        type.Kind switch
        {
            ColumnKind.Decimal => LogicalType.Decimal(type.Precision, type.Scale),
            ColumnKind.Date => LogicalType.Date(),
            ColumnKind.Time => LogicalType.Time(isAdjustedToUtc: false, TimeUnit.Micros),
            ColumnKind.Timestamp or ColumnKind.TimestampTz => LogicalType.Timestamp(type.Kind == ColumnKind.TimestampTz, TimeUnit.Micros),
            ColumnKind.String => LogicalType.String(),
            ColumnKind.List => LogicalType.List(),
            ColumnKind.Map => LogicalType.Map(),
            _ => LogicalType.None(),
        };
}
