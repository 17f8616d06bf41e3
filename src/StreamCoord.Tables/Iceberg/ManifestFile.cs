using Avro;
using Avro.IO;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Parquet;

namespace StreamCoord.Tables.Iceberg;

/// <summary>The Avro file of a manifest, in Iceberg's format version 2. The reader knows only the fields that the writer has.</summary>
internal static class ManifestFile
{
    // The branch of an optional field's union that has a value.
    private const int Present = 1;

    private const string NanCounts = "nan_value_counts";

    private static string SchemaOf(Partitioning unit, bool isExtended) =>
        $$$"""
            {"type":"record","name":"manifest_entry","fields":[
            {"name":"status","type":"int","field-id":0},
            {"name":"snapshot_id","type":["null","long"],"default":null,"field-id":1},
            {"name":"sequence_number","type":["null","long"],"default":null,"field-id":3},
            {"name":"file_sequence_number","type":["null","long"],"default":null,"field-id":4},
            {"name":"data_file","field-id":2,"type":{"type":"record","name":"r2","fields":[
            {"name":"content","type":"int","field-id":134},
            {"name":"file_path","type":"string","field-id":100},
            {"name":"file_format","type":"string","field-id":101},
            {"name":"partition","type":{"type":"record","name":"r102","fields":{{{unit.AvroFields()}}} },"field-id":102},
            {"name":"record_count","type":"long","field-id":103},
            {"name":"file_size_in_bytes","type":"long","field-id":104},
            {{{MapField("value_counts", 109, 119, "long")}}},
            {{{MapField("null_value_counts", 110, 121, "long")}}},
            {{{(isExtended ? MapField(NanCounts, 137, 138, "long") + "," + MapField("column_sizes", 108, 117, "long") + "," : "")}}}
            {{{MapField("lower_bounds", 125, 126, "bytes")}}},
            {{{MapField("upper_bounds", 128, 129, "bytes")}}}]}}]}
            """;

    public static byte[] Write(TableMetadata table, IReadOnlyList<ManifestEntry> entries)
    {
        var kinds = table.Schema.All.ToDictionary(column => column.Id, column => column.Kind);
        Partitioning unit = entries[0].File.Period.Unit;
        return AvroFiles.Write(
            SchemaOf(unit, table.IsExtended),
            [
                ("schema", table.Schemas[table.SchemaId]),
                ("schema-id", $"{table.SchemaId}"),
                ("partition-spec", unit.JsonFields()),
                ("partition-spec-id", $"{(int)unit}"),
                ("format-version", "2"),
                ("content", entries[0].File.IsDeletes ? "deletes" : "data"),
            ],
            entries,
            (entry, avro) => Write(entry, table, kinds, avro)
        );
    }

    public static List<ManifestEntry> Read(byte[] content, Partitioning unit) =>
        AvroFiles.Read(content, (avro, schema) => Read(avro, unit, ((RecordSchema)schema["data_file"].Schema).Contains(NanCounts)));

    private static string MapField(string name, int id, int keyId, string valueType) =>
        $$"""
            {"name":"{{name}}","default":null,"field-id":{{id}},"type":["null",{"type":"array","logicalType":"map","items":
            {"type":"record","name":"k{{keyId}}_v{{keyId + 1}}","fields":[{"name":"key","type":"int","field-id":{{keyId}} },
            {"name":"value","type":"{{valueType}}","field-id":{{keyId + 1}} }]} }]}
            """;

    private static void Write(ManifestEntry entry, TableMetadata table, Dictionary<int, ColumnKind> kinds, Encoder avro)
    {
        DataFile file = entry.File;
        avro.WriteInt((int)entry.Status);
        foreach (long number in (long[])[entry.SnapshotId, entry.Sequence, entry.Sequence])
        {
            avro.WriteUnionIndex(Present);
            avro.WriteLong(number);
        }
        avro.WriteInt(file.IsDeletes ? 1 : 0);
        avro.WriteString(file.Name.In(table.Location));
        avro.WriteString("PARQUET");
        if (file.Period != default)
        {
            avro.WriteUnionIndex(Present);
            avro.WriteInt(file.Period.Number);
        }
        avro.WriteLong(file.Rows);
        avro.WriteLong(file.Name.SizeBytes);
        ColumnMetrics[] bounded =
        [
            .. file.Metrics.Where(column => column.Lower is not null).Select(column => column.As(kinds.GetValueOrDefault(column.Id))),
        ];
        ColumnMetrics[] counted = [.. file.Metrics, .. LaterColumnsOf(file, table.Schema)];
        WriteMap(avro, counted, column => avro.WriteLong(column.Values));
        WriteMap(avro, counted, column => avro.WriteLong(column.Nulls));
        if (table.IsExtended)
        {
            WriteMap(avro, [.. counted.Where(column => column.Nans is not null)], column => avro.WriteLong(column.Nans!.Value));
            // The sizes are optional, but PyIceberg cannot list the entries without them.
            WriteMap(avro, [], _ => { });
        }
        WriteMap(avro, bounded, column => avro.WriteBytes(column.Lower));
        WriteMap(avro, bounded, column => avro.WriteBytes(column.Upper));
    }

    // For IS NULL, DuckDB 1.4 skips a file that has no counts. A file of an older silo may have more columns than its 100 metrics.
    private static IEnumerable<ColumnMetrics> LaterColumnsOf(DataFile file, Column schema) =>
        file.IsDeletes || file.Metrics.Count == MetricsCollector.ColumnsMax
            ? []
            : schema
                .Children.Where(column => !column.Type.IsNested)
                .Select(column => column.Id)
                .Except(file.Metrics.Select(column => column.Id))
                .Select(id => new ColumnMetrics(id, file.Rows, file.Rows, null, null));

    private static void WriteMap(Encoder avro, ColumnMetrics[] columns, Action<ColumnMetrics> writeValue)
    {
        avro.WriteUnionIndex(Present);
        avro.WriteArrayStart();
        avro.SetItemCount(columns.Length);
        foreach (ColumnMetrics column in columns)
        {
            avro.StartItem();
            avro.WriteInt(column.Id);
            writeValue(column);
        }
        avro.WriteArrayEnd();
    }

    private static ManifestEntry Read(Decoder avro, Partitioning unit, bool hasNans)
    {
        (var status, long snapshotId, long sequence, _) = ((EntryStatus)avro.ReadInt(), ReadOptional(), ReadOptional(), ReadOptional());
        (bool isDeletes, var name, _) = (avro.ReadInt() == 1, TableFile.Parse(avro.ReadString()), avro.ReadString());
        Period period = unit == Partitioning.None ? default : new(unit, (int)ReadOptional());
        (long rows, _) = (avro.ReadLong(), avro.ReadLong());
        (Dictionary<int, long> values, Dictionary<int, long> nulls) = (ReadMap(avro, avro.ReadLong), ReadMap(avro, avro.ReadLong));
        Dictionary<int, long> nans = hasNans ? ReadMap(avro, avro.ReadLong) : [];
        _ = hasNans ? ReadMap(avro, avro.ReadLong) : null;
        (Dictionary<int, byte[]> lower, Dictionary<int, byte[]> upper) = (ReadMap(avro, avro.ReadBytes), ReadMap(avro, avro.ReadBytes));
        ColumnMetrics[] metrics =
        [
            .. values.Keys.Select(id => new ColumnMetrics(
                id,
                values[id],
                nulls[id],
                lower.GetValueOrDefault(id),
                upper.GetValueOrDefault(id)
            )
            {
                Nans = nans.TryGetValue(id, out long count) ? count : null,
            }),
        ];
        return new(status, snapshotId, sequence, new DataFile(name, rows, metrics, isDeletes) { Period = period });

        long ReadOptional() => avro.ReadUnionIndex() == Present ? avro.ReadLong() : 0;
    }

    private static Dictionary<int, T> ReadMap<T>(Decoder avro, Func<T> readValue)
    {
        Dictionary<int, T> map = [];
        for (
            long left = avro.ReadUnionIndex() == Present ? avro.ReadArrayStart() : 0;
            left > 0;
            left = left > 1 ? left - 1 : avro.ReadArrayNext()
        )
        {
            map[avro.ReadInt()] = readValue();
        }
        return map;
    }
}
