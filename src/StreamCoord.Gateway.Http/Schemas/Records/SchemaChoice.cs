using System.Text.Json;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>The schema that a producer asks for: by text, id or version, or else the subject's latest.</summary>
internal sealed record SchemaChoice(
    bool IsKey,
    SchemaType? Type = null,
    string? Text = null,
    int? Id = null,
    int? Version = null,
    string? Subject = null,
    SubjectStrategy? Strategy = null
)
{
    /// <summary>The REST Proxy's name of a type.</summary>
    public static string NameOf(SchemaType type) => type == SchemaType.Json ? "JSONSCHEMA" : type.ToString().ToUpperInvariant();

    public static SchemaChoice? OfV2(JsonElement body, string part, SchemaType type) =>
        NumberOf(body, $"{part}_schema_id") is { } id ? new(part == "key", type, Id: id)
        : TextOf(body, $"{part}_schema") is { } text ? new(part == "key", type, text)
        : null;

    /// <summary>Returns null if the key or value is absent, or its type needs no schema.</summary>
    public static SchemaChoice? OfV3(JsonElement record, string part)
    {
        if (Find(record, part) is not { ValueKind: JsonValueKind.Object } holder)
        {
            return null;
        }
        string? name = TextOf(holder, "type");
        SchemaType? type = name switch
        {
            "AVRO" => SchemaType.Avro,
            "JSONSCHEMA" => SchemaType.Json,
            "PROTOBUF" => SchemaType.Protobuf,
            _ => null,
        };
        if (name is not null && type is null)
        {
            return null;
        }
        var choice = new SchemaChoice(
            part == "key",
            type,
            TextOf(holder, "schema"),
            NumberOf(holder, "schema_id"),
            NumberOf(holder, "schema_version"),
            TextOf(holder, "subject"),
            StrategyOf(holder)
        );
        return choice switch
        {
            { Text: not null, Type: null } => throw Refusal("'schema' needs a 'type'."),
            { Text: not null, Id: not null } or { Text: not null, Version: not null } or { Id: not null, Version: not null } =>
                throw Refusal("Set only one of 'schema', 'schema_id' and 'schema_version'."),
            { Subject: not null, Strategy: not null } => throw Refusal("Set only one of 'subject' and 'subject_name_strategy'."),
            { Strategy: not (null or SubjectStrategy.TopicName), Text: null, Id: null } => throw Refusal(
                "This 'subject_name_strategy' needs 'schema' or 'schema_id'."
            ),
            _ => choice,
        };
    }

    public static SchemaChoice? OfQuery(HttpContext context, string part) =>
        RequestParameters.Query(context, $"{part}_schema") switch
        {
            null => null,
            "latest" => new(part == "key"),
            _ => new(part == "key", Id: RequestParameters.Number(context, $"{part}_schema", 0, 0, int.MaxValue)),
        };

    private static SubjectStrategy? StrategyOf(JsonElement holder) =>
        TextOf(holder, "subject_name_strategy") switch
        {
            null => null,
            "TOPIC_NAME" => SubjectStrategy.TopicName,
            "RECORD_NAME" => SubjectStrategy.RecordName,
            "TOPIC_RECORD_NAME" => SubjectStrategy.TopicRecordName,
            _ => throw Refusal("'subject_name_strategy' must be TOPIC_NAME, RECORD_NAME or TOPIC_RECORD_NAME."),
        };

    private static JsonElement? Find(JsonElement holder, string name) =>
        holder.ValueKind == JsonValueKind.Object
        && holder.TryGetProperty(name, out JsonElement value)
        && value.ValueKind != JsonValueKind.Null
            ? value
            : null;

    private static string? TextOf(JsonElement holder, string name)
    {
        try
        {
            return Find(holder, name)?.GetString();
        }
        catch (InvalidOperationException)
        {
            throw new RequestException(GatewayErrors.Unprocessable($"'{name}' is not a valid string."));
        }
    }

    private static int? NumberOf(JsonElement holder, string name) =>
        Find(holder, name) is not { } value ? null
        : int.TryParse(System.Runtime.InteropServices.JsonMarshal.GetRawUtf8Value(value).Trim((byte)'"'), out int number) ? number
        : throw Refusal($"'{name}' is not a whole number.");

    private static RequestException Refusal(string detail) => new(GatewayErrors.InvalidRequest($"Bad Request: {detail}"));
}
