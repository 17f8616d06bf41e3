using System.Globalization;
using System.Text.RegularExpressions;

namespace StreamCoord.Configuration;

/// <summary>Reads durations and sizes as people type them, in flags, configs and options. Pure.</summary>
internal static partial class Units
{
    [GeneratedRegex(@"^((?<count>[0-9]{1,9}(\.[0-9]{1,3})?)(?<unit>ms|[smhd])){1,5}$")]
    private static partial Regex Duration { get; }

    [GeneratedRegex(@"^(?<count>[0-9]{1,19}(\.[0-9]{1,6})?) ?((?<prefix>[kmgt])(?<binary>i)?)?b?$", RegexOptions.IgnoreCase)]
    private static partial Regex Size { get; }

    [GeneratedRegex("([._]ms|Ms(Max|Min)?)$")]
    private static partial Regex DurationName { get; }

    [GeneratedRegex(@"(bytes?|Bytes)([._A-Z]|$)|throttled\.rate$")]
    private static partial Regex SizeName { get; }

    /// <summary>
    /// Replaces a value such as 30d or 10MB with its number, if the name of its setting says that it is in milliseconds or bytes. Any other
    /// value stays as it is, for the setting's own check.
    /// </summary>
    public static string Expand(string name, string value) =>
        (
            value.Trim() is not ([>= '0' and <= '9', .., > '9'] and var text) ? null
            : DurationName.IsMatch(name) ? TryParseDurationMs(text)
            : SizeName.IsMatch(name) ? TryParseSizeBytes(text)
            : null
        )?.ToString(CultureInfo.InvariantCulture) ?? value;

    /// <summary>Reverses <see cref="Expand"/>, with the largest unit that is exact.</summary>
    public static string Shorten(string name, string value)
    {
        string[] units =
            DurationName.IsMatch(name) ? ["d", "h", "m", "s"]
            : SizeName.IsMatch(name) ? ["TiB", "TB", "GiB", "GB", "MiB", "MB", "KiB", "kB"]
            : [];
        return long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out long number) && number > 0
            ? units
                .Select(unit => $"{number / long.Parse(Expand(name, $"1{unit}"), CultureInfo.InvariantCulture)}{unit}")
                .FirstOrDefault(text => Expand(name, text) == value)
                ?? value
            : value;
    }

    /// <summary>Returns a sentence about the units that a setting takes, after a space; empty if it takes none.</summary>
    public static string DescribeFor(string name) =>
        DurationName.IsMatch(name) ? " A duration can have a unit, as in 500ms, 30s, 1h30m or 2d."
        : SizeName.IsMatch(name) ? " A size can have a unit, as in 500kB, 10MB or 1GiB."
        : "";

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
