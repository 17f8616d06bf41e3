using StreamCoord.Api.Models;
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

    public static SchemaChoice? OfV2(bool isKey, SchemaType type, int? id, string? text) =>
        id is not null ? new(isKey, type, Id: id)
        : text is not null ? new(isKey, type, text)
        : null;

    /// <summary>Returns null if the key or value is absent, or its type needs no schema.</summary>
    public static SchemaChoice? OfV3(V3Data? part, bool isKey)
    {
        if (part is null)
        {
            return null;
        }
        string? name = part.Type;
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
        var choice = new SchemaChoice(isKey, type, part.Schema, part.SchemaId, part.SchemaVersion, part.Subject, StrategyOf(part));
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

    private static SubjectStrategy? StrategyOf(V3Data part) =>
        part.SubjectNameStrategy switch
        {
            null => null,
            "TOPIC_NAME" => SubjectStrategy.TopicName,
            "RECORD_NAME" => SubjectStrategy.RecordName,
            "TOPIC_RECORD_NAME" => SubjectStrategy.TopicRecordName,
            _ => throw Refusal("'subject_name_strategy' must be TOPIC_NAME, RECORD_NAME or TOPIC_RECORD_NAME."),
        };

    private static RequestException Refusal(string detail) => new(GatewayErrors.InvalidRequest($"Bad Request: {detail}"));
}
