using StreamCoord.Schemas.Formats;

namespace StreamCoord.Gateway.Http;

/// <summary>How keys and values are encoded in v2 JSON.</summary>
internal enum EmbeddedFormat
{
    /// <summary>As base64.</summary>
    Binary,

    /// <summary>As embedded JSON.</summary>
    Json,

    Avro,
    JsonSchema,
    Protobuf,
}

internal static class EmbeddedFormats
{
    public static SchemaType? ToSchemaType(this EmbeddedFormat format) =>
        format switch
        {
            EmbeddedFormat.Avro => SchemaType.Avro,
            EmbeddedFormat.JsonSchema => SchemaType.Json,
            EmbeddedFormat.Protobuf => SchemaType.Protobuf,
            _ => null,
        };
}
