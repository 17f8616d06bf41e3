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

    // These get their ids when they are first needed.
    public const string RestName = "kafka_rest";
    public const string TypeName = "kafka_type";

    private const string KeyName = "kafka_key";
    private const string KeyBytesName = "kafka_key_bytes";
    private const string DecodedKeyName = "kafka_key_decoded";

    /// <summary>The schema that every table starts with.</summary>
    public static Column Initial { get; } =
        new(
            0,
            "table",
            ColumnKind.Struct,
            new Column(Partition, "kafka_partition", ColumnKind.Int) { IsRequired = true },
            new Column(Offset, "kafka_offset", ColumnKind.Long) { IsRequired = true },
            new Column(Timestamp, "kafka_timestamp", ColumnKind.TimestampTz),
            new Column(Key, KeyName, ColumnKind.Binary),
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
    public static IReadOnlyList<string> Reserved { get; } =
    [
        "kafka_value",
        RestName,
        TypeName,
        KeyName,
        KeyBytesName,
        DecodedKeyName,
        "kafka_timestamp_day",
        "kafka_timestamp_hour",
        "_file",
        "_path",
        "_pos",
        "_partition",
        "_deleted",
        "_spec_id",
        "_row_id",
        "_last_updated_sequence_number",
    ];

    /// <summary>The start of a table that decodes its keys. They get the name that queries use, and their bytes another.</summary>
    public static Column ForDecodedKeys { get; } =
        Initial with
        {
            Children = [.. Initial.Children.Select(column => column.Id == Key ? column with { Name = KeyBytesName } : column)],
        };

    public static string DecodedKeyIn(Column schema) =>
        schema.Children.Any(column => column is { Id: Key, Name: KeyName }) ? DecodedKeyName : KeyName;

    /// <summary>Returns a schema with which only these columns of a file are read.</summary>
    public static Column Only(params int[] ids) =>
        Initial with
        {
            Children = [.. Initial.Children.Where(column => ids.Contains(column.Id))],
        };

    public static Column WithValue(Column schema) => Add(schema, new Column(Value, "kafka_value", ColumnKind.Binary));

    private static Column Add(Column schema, Column column) => schema with { Children = schema.Children.Add(column) };
}
