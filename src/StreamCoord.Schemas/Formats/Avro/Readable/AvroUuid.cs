using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>A UUID in its usual text form.</summary>
internal sealed class AvroUuid : AvroScalar
{
    public const int Size = 16;

    public override string Example => $"\"{Guid.Empty}\"";

    public override void Write(Utf8JsonWriter json, ReadOnlySpan<byte> bytes) => json.WriteStringValue(new Guid(bytes, bigEndian: true));

    protected override byte[]? ParseBytes(JsonElement value) =>
        value.ValueKind == JsonValueKind.String && value.TryGetGuid(out Guid id) ? id.ToByteArray(bigEndian: true) : null;
}
