namespace StreamCoord.Tables.Columns;

/// <summary>The columns that do not come from a record's schema.</summary>
internal static class KafkaColumns
{
    public const int Partition = 1;
    public const int Offset = 2;
    public const int Timestamp = 3;
    public const int Key = 4;
    public const int Headers = 5;

    /// <summary>The value of a record without a schema, or of one that cannot be decoded.</summary>
    public const int Value = 9;

    public const int Error = 10;

    /// <summary>The schema that every table starts with.</summary>
    public static Column Initial { get; } =
        new(
            0,
            "table",
            ColumnKind.Struct,
            new Column(Partition, "kafka_partition", ColumnKind.Int) { IsRequired = true },
            new Column(Offset, "kafka_offset", ColumnKind.Long) { IsRequired = true },
            new Column(Timestamp, "kafka_timestamp", ColumnKind.TimestampTz),
            new Column(Key, "kafka_key", ColumnKind.Binary),
            new Column(
                Headers,
                "kafka_headers",
                ColumnKind.List,
                new Column(6, "element", ColumnKind.Struct, new(7, "key", ColumnKind.String), new(8, "value", ColumnKind.Binary))
            )
        )
        {
            IsRequired = true,
        };

    /// <summary>The schema of the table of bad records.</summary>
    public static Column OfErrors { get; } = Add(WithValue(Initial), new Column(Error, "error", ColumnKind.String));

    /// <summary>Names that a record's field cannot have at the top level: ours, and those of the readers' metadata columns.</summary>
    public static IReadOnlyList<string> Reserved { get; } = ["kafka_value", "_file", "_path", "_pos", "_partition", "_deleted", "_spec_id"];

    public static Column WithValue(Column schema) => Add(schema, new Column(Value, "kafka_value", ColumnKind.Binary));

    private static Column Add(Column schema, Column column) => schema with { Children = schema.Children.Add(column) };
}
