using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamCoord.Schemas.Formats.Avro;

/// <summary>Months, days and milliseconds as a duration of ISO 8601.</summary>
internal sealed partial class AvroDuration : AvroScalar
{
    public const int Size = 12;

    public override string Example => "\"P1M2DT3.5S\"";

    [GeneratedRegex(@"^P(?:(\d{1,10})M)?(?:(\d{1,10})D)?(?:T(\d{1,10}(?:\.\d{1,3})?)S)?$", RegexOptions.ECMAScript)]
    private static partial Regex Syntax { get; }

    public override void Write(Utf8JsonWriter json, ReadOnlySpan<byte> bytes)
    {
        (uint months, uint days, uint ms) = (
            ReadUInt32LittleEndian(bytes),
            ReadUInt32LittleEndian(bytes[4..]),
            ReadUInt32LittleEndian(bytes[8..])
        );
        json.WriteStringValue(FormattableString.Invariant($"P{months}M{days}DT{ms / 1_000m}S"));
    }

    protected override byte[]? ParseBytes(JsonElement value)
    {
        Match match = Syntax.Match(value.ToString());
        byte[] bytes = new byte[Size];
        for (int i = 0; i < 3; i++)
        {
            decimal number = decimal.Parse("0" + match.Groups[i + 1].Value, CultureInfo.InvariantCulture) * (i == 2 ? 1_000 : 1);
            if (!match.Success || number > uint.MaxValue)
            {
                return null;
            }

            WriteUInt32LittleEndian(bytes.AsSpan(i * sizeof(uint)), (uint)number);
        }

        return bytes;
    }
}
