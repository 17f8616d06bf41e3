using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamCoord.Clocks;

/// <summary>Reads the times that people give, and tells those that could mean another time. Pure.</summary>
internal static partial class GivenTimes
{
    // 04.02.2025 is in February or in April, depending on the country. A year in front, or a month's name, leaves no doubt.
    [GeneratedRegex(
        @"^\s*[0-9]{4}[-/.]|(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec).{0,40}[ -][0-9]{4}\b",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex Unambiguous { get; }

    /// <summary>Returns a date or time that has one meaning, or null. Without a zone, it is UTC.</summary>
    public static DateTimeOffset? Parse(string? text) =>
        text is not null
        && Unambiguous.IsMatch(text)
        && DateTimeOffset.TryParse(
            text.Replace("UTC", "Z", StringComparison.Ordinal),
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out DateTimeOffset time
        )
            ? time
            : null;

    /// <summary>True if a number is more likely another unit than milliseconds since 1970, or a date such as 202601311200.</summary>
    public static bool IsAmbiguous(long number) =>
        IsInSeconds(number)
        || IsInSeconds(number / 1_000_000)
        || IsInSeconds(number / 1_000_000_000)
        || DateTime.TryParseExact(
            number.ToString(CultureInfo.InvariantCulture),
            ["20yyMMdd", "20yyMMddHHmm", "20yyMMddHHmmss"],
            CultureInfo.InvariantCulture,
            DateTimeStyles.None,
            out _
        );

    /// <summary>True for the years 2001 to 2100 in seconds since 1970. As milliseconds, they would be early in 1970.</summary>
    public static bool IsInSeconds(long timestamp) => timestamp is >= 1_000_000_000 and <= 4_102_444_800;
}
