using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamCoord.Cli.Arguments;

/// <summary>Reads durations and sizes as every option takes them. Pure.</summary>
internal static partial class Units
{
    [GeneratedRegex(@"^((?<count>[0-9]{1,9}(\.[0-9]{1,3})?)(?<unit>ms|[smhd])){1,5}$")]
    private static partial Regex Duration { get; }

    [GeneratedRegex(@"^(?<count>[0-9]{1,19}(\.[0-9]{1,6})?) ?((?<prefix>[kmgt])(?<binary>i)?)?b?$", RegexOptions.IgnoreCase)]
    private static partial Regex Size { get; }

    /// <summary>Returns the milliseconds of a duration such as 1h30m or 1.5s; null for any other text.</summary>
    public static long? TryParseDurationMs(string text) =>
        Duration.Match(text) is { Success: true } match
            ? match
                .Groups["count"]
                .Captures.Zip(match.Groups["unit"].Captures, (count, unit) =>
                    (long)(decimal.Parse(count.Value, CultureInfo.InvariantCulture) * MillisecondsPer(unit.Value))
                )
                .Sum()
            : null;

    /// <summary>Returns the bytes of a size such as 100, 10MB or 1.5GiB; null for any other text.</summary>
    public static long? TryParseSizeBytes(string text)
    {
        if (Size.Match(text) is not { Success: true } match)
        {
            return null;
        }
        int power = match.Groups["prefix"].Success ? "KMGT".IndexOf(char.ToUpperInvariant(match.Groups["prefix"].Value[0])) + 1 : 0;
        decimal unit = (decimal)Math.Pow(match.Groups["binary"].Success ? 1_024 : 1_000, power);
        decimal count = decimal.Parse(match.Groups["count"].Value, CultureInfo.InvariantCulture);
        return count <= long.MaxValue / unit ? (long)(count * unit) : null;
    }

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
