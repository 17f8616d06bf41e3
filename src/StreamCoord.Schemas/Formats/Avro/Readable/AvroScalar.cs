using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>
/// The readable form of an integer or of bytes. Each logical type has a subclass. A value that is invalid for its logical type is written
/// as here, so that nothing is hidden. Immutable.
/// </summary>
internal class AvroScalar
{
    public static readonly AvroScalar Plain = new();

    /// <summary>Shown as bytes. Its values contain their scale, so they cannot be read as a decimal.</summary>
    public static readonly AvroScalar BigDecimal = new();

    /// <summary>A valid value, for samples and error messages. Null without a logical type.</summary>
    public virtual string? Example => null;

    public static AvroScalar Of(AvroType type) =>
        (type.Kind, Attribute(type, "logicalType") ?? Attribute(type, "connect.name")) switch
        {
            (AvroKind.Int, "date" or "io.debezium.time.Date") => new AvroTime(TimeShape.Date, 0),
            (AvroKind.Int, "time-millis" or "io.debezium.time.Time") => new AvroTime(TimeShape.OfDay, 3),
            (AvroKind.Long, "time-micros" or "io.debezium.time.MicroTime") => new AvroTime(TimeShape.OfDay, 6),
            (AvroKind.Long, "timestamp-millis") => new AvroTime(TimeShape.Utc, 3),
            (AvroKind.Long, "timestamp-micros") => new AvroTime(TimeShape.Utc, 6),
            (AvroKind.Long, "timestamp-nanos") => new AvroTime(TimeShape.Utc, 9),
            (AvroKind.Long, "local-timestamp-millis" or "io.debezium.time.Timestamp") => new AvroTime(TimeShape.Local, 3),
            (AvroKind.Long, "local-timestamp-micros" or "io.debezium.time.MicroTimestamp") => new AvroTime(TimeShape.Local, 6),
            (AvroKind.Long, "local-timestamp-nanos" or "io.debezium.time.NanoTimestamp") => new AvroTime(TimeShape.Local, 9),
            (AvroKind.Fixed or AvroKind.String, "uuid") when type.Size == AvroUuid.Size || type.Kind == AvroKind.String => new AvroUuid(),
            (AvroKind.Fixed, "duration") when type.Size == AvroDuration.Size => new AvroDuration(),
            (AvroKind.Bytes or AvroKind.Fixed, "decimal") => AvroDecimal.Create(
                type,
                Attribute(type, "precision"),
                Attribute(type, "scale") ?? "0"
            ),
            (AvroKind.Bytes, "big-decimal") => BigDecimal,
            _ => Plain,
        };

    /// <summary>Converts a readable integer or bytes to Avro's JSON encoding, and keeps other values. Null if invalid.</summary>
    public static JsonElement? ToStandard(AvroType type, JsonElement value) =>
        type.Kind switch
        {
            AvroKind.Int or AvroKind.Long when value.ValueKind == JsonValueKind.String => type.Scalar.ParseInteger(value.GetString()!)
                is { } number
                ? ToJson(number)
                : null,
            AvroKind.Bytes or AvroKind.Fixed => type.Scalar.ParseBytes(value) is { } bytes
                ? JsonElement.Parse($"\"{JsonEncodedText.Encode(Encoding.Latin1.GetString(bytes))}\"")
                : null,
            _ => value,
        };

    public static JsonElement ToJson(long number) => JsonElement.Parse(number.ToString(CultureInfo.InvariantCulture));

    public virtual void Write(Utf8JsonWriter json, long number) => json.WriteNumberValue(number);

    public virtual void Write(Utf8JsonWriter json, ReadOnlySpan<byte> bytes) =>
        json.WriteStringValue("0x" + Convert.ToHexStringLower(bytes));

    protected virtual long? ParseInteger(string text) => null;

    protected virtual byte[]? ParseBytes(JsonElement value) =>
        value.ValueKind == JsonValueKind.String
        && value.GetString() is ['0', 'x', .. var digits]
        && new byte[digits.Length / 2] is var bytes
        && Convert.FromHexString(digits, bytes, out _, out _) == OperationStatus.Done
            ? bytes
            : null;

    public static string? Attribute(AvroType type, string name) =>
        type.Properties is { } all && all.TryGetValue(name, out var value) ? value.ToString() : null;
}
