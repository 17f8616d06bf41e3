using System.Globalization;
using System.Text.Json;
using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.WebConsole.State;

/// <summary>Converts values to and from the text that pages show. Pure.</summary>
internal static class Format
{
    private const string Unknown = "–";

    /// <summary>The start of the year 9999. Later timestamps are shown as numbers.</summary>
    private const long TimestampMax = 253_370_764_800_000;

    private static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;
    private static readonly string[] TimesOfDay = ["H:mm", "H:mm:ss.FFF"];

    public static string Count(double? value) => value is { } known ? Amounts.Count(known) : Unknown;

    public static string Size(double? bytes) => bytes is { } known ? Amounts.Size(known) : Unknown;

    public static string Duration(double? seconds) => seconds is { } known ? Amounts.Duration(known) : Unknown;

    public static string State(BrokerSummary broker) =>
        !broker.IsAlive ? "Down"
        : broker.IsSilent ? "Not responding"
        : "Running";

    /// <summary>A lag in records. Where a member has committed nothing, it may have read any part of the partition.</summary>
    public static string Lag(ILag lag) =>
        !HasLag(lag) ? Unknown
        : lag.UncommittedRecords > 0 ? $"up to {Count(lag.LagRecords + lag.UncommittedRecords)}"
        : Count(lag.LagRecords);

    public static string LagTime(ILag lag) =>
        !HasLag(lag) || (lag is { UncommittedRecords: > 0, LagSeconds: 0 }) ? Unknown : Duration(lag.LagSeconds);

    public static string Time(long timestamp, TimeZoneInfo zone) =>
        timestamp switch
        {
            < 0 => Unknown,
            > TimestampMax => timestamp.ToString(Invariant),
            _ => TimeZoneInfo
                .ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(timestamp), zone)
                .ToString("yyyy-MM-dd HH:mm:ss", Invariant),
        };

    public static string Who(Actor? actor) => actor?.Describe() ?? Unknown;

    /// <summary>Turns a constant such as BACKWARD_TRANSITIVE or PreparingRebalance into words.</summary>
    public static string Words(string? constant) =>
        constant switch
        {
            null or "" => Unknown,
            "JSON" => "JSON Schema",
            "READWRITE" => "Read and write",
            "READONLY" or "READONLY_OVERRIDE" => "Read-only",
            "DYNAMIC_TOPIC_CONFIG" => "This topic",
            "DYNAMIC_BROKER_CONFIG" => "This broker",
            "DYNAMIC_DEFAULT_BROKER_CONFIG" => "All brokers",
            "STATIC_BROKER_CONFIG" => "The silo's options",
            "DEFAULT_CONFIG" => "Default",
            _ => char.ToUpperInvariant(constant[0]) + JsonNamingPolicy.SnakeCaseLower.ConvertName(constant)[1..].Replace('_', ' '),
        };

    /// <summary>Returns a configuration's value with the unit in its name, or null if that adds nothing.</summary>
    public static string? Setting(string name, string value) =>
        (long.TryParse(value, Invariant, out long number) ? name.Split('.')[^1] : null, number) switch
        {
            ("ms" or "bytes", -1 or long.MaxValue) => "No limit",
            ("ms", >= 1_000) => Duration(number / 1_000.0),
            ("bytes", >= 1_000) => Size(number),
            _ => null,
        };

    public static string At(string? address) => address is null or "unknown" ? "" : $" at {address}";

    /// <summary>Reads lines of name=value as the API's list of configurations or headers.</summary>
    /// <exception cref="FormatException">A line has no equals sign.</exception>
    public static ConfigBody[] ParsePairs(string text) =>
        [
            .. text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Select(line =>
                    line.Split('=', 2, StringSplitOptions.TrimEntries) is [var name, var value]
                        ? new ConfigBody(name, value)
                        : throw new FormatException($"'{line}' is not of the form name=value.")
                ),
        ];

    /// <summary>Reads an ISO date and time, or a time of today. Returns null for empty text.</summary>
    /// <exception cref="FormatException">The text is neither. Dates such as 01/02/2026 are ambiguous, and rejected.</exception>
    public static long? ParseTime(string? text, TimeZoneInfo zone, DateTimeOffset now)
    {
        if (text?.Trim() is not { Length: > 0 } trimmed)
        {
            return null;
        }
        DateTime time;
        if (TimeOnly.TryParseExact(trimmed, TimesOfDay, Invariant, DateTimeStyles.None, out TimeOnly ofDay))
        {
            time = TimeZoneInfo.ConvertTime(now, zone).Date + ofDay.ToTimeSpan();
        }
        else if (trimmed is not [_, _, _, _, '-', ..] || !DateTime.TryParse(trimmed, Invariant, DateTimeStyles.AdjustToUniversal, out time))
        {
            throw new FormatException($"'{text}' is not a time. Use 14:05 for today, or 2026-01-31 14:05:00.");
        }
        return (long)
            (time - DateTime.UnixEpoch - (time.Kind == DateTimeKind.Utc ? TimeSpan.Zero : zone.GetUtcOffset(time))).TotalMilliseconds;
    }

    private static bool HasLag(ILag lag) => lag is not ({ IsLagIncomplete: true } or TopicSummary { Groups: 0 });
}
