using System.Globalization;
using System.Numerics;
using System.Text;
using System.Text.Json;
using StreamCoord.Schemas.Formats;
using StreamCoord.Schemas.Formats.Json;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Decoding;

/// <summary>Writes JSON's primitive values into columns. Each method returns why the value must be kept too, or null.</summary>
internal static class JsonScalars
{
    // A double tells all numbers with this many digits apart.
    private const int ExactDigits = 15;

    /// <summary>Leaves the reader at the value's last token, unless it does not fit.</summary>
    public static RestReason? Add(Source source, ref Utf8JsonReader json)
    {
        ColumnWriter target = source.Target!;
        switch (json.TokenType, source.Type.Kind)
        {
            case (JsonTokenType.True or JsonTokenType.False, ColumnKind.Boolean):
                target.Add(json.GetBoolean() ? 1 : 0);
                return null;
            // JSON Schema counts 1.0 and 1e3 as integers.
            case (JsonTokenType.Number, ColumnKind.Long)
                when json.TryGetInt64(out long integer) || TryParseInteger(json.ValueSpan, out integer):
                target.Add(integer);
                return null;
            case (JsonTokenType.Number, ColumnKind.Double) when json.TryGetDouble(out double real) && double.IsFinite(real):
                target.AddReal(real);
                return IsExact(real, json.ValueSpan) ? null : RestReason.Rounded;
            case (JsonTokenType.String, ColumnKind.TimestampTz)
                when IsCanonical(json.ValueSpan) && json.TryGetDateTimeOffset(out DateTimeOffset time):
                target.Add(TimeValues.MicrosOf(time));
                return null;
            case (JsonTokenType.String, _) when TryReadText(json, out ReadOnlySpan<byte> text):
                return AddText(source, json, text);
            case (JsonTokenType.Number, ColumnKind.Decimal)
                when Parse(json.ValueSpan) is { Exponent: > int.MinValue and <= int.MaxValue } number:
                source.AddDecimal(
                    (number.Sign * BigInteger.Parse($"0{number.Digits}", CultureInfo.InvariantCulture)).ToByteArray(isBigEndian: true),
                    (int)-number.Exponent
                );
                return null;
            case (JsonTokenType.StartObject, ColumnKind.Decimal):
                return AddVariableDecimal(source, JsonElement.ParseValue(ref json));
            default:
                return RestReason.Misfit;
        }
    }

    /// <summary>Returns false for half of a surrogate pair, which UTF-8 cannot hold.</summary>
    public static bool TryReadText(scoped in Utf8JsonReader json, out ReadOnlySpan<byte> text)
    {
        text = json.ValueSpan;
        return !json.ValueIsEscaped || TryUnescape(json, ref text);
    }

    private static bool TryUnescape(scoped in Utf8JsonReader json, ref ReadOnlySpan<byte> text)
    {
        try
        {
            byte[] plain = new byte[text.Length];
            text = plain.AsSpan(0, json.CopyString(plain));
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    private static RestReason? AddText(Source source, in Utf8JsonReader json, ReadOnlySpan<byte> text)
    {
        switch (source.Type.Kind)
        {
            case ColumnKind.String:
                source.Target!.Add(text);
                return null;
            case ColumnKind.TimestampTz:
                return source.Target!.AddInstant(Encoding.UTF8.GetString(text));
            case ColumnKind.Date when TimeValues.ParseDate(Encoding.UTF8.GetString(text)) is { } days:
                source.Target!.Add(days);
                return null;
            case ColumnKind.Binary when json.TryGetBytesFromBase64(out byte[]? bytes):
                source.Target!.Add(bytes);
                return null;
            default:
                return RestReason.Misfit;
        }
    }

    private static RestReason? AddVariableDecimal(Source source, JsonElement parts)
    {
        if (
            parts.GetPropertyCount() == 2
            && parts.TryGetProperty("scale", out JsonElement scale)
            && parts.TryGetProperty("value", out JsonElement value)
            && (scale.ValueKind, value.ValueKind) is (JsonValueKind.Number, JsonValueKind.String)
            && scale.TryGetInt32(out int digits)
            && value.TryGetBytesFromBase64(out byte[]? unscaled)
        )
        {
            source.AddDecimal(unscaled, digits);
            return null;
        }
        return RestReason.Misfit;
    }

    // The one spelling that a row stands for: UTC, and the fewest of 0, 3 or 6 digits.
    private static bool IsCanonical(ReadOnlySpan<byte> text) =>
        text is { Length: 20 or 24 or 27 } and [.., (byte)'Z'] && !text.EndsWith("000Z"u8) && !text.Contains((byte)'\\');

    private static bool TryParseInteger(ReadOnlySpan<byte> text, out long integer) =>
        long.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out integer) && Parse(text) is { IsInteger: true };

    // Whether printing the double gives the same number.
    private static bool IsExact(double real, ReadOnlySpan<byte> text)
    {
        if (text.Length <= ExactDigits && double.IsNormal(real))
        {
            return true;
        }
        Span<byte> printed = stackalloc byte[32];
        _ = real.TryFormat(printed, out int length, provider: CultureInfo.InvariantCulture);
        return text.SequenceEqual(printed[..length]) || Parse(text) == Parse(printed[..length]);
    }

    private static ExactNumber? Parse(ReadOnlySpan<byte> text)
    {
        try
        {
            return ExactNumber.Parse(Encoding.UTF8.GetString(text));
        }
        catch (SchemaException)
        {
            return null;
        }
    }
}
