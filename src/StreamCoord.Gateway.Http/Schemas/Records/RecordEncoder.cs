using System.Buffers.Binary;
using System.Text.Json;
using StreamCoord.Records;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Payloads;
using StreamCoord.Schemas.Registry;

namespace StreamCoord.Gateway.Http.Schemas;

/// <summary>Converts JSON to a key or value with a schema id in front.</summary>
internal sealed record RecordEncoder(SchemaVersion Version, ParsedSchema Schema)
{
    public byte[] Encode(
        JsonElement data,
        Func<string, GatewayError> errorOf,
        JsonStyle style = JsonStyle.Standard,
        string? messageName = null
    )
    {
        using var bytes = new PooledBuffer();
        bytes.Write(stackalloc byte[SchemaId.NumberBytes] { 0, 0, 0, 0, 0 });
        BinaryPrimitives.WriteInt32BigEndian(bytes.WrittenSpan[1..], Version.Id);
        try
        {
            Schema.Encode(data, bytes, messageName, style);
            return bytes.WrittenSpan.ToArray();
        }
        catch (SchemaException refusal)
        {
            throw new RequestException(
                errorOf($"The data does not match version {Version.Version} of '{Version.Subject}': {refusal.Message}")
            );
        }
    }
}

/// <summary>The encoders of a record. Null for a part without a schema.</summary>
internal readonly record struct RecordEncoders(RecordEncoder? Key, RecordEncoder? Value);
