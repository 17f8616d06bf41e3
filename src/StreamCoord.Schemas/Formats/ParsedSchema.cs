using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace StreamCoord.Schemas.Formats;

/// <summary>A valid schema with its references resolved. Immutable and thread-safe.</summary>
public abstract class ParsedSchema
{
    /// <summary>The text that the registry stores. Parsing it gives the same text again.</summary>
    public abstract string Canonical { get; }

    /// <summary>The text that the registry stores for <c>normalize=true</c>.</summary>
    public abstract string Normalized { get; }

    /// <summary>The full name of the record or first message, or a JSON Schema's title; null if there is none.</summary>
    public abstract string? Name { get; }

    /// <summary>The names of the top-level fields.</summary>
    public abstract IReadOnlyList<string> FieldNames { get; }

    /// <summary>Parses a schema.</summary>
    /// <exception cref="SchemaException">It is invalid or exceeds a limit.</exception>
    public static ParsedSchema Parse(SchemaType type, SchemaSource source) =>
        type switch
        {
            SchemaType.Avro => new Avro.AvroSchema(source),
            SchemaType.Json => new Json.JsonSchemaDocument(source),
            _ => new Protobuf.ProtobufSchema(source),
        };

    /// <summary>Returns the text for a <c>format</c> parameter, or null if this type has no such format.</summary>
    public abstract string? Format(string format);

    /// <summary>Lists the reasons why this schema cannot read data written with another of the same type. Empty if it can.</summary>
    /// <exception cref="SchemaException">The comparison exceeds a limit.</exception>
    public abstract IReadOnlyList<string> FindProblemsReading(ParsedSchema writer, bool isLenient = false);

    /// <summary>Lists the records and fields that have inline tags.</summary>
    public abstract IReadOnlyList<SchemaTags> FindTags();

    /// <summary>Returns the schema's text with inline tags added and removed.</summary>
    /// <exception cref="SchemaException">A path names no record or field.</exception>
    public abstract string EditTags(IReadOnlyList<SchemaTags> add, IReadOnlyList<SchemaTags> remove);

    /// <summary>Converts what follows the schema id in a record, including Protobuf's message indexes, to one JSON value.</summary>
    /// <exception cref="SchemaException">The bytes do not match the schema. The writer then holds incomplete output.</exception>
    public abstract void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json);

    /// <summary>
    /// The reverse of <see cref="Decode(ReadOnlySpan{byte}, Utf8JsonWriter)"/>. <paramref name="messageName"/> selects a Protobuf message
    /// other than the first.
    /// </summary>
    /// <exception cref="SchemaException">The value does not match the schema.</exception>
    public abstract void Encode(JsonElement value, IBufferWriter<byte> payload, string? messageName = null);

    internal virtual void Decode(ReadOnlySpan<byte> payload, Utf8JsonWriter json, JsonStyle style) => Decode(payload, json);

    /// <summary>Decodes, and returns false if the JSON lacks fields of the payload because the schema does not declare them.</summary>
    internal virtual bool DecodeWhole(ReadOnlySpan<byte> payload, Utf8JsonWriter json, JsonStyle style)
    {
        Decode(payload, json, style);
        return true;
    }

    /// <summary>Decodes for a search of these top-level members. The others may be left out.</summary>
    internal virtual void DecodeMembers(ReadOnlySpan<byte> payload, Utf8JsonWriter json, string[] members) =>
        Decode(payload, json, JsonStyle.Searched);

    internal virtual void Encode(JsonElement value, IBufferWriter<byte> payload, string? messageName, JsonStyle style) =>
        Encode(value, payload, messageName);

    /// <summary>Returns a readable value for a producer to edit.</summary>
    /// <exception cref="SchemaException">The schema has no small value.</exception>
    internal virtual JsonNode? CreateSample() => null;

    /// <summary>The top-level members of a value in JSON.</summary>
    internal virtual IEnumerable<string> ListMembers(string? messageName) => FieldNames;

    /// <summary>Spells a path and its literal as <see cref="JsonStyle.Searched"/> does. Null if the schema has no such field.</summary>
    internal virtual FieldQuery? Resolve(FieldQuery query, string? messageName) => null;

    /// <summary>Returns the name of a payload's record or message, and how many of its bytes select that.</summary>
    internal virtual (string? Name, int SizeBytes) ReadName(ReadOnlySpan<byte> payload) => (Name, 0);
}
