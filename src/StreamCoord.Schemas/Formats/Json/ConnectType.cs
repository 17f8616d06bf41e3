using System.Globalization;

namespace StreamCoord.Schemas.Formats.Json;

/// <summary>A logical type of Kafka Connect or Debezium, or else the name of a primitive one. Only a decimal has the numbers.</summary>
internal sealed record ConnectType(string Name, int? Precision = null, int? Scale = null)
{
    public const string Decimal = "org.apache.kafka.connect.data.Decimal";
    public const string ZonedTimestamp = "io.debezium.time.ZonedTimestamp";
    public const string NanoTime = "io.debezium.time.NanoTime";
    public const string VariableDecimal = "io.debezium.data.VariableScaleDecimal";

    public static ConnectType? Of(JsonPlace? logical, JsonPlace? primitive, JsonPlace? parameters) =>
        logical?.Text is { } name
        && (
            name.StartsWith("io.debezium.", StringComparison.Ordinal)
            || name.StartsWith("org.apache.kafka.connect.", StringComparison.Ordinal)
        )
            ? new(name, NumberOf(parameters?["connect.decimal.precision"]), NumberOf(parameters?["scale"]))
        : primitive?.Text is { } plain ? new(plain)
        : null;

    private static int? NumberOf(JsonPlace? place) =>
        int.TryParse(place?.Value.ToString(), CultureInfo.InvariantCulture, out int number) ? number : null;
}
