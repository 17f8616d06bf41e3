using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>Writes the registry's responses.</summary>
internal static class RegistryReplies
{
    public static Task WriteAsync(HttpContext context, Action<Utf8JsonWriter> write) =>
        JsonReply.WriteAsync(context, StatusCodes.Status200OK, write, RegistryFormat.TypeFor(context.Request));

    public static Task ReplyAsync(this RegistryCall call, JsonNode body) => WriteAsync(call.Http, json => body.WriteTo(json));

    public static Task ReplyAsync(this RegistryCall call, IEnumerable<string> names) =>
        call.ReplyAsync(names, (json, name) => json.WriteStringValue(name));

    public static Task ReplyAsync(this RegistryCall call, IEnumerable<int> numbers) =>
        call.ReplyAsync(numbers, (json, number) => json.WriteNumberValue(number));

    public static Task ReplyAsync(this RegistryCall call, IEnumerable<JsonObject> items) =>
        call.ReplyAsync(items, (json, item) => item.WriteTo(json));

    public static Task ReplyAsync(
        this RegistryCall call,
        RegistryState state,
        SchemaVersion version,
        SchemaView view = SchemaView.Version
    ) => WriteAsync(call.Http, json => call.Write(json, state, version, view));

    public static Task ReplyTextAsync(this RegistryCall call, RegistryState state, SchemaVersion version)
    {
        string text = call.TextOf(state, version);
        call.Http.Response.ContentType = RegistryFormat.TypeFor(call.Http.Request);
        return call.Http.Response.WriteAsync(text, call.Http.RequestAborted);
    }

    /// <summary>Writes a schema. Older clients fail on unknown fields, so those of version 8 go only to clients that accept them.</summary>
    public static void Write(
        this RegistryCall call,
        Utf8JsonWriter json,
        RegistryState state,
        SchemaVersion version,
        SchemaView view,
        string[]? aliases = null
    )
    {
        bool isRecent = call.Http.Request.Headers.ContainsKey("Confluent-Accept-Unknown-Properties");
        json.WriteStartObject();
        if (view == SchemaView.Version || (isRecent && view == SchemaView.ById))
        {
            json.WriteString("subject", version.Subject);
        }
        // A registration can inherit stored content, which the right to write must not reveal.
        bool hasContent =
            view != SchemaView.Registered
            || ((isRecent || version is not { Metadata: null, RuleSet: null }) && call.Http.MayRead(version.Subject));
        if (view == SchemaView.ById ? isRecent : hasContent)
        {
            json.WriteNumber("version", version.Version);
        }
        if (view != SchemaView.ById)
        {
            json.WriteNumber("id", version.Id);
        }
        // Python's client needs the GUID, but sends the other header only with a body.
        if (isRecent || call.Http.Request.Headers.ContainsKey("Confluent-Client-Version"))
        {
            json.WriteString("guid", view == SchemaView.Registered ? version.ComputeGuid() : version.Guid);
        }
        if (hasContent)
        {
            call.WriteContent(json, state, version, isRecent);
        }
        if (isRecent && view != SchemaView.Registered)
        {
            json.WriteNumber("ts", version.TimestampMs);
            json.WriteBoolean("deleted", version.Deleted);
        }
        if (view == SchemaView.ById && call.Flag("fetchMaxId"))
        {
            json.WriteNumber("maxId", state.MaxIds[version.Context]);
        }
        WriteIfPresent(json, "aliases", aliases, RegistryJson.Default.StringArray);
        json.WriteEndObject();
    }

    private static void WriteContent(this RegistryCall call, Utf8JsonWriter json, RegistryState state, SchemaVersion version, bool isRecent)
    {
        if (isRecent || version.Type != SchemaType.Avro)
        {
            json.WriteString("schemaType", version.Type.Name());
        }
        SchemaReference[]? references =
            call.Text("referenceFormat") == "qualified"
                ? version
                    .References?.Select(reference => reference with { Subject = SubjectNames.Qualify(reference.Subject, version.Context) })
                    .ToArray()
                : version.References;
        WriteIfPresent(json, "references", references, RegistryJson.Default.SchemaReferenceArray);
        WriteIfPresent(json, "metadata", version.Metadata, RegistryJson.Default.SchemaMetadata);
        WriteIfPresent(json, "ruleSet", version.RuleSet, RegistryJson.Default.RuleSet);
        json.WriteString("schema", call.TextOf(state, version));
        if (call.Text("findTags") is not null)
        {
            string?[] wanted = call.Http.Request.Query["findTags"].ToArray();
            SchemaTags[] tags =
            [
                .. call
                    .Parser.Parse(state, version)
                    .FindTags()
                    .Select(found =>
                        wanted.Contains("*") ? found : found with { Tags = [.. found.Tags.Where(tag => wanted.Contains(tag))] }
                    )
                    .Where(found => found.Tags.Count > 0),
            ];
            WriteIfPresent(json, "schemaTags", tags, RegistryJson.Default.SchemaTagsArray);
        }
    }

    private static string TextOf(this RegistryCall call, RegistryState state, SchemaVersion version) =>
        (call.Text("format") is { } format ? call.Parser.Parse(state, version).Format(format) : null) ?? version.Schema;

    private static void WriteIfPresent<T>(Utf8JsonWriter json, string name, T? value, JsonTypeInfo<T> type)
    {
        if (value is not (null or Array { Length: 0 }))
        {
            json.WritePropertyName(name);
            JsonSerializer.Serialize(json, value, type);
        }
    }

    private static Task ReplyAsync<T>(this RegistryCall call, IEnumerable<T> items, Action<Utf8JsonWriter, T> write) =>
        WriteAsync(call.Http, json =>
        {
            json.WriteStartArray();
            foreach (T item in call.Page(items))
            {
                write(json, item);
            }
            json.WriteEndArray();
        });
}

/// <summary>Which fields of a schema a response has.</summary>
internal enum SchemaView
{
    Version,
    ById,
    Registered,
}
