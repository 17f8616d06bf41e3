using System.Globalization;
using StreamCoord.Clocks;
using StreamCoord.Configuration;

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
            { Length: 10 } seconds when text[0] == '@' && seconds.All(char.IsAsciiDigit) => $"{seconds}000",
            // Other numbers are more likely seconds, microseconds, an age or a date such as 20260131 than a time before 1973 or after 2286.
            [_, ..] digits when digits.All(char.IsAsciiDigit) => digits is "0" or { Length: 12 or 13 }
            && !GivenTimes.IsAmbiguous(long.Parse(digits, CultureInfo.InvariantCulture))
                ? digits
                : throw CliException.Usage(
                    $"The time '{text}' is ambiguous. Give milliseconds since 1970, seconds after an @ as in @1769860800, "
                        + "an age such as 30m, or a date such as 2026-01-31."
                ),
            var age when Units.TryParseDurationMs(age is ['-', .. var unsigned] ? unsigned : age) is { } ageMs =>
                $"{Math.Max(0, call.Terminal.Time.GetUtcNow().ToUnixTimeMilliseconds() - ageMs)}",
            var date when GivenTimes.Parse(date) is { } time => Math.Max(0, time.ToUnixTimeMilliseconds())
                .ToString(CultureInfo.InvariantCulture),
            _ => throw CliException.Usage(
                $"'{text}' is not a valid time. Use earliest, latest, an age such as 1h30m, "
                    + "milliseconds since 1970, or a date that begins with its year, such as 2026-01-31T12:00:00Z."
            ),
        };
}
