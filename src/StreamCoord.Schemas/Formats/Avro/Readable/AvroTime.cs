using System.Buffers;
using System.Buffers.Text;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace StreamCoord.Schemas.Formats.Avro;

internal enum TimeShape
{
    Date,
    OfDay,
    Local,
    Utc,
}

/// <summary>A date or time in ISO 8601. It always has all digits of its fraction, so that the texts sort like the values.</summary>
internal sealed partial class AvroTime(TimeShape shape, byte digits) : AvroScalar
{
    private const int DaySeconds = 86_400;
    private const int DateLength = 10;

    private static readonly long SecondsMin = DateTimeOffset.MinValue.ToUnixTimeSeconds();
    private static readonly long SecondsMax = DateTimeOffset.MaxValue.ToUnixTimeSeconds();

    public TimeShape Shape => shape;

    /// <summary>The digits of a second's fraction.</summary>
    public int Digits => digits;

    private readonly long _perSecond = (long)Math.Pow(10, digits);

    public override string Example =>
        shape switch
        {
            TimeShape.Date => "\"2026-01-31\"",
            TimeShape.OfDay => "\"14:05:00\"",
            TimeShape.Local => "\"2026-01-31T14:05:00\"",
            _ => "\"2026-01-31T14:05:00Z\"",
        };

    [GeneratedRegex(
        @"^(?<date>\d{4}-\d\d-\d\d)((?<time>[T ]\d\d:\d\d(:\d\d)?)(\.(?<fraction>\d+))?(?<zone>Z|[+-]\d\d:\d\d)?)?$",
        RegexOptions.ECMAScript
    )]
    private static partial Regex Syntax { get; }

    public override void Write(Utf8JsonWriter json, long number)
    {
        (long seconds, long fraction) = shape == TimeShape.Date ? (number * DaySeconds, 0) : Math.DivRem(number, _perSecond);
        (seconds, fraction) = fraction < 0 ? (seconds - 1, fraction + _perSecond) : (seconds, fraction);
        if (shape == TimeShape.OfDay ? seconds is < 0 or >= DaySeconds : seconds < SecondsMin || seconds > SecondsMax)
        {
            base.Write(json, number);
            return;
        }

        Span<byte> text = stackalloc byte[32];
        DateTime.UnixEpoch.AddTicks(seconds * TimeSpan.TicksPerSecond).TryFormat(text, out int end, "s", CultureInfo.InvariantCulture);
        text[end++] = (byte)'.';
        Utf8Formatter.TryFormat(fraction, text[end..], out _, new StandardFormat('D', digits));
        end += digits;
        text[end] = (byte)'Z';
        json.WriteStringValue(
            shape switch
            {
                TimeShape.Date => text[..DateLength],
                TimeShape.OfDay => text[(DateLength + 1)..end],
                TimeShape.Local => text[..end],
                _ => text[..(end + 1)],
            }
        );
    }

    // Refuses what the type cannot store, instead of rounding it.
    protected override long? ParseInteger(string text)
    {
        GroupCollection parts = Syntax.Match(shape == TimeShape.OfDay ? $"1970-01-01T{text}" : text).Groups;
        string fraction = parts["fraction"].Value.TrimEnd('0');
        string whole = $"{parts["date"]}{parts["time"]}{parts["zone"]}";
        if (
            fraction.Length > digits
            || (shape != TimeShape.Utc && parts[shape == TimeShape.Date ? "time" : "zone"].Success)
            || !DateTimeOffset.TryParse(whole, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
        )
        {
            return null;
        }

        Int128 number =
            shape == TimeShape.Date
                ? time.ToUnixTimeSeconds() / DaySeconds
                : ((Int128)time.ToUnixTimeSeconds() * _perSecond)
                    + long.Parse(fraction.PadRight(digits, '0'), CultureInfo.InvariantCulture);
        return number == (long)number ? (long)number : null;
    }
}
