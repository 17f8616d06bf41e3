using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamCoord.Cli.Commands;

/// <summary>Reads the times of options.</summary>
internal static partial class Times
{
    [GeneratedRegex("^-?((?<count>[0-9]{1,9})(?<unit>ms|[smhd])){1,5}$")]
    private static partial Regex Age { get; }

    /// <summary>Converts a time to earliest, latest or milliseconds since 1970. rpk writes @ before a time, and kcat s@.</summary>
    public static string TimeOf(this Invocation call, string text) =>
        (text is ['s', '@', .. var rest] ? rest : text.TrimStart('@')) switch
        {
            "earliest" or "beginning" or "start" or "oldest" => "earliest",
            "latest" or "end" or "newest" => "latest",
            [_, ..] digits when digits.All(char.IsAsciiDigit) => text is ['@', .. { Length: 10 }] ? $"{digits}000" : digits,
            var age when Age.Match(age) is { Success: true } match =>
                $"{Math.Max(0, call.Terminal.Time.GetUtcNow().ToUnixTimeMilliseconds() - MillisecondsOf(match))}",
            var date
                when DateTimeOffset.TryParse(date, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) =>
                time.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture),
            _ => throw CliException.Usage(
                $"'{text}' is not a valid time. Use earliest, latest, an age such as 1h30m, "
                    + "milliseconds since 1970 or something like 2026-01-31T12:00:00Z."
            ),
        };

    /// <summary>Converts a duration to milliseconds.</summary>
    public static long DurationOf(string text) =>
        Age.Match(text) is { Success: true } match && text[0] != '-'
            ? MillisecondsOf(match)
            : throw CliException.Usage($"'{text}' is not a duration. Use something like 30s, 1h30m or 2d.");

    private static long MillisecondsOf(Match age) =>
        age.Groups["count"]
            .Captures.Zip(age.Groups["unit"].Captures, (count, unit) =>
                long.Parse(count.Value, CultureInfo.InvariantCulture) * MillisecondsPer(unit.Value)
            )
            .Sum();

    private static long MillisecondsPer(string unit) =>
        unit switch
        {
            "d" => TimeSpan.MillisecondsPerDay,
            "h" => TimeSpan.MillisecondsPerHour,
            "m" => TimeSpan.MillisecondsPerMinute,
            "s" => TimeSpan.MillisecondsPerSecond,
            _ => 1,
        };
}
