using System.Globalization;
using System.Numerics;
using System.Text.Json;
using StreamCoord.Schemas.Formats.Json;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>A decimal as a JSON number with all digits of its scale. A fixed type has a size.</summary>
internal sealed class AvroDecimal(int precision, int scale, int? size) : AvroScalar
{
    // Printing takes quadratic time.
    private const int BytesMax = 256;
    private const int ScaleMax = 500;

    // What System.Decimal can print.
    private const int ShortScaleMax = 28;

    public int Precision => precision;

    public int Scale => scale;

    public override string Example => scale == 0 ? "0" : "0." + new string('0', scale);

    public static AvroScalar Create(AvroType type, string? precision, string scale) =>
        int.TryParse(precision, CultureInfo.InvariantCulture, out int digits)
        && int.TryParse(scale, CultureInfo.InvariantCulture, out int places)
        && (digits, places, type.Size) is (> 0, >= 0 and <= ScaleMax, <= BytesMax)
            ? new AvroDecimal(Math.Min(digits, 3 * BytesMax), places, type.Kind == AvroKind.Fixed ? type.Size : null)
            : Plain;

    public override void Write(Utf8JsonWriter json, ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length is 0 or > BytesMax)
        {
            base.Write(json, bytes);
            return;
        }

        var unscaled = new BigInteger(bytes, isBigEndian: true);
        if (bytes.Length <= sizeof(long) && scale <= ShortScaleMax && (ulong)BigInteger.Abs(unscaled) is var bits)
        {
            json.WriteNumberValue(new decimal((int)bits, (int)(bits >> 32), 0, unscaled.Sign < 0, (byte)scale));
            return;
        }

        string digits = BigInteger.Abs(unscaled).ToString(CultureInfo.InvariantCulture).PadLeft(scale + 1, '0');
        json.WriteRawValue((unscaled.Sign < 0 ? "-" : "") + (scale == 0 ? digits : digits.Insert(digits.Length - scale, ".")));
    }

    // Refuses what the type cannot store, instead of rounding it.
    protected override byte[]? ParseBytes(JsonElement value)
    {
        if (value.ValueKind != JsonValueKind.Number)
        {
            return base.ParseBytes(value);
        }

        var number = ExactNumber.Of(value);
        long zeros = number.Sign == 0 ? 0 : number.Exponent + scale;
        if (zeros < 0 || number.Digits.Length + zeros > precision)
        {
            return null;
        }

        var unscaled = number.Sign * BigInteger.Parse("0" + number.Digits, CultureInfo.InvariantCulture) * BigInteger.Pow(10, (int)zeros);
        byte[] bytes = unscaled.ToByteArray(isBigEndian: true);
        int padding = size - bytes.Length ?? 0;
        return padding < 0 ? null : [.. Enumerable.Repeat(number.Sign < 0 ? byte.MaxValue : byte.MinValue, padding), .. bytes];
    }
}
