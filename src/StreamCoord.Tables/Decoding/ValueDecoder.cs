using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Formats.Avro;
using StreamCoord.Schemas.Formats.Json;
using StreamCoord.Schemas.Formats.Protobuf;
using StreamCoord.Tables.Columns;

namespace StreamCoord.Tables.Decoding;

/// <summary>Writes the values of one schema, or of one Protobuf message, into columns. Not thread-safe.</summary>
internal sealed class ValueDecoder
{
    /// <summary>The deepest nesting of a value that is stored as JSON.</summary>
    public const int DepthMax = 100;

    private readonly Action<ReadOnlySpan<byte>> _read;

    private ValueDecoder(Source root, Action<ReadOnlySpan<byte>> read) =>
        (Fields, _read) = (root.Type.Kind == ColumnKind.Struct ? root.Children : [root], read);

    /// <summary>The top-level columns: a record's fields, or one named <c>value</c>. Bind and attach them before the first read.</summary>
    public IReadOnlyList<Source> Fields { get; }

    /// <summary>Creates the decoder for the payloads that select the same message as this one.</summary>
    public static ValueDecoder For(ParsedSchema schema, ReadOnlySpan<byte> payload)
    {
        switch (schema)
        {
            case AvroSchema avro:
                var record = new AvroSource(avro.Root, new());
                return new(record, record.ReadPayload);
            case JsonSchemaDocument json:
                var document = new JsonSource([json.Root], new());
                return new(document, document.ReadPayload);
            case ProtobufSchema protobuf:
                (ProtoMessage message, int indexBytes) = MessageIndexes.Read(protobuf.File, payload);
                var root = new ProtobufSource(message, protobuf.Symbols);
                return new(root, bytes => root.ReadPayload(bytes[indexBytes..]));
            default:
                throw new SchemaException("The schema is of a kind that tables do not support.");
        }
    }

    /// <summary>Writes what follows a value's schema id into the current row.</summary>
    /// <exception cref="SchemaException">It does not match the schema. The row is then incomplete.</exception>
    public void Read(ReadOnlySpan<byte> payload)
    {
        try
        {
            _read(payload);
        }
        // How System.Text.Json and Google.Protobuf report invalid text, times and depth.
        catch (Exception failure)
            when (failure
                    is System.Text.Json.JsonException
                        or InvalidOperationException
                        or ArgumentException
                        or FormatException
                        or Google.Protobuf.InvalidProtocolBufferException
            )
        {
            throw new SchemaException($"The value does not match its schema: {failure.Message}", failure);
        }
    }
}
