using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Iceberg;

/// <summary>How Iceberg's files declare a <see cref="Partitioning"/>.</summary>
internal static class PartitionSpecs
{
    /// <summary>The ids of partition fields begin at 1000.</summary>
    public static int FieldId(this Partitioning unit) => 999 + (int)unit;

    /// <summary>Also the name of Iceberg's transform, and the value of the topic's config.</summary>
    public static string Name(this Partitioning unit) => unit.ToString().ToLowerInvariant();

    public static string JsonFields(this Partitioning unit) =>
        unit == Partitioning.None
            ? "[]"
            : $$"""[{{{Identity(unit)}},"transform":"{{unit.Name()}}","source-id":{{KafkaColumns.Timestamp}} }]""";

    public static string AvroFields(this Partitioning unit) =>
        unit switch
        {
            Partitioning.Day => $$"""[{{{Identity(unit)}},"default":null,"type":["null",{"type":"int","logicalType":"date"}]}]""",
            Partitioning.Hour => $$"""[{{{Identity(unit)}},"default":null,"type":["null","int"]}]""",
            _ => "[]",
        };

    private static string Identity(Partitioning unit) => $"\"name\":\"kafka_timestamp_{unit.Name()}\",\"field-id\":{unit.FieldId()}";
}
