using System.Globalization;
using StreamCoord.Cli.Arguments;

namespace StreamCoord.Cli.Commands;

/// <summary>Reads the times of options.</summary>
internal static class Times
{
    /// <summary>Converts a time to earliest, latest or milliseconds since 1970. rpk writes @ before a time, and kcat s@.</summary>
    public static string TimeOf(this Invocation call, string text) =>
        (text is ['s', '@', .. var rest] ? rest : text.TrimStart('@')) switch
        {
            "earliest" or "beginning" or "start" or "oldest" => "earliest",
            "latest" or "end" or "newest" => "latest",
            [_, ..] digits when digits.All(char.IsAsciiDigit) => text is ['@', .. { Length: 10 }] ? $"{digits}000" : digits,
            var age when Units.TryParseDurationMs(age is ['-', .. var unsigned] ? unsigned : age) is { } ageMs =>
                $"{Math.Max(0, call.Terminal.Time.GetUtcNow().ToUnixTimeMilliseconds() - ageMs)}",
            var date
                when DateTimeOffset.TryParse(date, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) =>
                time.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture),
            _ => throw CliException.Usage(
                $"'{text}' is not a valid time. Use earliest, latest, an age such as 1h30m, "
                    + "milliseconds since 1970 or something like 2026-01-31T12:00:00Z."
            ),
        };
}
