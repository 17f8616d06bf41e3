using System.Globalization;
using System.Numerics;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Decoding;

/// <summary>Writes decimals that may have more digits than their column.</summary>
internal static class DecimalValues
{
    // Printing and scaling take quadratic time.
    private const int SizeMax = 1_000;

    /// <summary>The column for values that each have their own scale.</summary>
    public static ColumnType OfAnyScale => new(ColumnKind.Decimal, ColumnType.PrecisionMax, 18);

    /// <summary>Takes a big-endian integer.</summary>
    public static void AddDecimal(this Source source, ReadOnlySpan<byte> unscaled, int scale)
    {
        if (unscaled.Length > SizeMax || scale is > SizeMax or < -SizeMax)
        {
            source.Keep(
                RestReason.Misfit,
                string.Create(CultureInfo.InvariantCulture, $$"""{"scale":{{scale}},"value":"{{Convert.ToBase64String(unscaled)}}"}""")
            );
            return;
        }
        (var exact, int shift) = (new BigInteger(unscaled, isBigEndian: true), source.Type.Scale - scale);
        (BigInteger stored, BigInteger cut) =
            shift >= 0 ? (exact * BigInteger.Pow(10, shift), 0) : BigInteger.DivRem(exact, BigInteger.Pow(10, -shift));
        bool fits = BigInteger.Abs(stored) < BigInteger.Pow(10, source.Type.Precision);
        if (fits)
        {
            source.Target!.AddDecimal((Int128)stored);
        }
        if (!fits || !cut.IsZero)
        {
            source.Keep(fits ? RestReason.Rounded : RestReason.Misfit, RowPrinter.DecimalText(exact, scale));
        }
    }
}
