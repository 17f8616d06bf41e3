using System.Globalization;

namespace StreamCoord.Schemas.Formats.Protobuf;

/// <summary>Converts between numbers, their text in a .proto file, and their bits on the wire. Null means invalid.</summary>
internal static class Scalars
{
    private static readonly Dictionary<string, FieldKind> Kinds = Enum.GetValues<FieldKind>()
        .Where(kind => kind is not (FieldKind.Named or FieldKind.Group or FieldKind.Message or FieldKind.Enum))
        .ToDictionary(kind => kind.ToString().ToLowerInvariant());

    public static FieldKind KindOf(string typeName) => Kinds.GetValueOrDefault(typeName);

    public static int Digit(char c) =>
        char.IsAsciiDigit(c) ? c - '0'
        : char.IsAsciiHexDigit(c) ? (c | 0x20) - 'a' + 10
        : int.MaxValue;

    public static Int128? ParseInteger(string text)
    {
        bool isNegative = text.StartsWith('-');
        var digits = text.AsSpan(isNegative ? 1 : 0);
        int radix =
            digits is ['0', 'x' or 'X', _, ..] ? 16
            : digits is ['0', ..] ? 8
            : 10;
        Int128 value = 0;
        foreach (char c in radix == 16 ? digits[2..] : digits)
        {
            value = (value * radix) + Digit(c);
            if (Digit(c) >= radix || value > ulong.MaxValue)
            {
                return null;
            }
        }

        return digits.IsEmpty ? null : value * (isNegative ? -1 : 1);
    }

    public static Int128 ToInteger(FieldKind kind, ulong bits) =>
        kind switch
        {
            FieldKind.Int32 or FieldKind.SFixed32 or FieldKind.Enum => (Int128)(int)bits,
            FieldKind.UInt32 or FieldKind.Fixed32 => (Int128)(uint)bits,
            FieldKind.Int64 or FieldKind.SFixed64 => (Int128)(long)bits,
            FieldKind.SInt32 => (Int128)((int)((uint)bits >> 1) ^ -(int)(bits & 1)),
            FieldKind.SInt64 => (Int128)((long)(bits >> 1) ^ -(long)(bits & 1)),
            _ => (Int128)bits,
        };

    public static ulong? FromInteger(FieldKind kind, Int128 value)
    {
        long low = (long)value;
        ulong bits = (ulong)(kind is FieldKind.SInt32 or FieldKind.SInt64 ? (low << 1) ^ (low >> 63) : low);
        return ToInteger(kind, bits) == value ? bits : null;
    }

    public static double ToReal(FieldKind kind, ulong bits) =>
        kind == FieldKind.Float ? BitConverter.UInt32BitsToSingle((uint)bits) : BitConverter.UInt64BitsToDouble(bits);

    public static ulong FromReal(FieldKind kind, double value) =>
        kind == FieldKind.Float ? BitConverter.SingleToUInt32Bits((float)value) : BitConverter.DoubleToUInt64Bits(value);

    public static ulong? Parse(ProtoField field, string text) =>
        field.Kind switch
        {
            FieldKind.Bool when text is "true" or "True" or "t" or "1" => 1UL,
            FieldKind.Bool => text is "false" or "False" or "f" or "0" ? 0UL : null,
            FieldKind.Float or FieldKind.Double => ParseReal(text) is { } real ? FromReal(field.Kind, real) : null,
            FieldKind.Enum when field.Enum!.Numbers.TryGetValue(text, out int number) => (ulong)number,
            _ => field.IsNumeric && ParseInteger(text) is { } integer ? FromInteger(field.Kind, integer) : null,
        };

    public static string Print(ProtoField field, ulong bits) =>
        field.Kind switch
        {
            FieldKind.Bool => bits == 0 ? "false" : "true",
            FieldKind.Float or FieldKind.Double => ToReal(field.Kind, bits) switch
            {
                double.NaN => "nan",
                double.PositiveInfinity => "inf",
                double.NegativeInfinity => "-inf",
                var real when field.Kind == FieldKind.Float => ((float)real).ToString(CultureInfo.InvariantCulture),
                var real => real.ToString(CultureInfo.InvariantCulture),
            },
            FieldKind.Enum when field.Enum!.Names.TryGetValue((int)bits, out string? name) => name,
            _ => ToInteger(field.Kind, bits).ToString(CultureInfo.InvariantCulture),
        };

    private static double? ParseReal(string text) =>
        text switch
        {
            "inf" => double.PositiveInfinity,
            "-inf" => double.NegativeInfinity,
            _ when text != "-0" && ParseInteger(text) is { } integer => (double)integer,
            _ => double.TryParse(text.TrimEnd('f', 'F'), NumberStyles.Float, CultureInfo.InvariantCulture, out double real) ? real : null,
        };
}
