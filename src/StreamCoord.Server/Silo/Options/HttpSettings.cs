using System.Net;
using StreamCoord.Gateway.Http;

namespace StreamCoord.Silo.Options;

/// <summary>Reads <see cref="HttpGatewayOptions"/>, where the options are documented.</summary>
internal static class HttpSettings
{
    public static HttpGatewayOptions Read(SettingsReader settings, ListenerOptions listeners)
    {
        var defaults = new HttpGatewayOptions();
        IPAddress address = listeners.Http.Address;
        string? hosts = settings.Text("Http:AllowedHosts", accepted: "host names, separated by semicolons");
        if (
            hosts is null
            && IPAddress.IsLoopback(address)
            && listeners.All.FirstOrDefault(other =>
                other.Key is ListenerOptions.HttpSecureKey or ListenerOptions.SchemasKey && !IPAddress.IsLoopback(other.Endpoint.Address)
            )
                is ({ } key, { } exposed)
        )
        {
            throw SettingsReader.Refuse(
                key,
                exposed.ToString(),
                $"with StreamCoord:{ListenerOptions.HttpKey} on a loopback address it needs StreamCoord:Http:AllowedHosts, "
                    + $"the host names that clients use, such as localhost;{Environment.MachineName}"
            );
        }
        return new HttpGatewayOptions
        {
            AllowedHosts = hosts ?? (IPAddress.IsLoopback(address) ? $"localhost;127.0.0.1;[::1];{address}" : null),
            RequiresLogin = settings.Flag("Http:RequiresLogin", defaults.RequiresLogin),
            ReadOnly = settings.Flag("Console:ReadOnly", defaults.ReadOnly),
            RequestBodyBytesMax = settings.Number("Http:RequestBodyBytesMax", defaults.RequestBodyBytesMax, long.MinValue, long.MaxValue),
            StreamHeartbeatMs = settings.Number("Http:StreamHeartbeatMs", defaults.StreamHeartbeatMs, int.MinValue, int.MaxValue),
            SearchBytesPerSecond = settings.Number(
                "Http:SearchBytesPerSecond",
                defaults.SearchBytesPerSecond,
                long.MinValue,
                long.MaxValue
            ),
            StreamsMax = settings.Number("Http:StreamsMax", defaults.StreamsMax, int.MinValue, int.MaxValue),
            StreamQueuedEventsMax = settings.Number(
                "Http:StreamQueuedEventsMax",
                defaults.StreamQueuedEventsMax,
                int.MinValue,
                int.MaxValue
            ),
            ProduceBatchEntriesMax = settings.Number(
                "Http:ProduceBatchEntriesMax",
                defaults.ProduceBatchEntriesMax,
                int.MinValue,
                int.MaxValue
            ),
            ProduceWindowBytesMax = settings.Number(
                "Http:ProduceWindowBytesMax",
                defaults.ProduceWindowBytesMax,
                long.MinValue,
                long.MaxValue
            ),
            ProduceReportBytesMax = settings.Number(
                "Http:ProduceReportBytesMax",
                defaults.ProduceReportBytesMax,
                long.MinValue,
                long.MaxValue
            ),
            ProduceRecordsMax = settings.Number("Http:ProduceRecordsMax", defaults.ProduceRecordsMax, int.MinValue, int.MaxValue),
            ConsumersMax = settings.Number("Http:ConsumersMax", defaults.ConsumersMax, int.MinValue, int.MaxValue),
            ConsumerIdleMs = settings.Number("Http:ConsumerIdleMs", defaults.ConsumerIdleMs, int.MinValue, int.MaxValue),
            ConsumerPartitionsMax = settings.Number(
                "Http:ConsumerPartitionsMax",
                defaults.ConsumerPartitionsMax,
                int.MinValue,
                int.MaxValue
            ),
            ConsumerRequestTimeoutMs = settings.Number(
                "Http:ConsumerRequestTimeoutMs",
                defaults.ConsumerRequestTimeoutMs,
                int.MinValue,
                int.MaxValue
            ),
            ConsumerResponseBytesMax = settings.Number(
                "Http:ConsumerResponseBytesMax",
                defaults.ConsumerResponseBytesMax,
                long.MinValue,
                long.MaxValue
            ),
            ConsumerMemoryBytesMax = settings.Number(
                "Http:ConsumerMemoryBytesMax",
                defaults.ConsumerMemoryBytesMax,
                long.MinValue,
                long.MaxValue
            ),
        };
    }
}
