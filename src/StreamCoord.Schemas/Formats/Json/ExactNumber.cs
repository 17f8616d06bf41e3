using System.Globalization;
using System.Numerics;
using System.Text.Json;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>A JSON number without rounding: sign × digits × 10^exponent. The digits neither start nor end with zero.</summary>
internal readonly record struct ExactNumber(int Sign, string Digits, long Exponent)
{
    private const int LengthMax = 1000;

    public bool IsInteger => Exponent >= 0;

    public static ExactNumber Of(int count) => Parse(count.ToString(CultureInfo.InvariantCulture));

    public static ExactNumber Of(JsonElement number) => Parse(number.GetRawText());

    public int Compare(ExactNumber other)
    {
        if (Sign != other.Sign)
        {
            return Sign.CompareTo(other.Sign);
        }

        int magnitude = (Digits.Length + Exponent).CompareTo(other.Digits.Length + other.Exponent);
        return Sign * (magnitude != 0 ? magnitude : string.CompareOrdinal(Digits, other.Digits));
    }

    public bool IsMultipleOf(ExactNumber divisor, WorkBudget budget)
    {
        if (Sign == 0 || Exponent < divisor.Exponent)
        {
            return Sign == 0;
        }

        budget.Spend(Digits.Length + (8 * divisor.Digits.Length));
        var modulus = BigInteger.Parse(divisor.Digits, CultureInfo.InvariantCulture);
        var scale = BigInteger.ModPow(10, Exponent - divisor.Exponent, modulus);
        return (BigInteger.Parse(Digits, CultureInfo.InvariantCulture) * scale % modulus).IsZero;
    }

    public override string ToString() =>
        (Sign < 0 ? "-" : "")
        + Exponent switch
        {
            _ when Sign == 0 => "0",
            >= 0 and < 20 => Digits + new string('0', (int)Exponent),
            < 0 when -Exponent < Digits.Length => Digits.Insert(Digits.Length + (int)Exponent, "."),
            < 0 and > -20 => "0." + Digits.PadLeft((int)-Exponent, '0'),
            _ => Digits + "e" + Exponent.ToString(CultureInfo.InvariantCulture),
        };

    /// <exception cref="SchemaException">It is too long.</exception>
    public static ExactNumber Parse(string text)
    {
        int mark = text.AsSpan().IndexOfAny('e', 'E');
        int exponent = 0;
        if (text.Length > LengthMax || (mark >= 0 && !int.TryParse(text.AsSpan(mark + 1), CultureInfo.InvariantCulture, out exponent)))
        {
            throw new SchemaException($"The number {JsonText.Shorten(text)} must have at most {LengthMax} digits and a 32-bit exponent.");
        }

        string mantissa = mark < 0 ? text : text[..mark];
        int point = mantissa.AsSpan().IndexOf('.');
        int decimals = point < 0 ? 0 : mantissa.Length - point - 1;
        string padded = mantissa.Replace(".", "", StringComparison.Ordinal).TrimStart('-').TrimStart('0');
        string digits = padded.TrimEnd('0');
        return digits.Length == 0
            ? new(0, "", 0)
            : new(text[0] == '-' ? -1 : 1, digits, (long)exponent - decimals + padded.Length - digits.Length);
    }
}
