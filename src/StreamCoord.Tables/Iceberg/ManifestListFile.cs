using Avro.IO;

namespace StreamCoord.Tables.Iceberg;

/// <summary>The Avro file that lists a snapshot's manifests, in Iceberg's format version 2.</summary>
internal static class ManifestListFile
{
    private const string Schema = """
        {"type":"record","name":"manifest_file","fields":[
        {"name":"manifest_path","type":"string","field-id":500},
        {"name":"manifest_length","type":"long","field-id":501},
        {"name":"partition_spec_id","type":"int","field-id":502},
        {"name":"content","type":"int","field-id":517},
        {"name":"sequence_number","type":"long","field-id":515},
        {"name":"min_sequence_number","type":"long","field-id":516},
        {"name":"added_snapshot_id","type":"long","field-id":503},
        {"name":"added_files_count","type":"int","field-id":504},
        {"name":"existing_files_count","type":"int","field-id":505},
        {"name":"deleted_files_count","type":"int","field-id":506},
        {"name":"added_rows_count","type":"long","field-id":512},
        {"name":"existing_rows_count","type":"long","field-id":513},
        {"name":"deleted_rows_count","type":"long","field-id":514}]}
        """;

    private static readonly EntryStatus[] Counted = [EntryStatus.Added, EntryStatus.Existing, EntryStatus.Deleted];

    public static byte[] Write(string location, long snapshotId, long sequence, IEnumerable<Manifest> manifests) =>
        AvroFiles.Write(
            Schema,
            [("snapshot-id", $"{snapshotId}"), ("sequence-number", $"{sequence}"), ("format-version", "2")],
            manifests,
            (manifest, avro) => Write(manifest, location, avro)
        );

    public static List<(TableFile Name, long SnapshotId, long Sequence)> Read(byte[] content) => AvroFiles.Read(content, Read);

    private static void Write(Manifest manifest, string location, Encoder avro)
    {
        avro.WriteString(manifest.Name.In(location));
        avro.WriteLong(manifest.Name.SizeBytes);
        avro.WriteInt(0);
        avro.WriteInt(manifest.IsDeletes ? 1 : 0);
        avro.WriteLong(manifest.Sequence);
        avro.WriteLong(manifest.Live.Select(entry => entry.Sequence).DefaultIfEmpty(manifest.Sequence).Min());
        avro.WriteLong(manifest.SnapshotId);
        Array.ForEach(Counted, status => avro.WriteInt(manifest.Entries.Count(entry => entry.Status == status)));
        Array.ForEach(Counted, status => avro.WriteLong(manifest.Entries.Sum(entry => entry.Status == status ? entry.File.Rows : 0)));
    }

    // Avro encodes int and long alike.
    private static (TableFile, long, long) Read(Decoder avro)
    {
        var name = TableFile.Parse(avro.ReadString());
        long[] numbers = [.. Enumerable.Range(0, 6 + 2 * Counted.Length).Select(_ => avro.ReadLong())];
        return (name, numbers[5], numbers[3]);
    }
}
