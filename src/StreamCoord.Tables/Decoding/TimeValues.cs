using System.Globalization;
using System.Text;
using StreamCoord.Schemas.Formats.Avro;
using StreamCoord.Schemas.Formats.Json;
using StreamCoord.Tables.Columns;
using StreamCoord.Tables.Rows;

namespace StreamCoord.Tables.Decoding;

/// <summary>Writes dates and times. Readers fail a whole query on one that they cannot represent, so that is a misfit.</summary>
internal static class TimeValues
{
    private const int MicrosDigits = 6;

    private static readonly (long Min, long Max) Bounds = (MicrosOf(DateTimeOffset.MinValue), MicrosOf(DateTimeOffset.MaxValue));

    /// <summary>Spark cannot read a table with Iceberg's time of day, and MySQL's has more than 24 hours.</summary>
    public static ColumnKind KindOf(AvroTime time, ShapeBudget budget) =>
        time.Shape switch
        {
            TimeShape.Date => ColumnKind.Date,
            TimeShape.OfDay => budget.HasNewTypes ? ColumnKind.String : ColumnKind.Time,
            TimeShape.Local => ColumnKind.Timestamp,
            _ => ColumnKind.TimestampTz,
        };

    /// <summary>Returns what the integers of one of Kafka Connect's types stand for, or null.</summary>
    public static AvroTime? OfConnect(string? name) =>
        name switch
        {
            "io.debezium.time.Date" or "org.apache.kafka.connect.data.Date" => new(TimeShape.Date, 0),
            "io.debezium.time.Time" or "org.apache.kafka.connect.data.Time" => new(TimeShape.OfDay, 3),
            "io.debezium.time.MicroTime" => new(TimeShape.OfDay, 6),
            ConnectType.NanoTime => new(TimeShape.OfDay, 9),
            "org.apache.kafka.connect.data.Timestamp" => new(TimeShape.Utc, 3),
            "io.debezium.time.Timestamp" => new(TimeShape.Local, 3),
            "io.debezium.time.MicroTimestamp" => new(TimeShape.Local, 6),
            "io.debezium.time.NanoTimestamp" => new(TimeShape.Local, 9),
            _ => null,
        };

    /// <summary>Takes days for 0 digits, and otherwise that fraction of a second. The bounds are the years 1 and 9999.</summary>
    public static void AddTime(this Source source, Int128 value, int digits, bool isBounded = false)
    {
        if (source.Type.Kind == ColumnKind.String)
        {
            source.Target!.Add(Encoding.UTF8.GetBytes(ClockText(value, digits)));
            return;
        }
        (Int128 stored, Int128 cut) = digits == 9 ? Int128.DivRem(value, 1_000) : (digits == 3 ? value * 1_000 : value, 0);
        stored -= cut < 0 ? 1 : 0;
        (long min, long max) = source.Type.Kind switch
        {
            ColumnKind.Date when isBounded => (Bounds.Min / TimeSpan.MicrosecondsPerDay, Bounds.Max / TimeSpan.MicrosecondsPerDay),
            ColumnKind.Date => (int.MinValue, int.MaxValue),
            ColumnKind.Time => (0, TimeSpan.MicrosecondsPerDay - 1),
            _ => isBounded ? Bounds : (long.MinValue, long.MaxValue),
        };
        bool fits = stored >= min && stored <= max;
        if (fits)
        {
            source.Target!.Add((long)stored);
        }
        if (!fits || cut != 0)
        {
            source.Keep(fits ? RestReason.Rounded : RestReason.Misfit, value.ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Takes ISO 8601, in UTC unless it has an offset. Returns what the column lacks of the text.</summary>
    public static RestReason AddInstant(this ColumnWriter target, string text)
    {
        if (ParseInstant(text, out bool isCut) is not { } time)
        {
            return RestReason.Misfit;
        }
        target.Add(MicrosOf(time));
        return isCut ? RestReason.Rounded : RestReason.Spelling;
    }

    public static DateTimeOffset? ParseInstant(string text, out bool isCut)
    {
        // The parser would round, perhaps into the next year.
        int first = text.IndexOf('.', StringComparison.Ordinal) + 1;
        int digits =
            first == 0 ? 0
            : text.AsSpan(first).IndexOfAnyExceptInRange('0', '9') is >= 0 and var end ? end
            : text.Length - first;
        isCut = digits > MicrosDigits && text.AsSpan(first + MicrosDigits, digits - MicrosDigits).ContainsAnyExcept('0');
        text = digits > MicrosDigits ? text.Remove(first + MicrosDigits, digits - MicrosDigits) : text;
        return
            text is [_, _, _, _, '-', _, _, '-', ..]
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time)
            ? time
            : null;
    }

    /// <summary>Returns the days since 1970.</summary>
    public static int? ParseDate(string text) =>
        DateOnly.TryParseExact(text, "O", out DateOnly date) ? date.DayNumber - DateOnly.FromDateTime(DateTime.UnixEpoch).DayNumber : null;

    public static long MicrosOf(DateTimeOffset time) => (time.UtcTicks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMicrosecond;

    private static string ClockText(Int128 value, int digits)
    {
        (ulong seconds, ulong fraction) = Math.DivRem((ulong)Int128.Abs(value), (ulong)Math.Pow(10, digits));
        string rest = fraction == 0 ? "" : "." + fraction.ToString(CultureInfo.InvariantCulture).PadLeft(digits, '0').TrimEnd('0');
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{(value < 0 ? "-" : "")}{seconds / 3_600:00}:{seconds / 60 % 60:00}:{seconds % 60:00}{rest}"
        );
    }
}
