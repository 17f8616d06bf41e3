using System.Buffers;
using System.Collections.Immutable;
using System.Text.Json;

namespace StreamCoord.Tables.Iceberg;

/// <summary>The JSON of a table's metadata, in Iceberg's format version 2. Tables are not sorted.</summary>
internal static class MetadataFile
{
    private const string Sources = "streamcoord.sources";
    private const string Retired = "streamcoord.retired";

    // Replaces Sources in an extended table. An older silo then fails to open the table, before it can misread a manifest.
    private const string ExtendedSources = "streamcoord.columns";

    public static byte[] Write(TableMetadata table)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteNumber("format-version", 2);
            json.WriteString("table-uuid", table.Uuid);
            json.WriteString("location", table.Location);
            json.WriteNumber("last-sequence-number", table.Current?.Sequence ?? 0);
            json.WriteNumber("last-updated-ms", table.UpdatedMs);
            json.WriteNumber("last-column-id", table.Schema.LastId);
            json.WriteNumber("current-schema-id", table.SchemaId);
            WriteRaw(json, "schemas", $"[{string.Join(',', table.Schemas.Values)}]");
            json.WriteNumber("default-spec-id", (int)table.Partitioning);
            IEnumerable<string> specs = table.Specs.Select(unit => $$"""{"spec-id":{{(int)unit}},"fields":{{unit.JsonFields()}}}""");
            WriteRaw(json, "partition-specs", $"[{string.Join(',', specs)}]");
            json.WriteNumber("last-partition-id", table.Specs.Max.FieldId());
            json.WriteNumber("default-sort-order-id", 0);
            WriteRaw(json, "sort-orders", """[{"order-id":0,"fields":[]}]""");
            json.WriteStartObject("properties");
            json.WriteString(table.IsExtended ? ExtendedSources : Sources, SchemaJson.WriteSources(table.Schema));
            json.WriteEndObject();
            json.WriteNumber("current-snapshot-id", table.Current?.Id ?? -1);
            WriteRaw(json, "refs", table.Current is { Id: var id } ? $$$"""{"main":{"snapshot-id":{{{id}}},"type":"branch"}}""" : "{}");
            WriteSnapshots(json, "snapshots", table, snapshot => WriteDetails(json, snapshot, table.Location));
            WriteSnapshots(json, "snapshot-log", table, _ => { });
            json.WriteEndObject();
        }
        return text.WrittenSpan.ToArray();
    }

    /// <exception cref="JsonException">The file is damaged.</exception>
    public static TableMetadata Read(byte[] content)
    {
        JsonElement table = JsonElement.Parse(content, new JsonDocumentOptions { MaxDepth = 256 });
        int schemaId = table.GetProperty("current-schema-id").GetInt32();
        var schemas = table
            .GetProperty("schemas")
            .EnumerateArray()
            .ToImmutableSortedDictionary(schema => schema.GetProperty("schema-id").GetInt32(), schema => schema.GetRawText());
        JsonElement properties = table.GetProperty("properties");
        bool isExtended = properties.TryGetProperty(ExtendedSources, out _);
        return new TableMetadata(
            table.GetProperty("table-uuid").GetGuid(),
            table.GetProperty("location").GetString()!,
            SchemaJson.Read(schemas[schemaId], properties.GetProperty(isExtended ? ExtendedSources : Sources).GetString()!)
        )
        {
            SchemaId = schemaId,
            Schemas = schemas,
            IsExtended = isExtended,
            Partitioning = (Partitioning)table.GetProperty("default-spec-id").GetInt32(),
            Specs =
            [
                .. table
                    .GetProperty("partition-specs")
                    .EnumerateArray()
                    .Select(spec => (Partitioning)spec.GetProperty("spec-id").GetInt32()),
            ],
            Snapshots = [.. table.GetProperty("snapshots").EnumerateArray().Select(ReadSnapshot)],
            UpdatedMs = table.GetProperty("last-updated-ms").GetInt64(),
        };
    }

    private static void WriteRaw(Utf8JsonWriter json, string name, string value)
    {
        json.WritePropertyName(name);
        json.WriteRawValue(value, skipInputValidation: true);
    }

    private static void WriteSnapshots(Utf8JsonWriter json, string name, TableMetadata table, Action<Snapshot> writeRest)
    {
        json.WriteStartArray(name);
        foreach (Snapshot snapshot in table.Snapshots)
        {
            json.WriteStartObject();
            json.WriteNumber("snapshot-id", snapshot.Id);
            json.WriteNumber("timestamp-ms", snapshot.TimestampMs);
            writeRest(snapshot);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    private static void WriteDetails(Utf8JsonWriter json, Snapshot snapshot, string location)
    {
        if (snapshot.ParentId is { } parentId)
        {
            json.WriteNumber("parent-snapshot-id", parentId);
        }
        json.WriteNumber("sequence-number", snapshot.Sequence);
        json.WriteNumber("schema-id", snapshot.SchemaId);
        json.WriteString("manifest-list", snapshot.ManifestList.In(location));
        json.WriteStartObject("summary");
        foreach ((string key, string value) in snapshot.Summary)
        {
            json.WriteString(key, value);
        }
        json.WriteString(Retired, string.Join(',', snapshot.Retired));
        json.WriteEndObject();
    }

    private static Snapshot ReadSnapshot(JsonElement snapshot)
    {
        var summary = snapshot.GetProperty("summary").EnumerateObject().ToDictionary(each => each.Name, each => each.Value.GetString()!);
        summary.Remove(Retired, out string? retired);
        return new Snapshot(
            snapshot.GetProperty("snapshot-id").GetInt64(),
            snapshot.TryGetProperty("parent-snapshot-id", out JsonElement parent) ? parent.GetInt64() : null,
            snapshot.GetProperty("sequence-number").GetInt64(),
            snapshot.GetProperty("timestamp-ms").GetInt64(),
            snapshot.GetProperty("schema-id").GetInt32(),
            TableFile.Parse(snapshot.GetProperty("manifest-list").GetString()!)
        )
        {
            Summary = summary,
            Retired = [.. retired!.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(TableFile.Parse)],
        };
    }
}
