using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using StreamCoord.Shares;

namespace StreamCoord.Groups.Shares;

/// <summary>Reads <see cref="QueueHeaders.NotBefore"/> in the forms that programs write, if they have one meaning. Pure.</summary>
public static partial class NotBeforeTime
{
    private const int BytesMax = 128;

    // The years 2001 to 2286. No two units overlap in them.
    private const long SecondsMin = 1_000_000_000;
    private const long SecondsMax = 10 * SecondsMin;

    // Java adds the zone's name to the offset.
    [GeneratedRegex(@"(?<=Z|[+-]\d\d:\d\d)\[[^\]]+\]$")]
    private static partial Regex ZoneName { get; }

    [GeneratedRegex(@"\d{4}")]
    private static partial Regex Year { get; }

    // Two different numbers that can each be the month.
    [GeneratedRegex(@"^0?([1-9]|1[0-2])[-/.](?!0?\1[-/.])0?([1-9]|1[0-2])[-/.]")]
    private static partial Regex DayOrMonthFirst { get; }

    /// <summary>Returns milliseconds since 1970, rounded up; 0 for an empty value; and null for one that is not a time.</summary>
    public static long? Parse(ReadOnlySpan<byte> value) =>
        value.Length > BytesMax ? null
        : long.TryParse(value, CultureInfo.InvariantCulture, out long whole) ? OfNumber(whole)
        : value.Length == sizeof(long) && value.ContainsAnyExceptInRange((byte)' ', (byte)'~') ? OfBinary(value)
        : OfText(Encoding.UTF8.GetString(value).Trim().Trim('"', '\''));

    private static long? OfText(string text) =>
        text is "" ? 0
        : decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number) ? OfNumber(number)
        : Year.IsMatch(text)
        && !DayOrMonthFirst.IsMatch(text)
        && DateTimeOffset.TryParse(ZoneName.Replace(text, ""), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time.ToUnixTimeMilliseconds() + (time.Ticks % TimeSpan.TicksPerMillisecond > 0 ? 1 : 0)
        : null;

    // A small number is more likely meant as a delay than as a time in 1970.
    private static long? OfNumber(decimal number) =>
        number switch
        {
            <= 0 => 0,
            >= SecondsMin and < SecondsMax => (long)Math.Ceiling(number * 1_000),
            >= 100 * SecondsMin and < 1_000_000 * SecondsMin => (long)Math.Ceiling(number),
            >= 1_000_000 * SecondsMin and < 1_000_000 * SecondsMax => (long)Math.Ceiling(number / 1_000),
            >= 1_000_000_000 * SecondsMin and <= long.MaxValue => (long)Math.Ceiling(number / 1_000_000),
            _ => null,
        };

    // Java writes big-endian, and .NET little-endian. Any bytes could pass for nanoseconds, so only seconds and milliseconds count.
    private static long? OfBinary(ReadOnlySpan<byte> bytes) =>
        new[] { BinaryPrimitives.ReadInt64BigEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes) }
            .Where(number => number is >= 0 and < 1_000 * SecondsMax)
            .Select(number => OfNumber(number))
            .OfType<long>()
            .Distinct()
            .ToArray()
            is [var only]
            ? only
            : null;
}
