using StreamCoord.Api.Models;
using static System.Net.Http.HttpMethod;

namespace StreamCoord.Api;

/// <summary>Single brokers.</summary>
internal static class BrokerApi
{
    public static PagedRoute<BrokerSummary> List() => new(Get, "/v1/brokers");

    public static ApiRoute<SiloDiagnostics> Diagnostics() => new(Get, "/v1/diagnostics");

    public static ApiRoute<RecordLoss> PreviewConfigs() => new(Post, "/v1/broker-configs:preview");

    public static ApiRoute<DrainProgress> Drain(int broker, bool lowerReplication = false) =>
        new(Post, $"/v1/brokers/{broker}/drain", ("lower_replication", lowerReplication));

    public static ApiRoute<StopSafety> SafeToStop(string broker) => new(Get, $"/v1/brokers/{broker}/safe-to-stop");

    public static PagedRoute<LoggerSummary> Loggers(string broker) => new(Get, $"/v1/brokers/{broker}/loggers");

    public static ApiRoute SetLogLevels(string broker) => new(Patch, $"/v1/brokers/{broker}/loggers");
}
