using StreamCoord.Configuration;

namespace StreamCoord.Gateway.Http;

/// <summary>
/// Limits and timeouts of the HTTP gateway, from the configuration section <see cref="Section"/>. Changes require a restart.
/// </summary>
public sealed class HttpGatewayOptions
{
    /// <summary>The name of the configuration section.</summary>
    public const string Section = "StreamCoord:Http";

    /// <summary>Maximum request body size. For streamed import and produce, applies per line or record.</summary>
    /// <value>16 MiB by default: 16 times the default batch limit.</value>
    [Option("Http:RequestBodyBytesMax", min: Sizes.KiB, max: Sizes.GiB)]
    public long RequestBodyBytesMax { get; set; } = 16 * 1024 * 1024;

    /// <summary>Heartbeat interval of event streams.</summary>
    /// <value>15000 by default: below the 60 s idle timeout of common proxies.</value>
    [Option("Http:StreamHeartbeatMs", min: 100, max: 3_600_000)]
    public int StreamHeartbeatMs { get; set; } = 15_000;

    /// <summary>Maximum open record and watch streams; more get 503.</summary>
    /// <value>1000 by default: a record stream holds one long poll per partition.</value>
    [Option("Http:StreamsMax", min: 1, max: 1_000_000)]
    public int StreamsMax { get; set; } = 1_000;

    /// <summary>Maximum unread events per watch. On overflow the stream ends; the client can resume it.</summary>
    /// <value>10000 by default: covers closing a session with that many znodes, in under 1 MB.</value>
    [Option("Http:StreamQueuedEventsMax", min: 1, max: 1_000_000)]
    public int StreamQueuedEventsMax { get; set; } = 10_000;

    /// <summary>Maximum entries per <c>records:batch</c> request.</summary>
    /// <value>1000 by default (Confluent: 10).</value>
    [Option("Http:ProduceBatchEntriesMax", min: 1, max: 100_000)]
    public int ProduceBatchEntriesMax { get; set; } = 1_000;

    /// <summary>Maximum unacknowledged bytes per streamed produce request.</summary>
    /// <value>16 MiB by default: keeps the disk busy yet allows many connections.</value>
    [Option("Http:ProduceWindowBytesMax", min: Sizes.KiB, max: Sizes.GiB)]
    public long ProduceWindowBytesMax { get; set; } = 16 * 1024 * 1024;

    /// <summary>
    /// Maximum bytes of unread delivery reports per streamed produce request. At the limit, a client that reads only after sending
    /// everything stalls.
    /// </summary>
    /// <value>32 MiB by default: about 150000 reports.</value>
    [Option("Http:ProduceReportBytesMax", min: 64 * Sizes.KiB, max: Sizes.GiB)]
    public long ProduceReportBytesMax { get; set; } = 32 * 1024 * 1024;

    /// <summary>Maximum records per v2 produce request.</summary>
    /// <value>10000 by default: keeps the response under 1 MB.</value>
    [Option("Http:ProduceRecordsMax", min: 1, max: 1_000_000)]
    public int ProduceRecordsMax { get; set; } = 10_000;

    /// <summary>Maximum v2 consumers per silo; more get 503.</summary>
    /// <value>1000 by default: each subscriber sends its own heartbeats.</value>
    [Option("Http:ConsumersMax", min: 1, max: 100_000)]
    public int ConsumersMax { get; set; } = 1_000;

    /// <summary>Idle time before a v2 consumer is deleted (<c>consumer.instance.timeout.ms</c>).</summary>
    /// <value>300000 by default, as in Confluent.</value>
    [Option("Http:ConsumerIdleMs", min: 1_000, max: 86_400_000)]
    public int ConsumerIdleMs { get; set; } = 300_000;

    /// <summary>Maximum topics or partitions per v2 consumer request.</summary>
    /// <value>10000 by default: about 100 bytes of state each.</value>
    [Option("Http:ConsumerPartitionsMax", min: 1, max: 1_000_000)]
    public int ConsumerPartitionsMax { get; set; } = 10_000;

    /// <summary>Default time a v2 consumer waits for records (<c>consumer.request.timeout.ms</c>).</summary>
    /// <value>1000 by default, as in Confluent.</value>
    [Option("Http:ConsumerRequestTimeoutMs", min: 0, max: 30_000)]
    public int ConsumerRequestTimeoutMs { get; set; } = 1_000;

    /// <summary>
    /// Maximum key and value bytes per v2 consumer response (<c>consumer.request.max.bytes</c>). The first record may exceed it.
    /// </summary>
    /// <value>16 MiB by default (Confluent: 64 MiB), because responses are buffered.</value>
    [Option("Http:ConsumerResponseBytesMax", min: Sizes.KiB, max: Sizes.GiB)]
    public long ConsumerResponseBytesMax { get; set; } = 16 * 1024 * 1024;

    /// <summary>Total memory for v2 consumer responses; further reads get 503.</summary>
    /// <value>256 MiB by default: 16 full responses.</value>
    [Option("Http:ConsumerMemoryBytesMax", min: Sizes.KiB, max: 64 * Sizes.GiB)]
    public long ConsumerMemoryBytesMax { get; set; } = 256 * 1024 * 1024;

    /// <summary>Bytes per second that all searches, exports and copies through this silo may read.</summary>
    /// <value>1 GiB by default: about what one core searches. Reads from the disk also yield to appends.</value>
    [Option("Http:SearchBytesPerSecond", min: Sizes.MiB, max: 64 * Sizes.GiB)]
    public long SearchBytesPerSecond { get; set; } = Sizes.GiB;

    /// <summary>
    /// <c>Http:AllowedHosts</c>: accepted host names, separated by semicolons. <c>*.example.com</c> allows subdomains, <c>*</c> all.
    /// </summary>
    /// <value>
    /// On a loopback address, its names and that of <c>Http:AdvertisedEndpoint</c>, to prevent DNS rebinding; otherwise null (all).
    /// </value>
    public string? AllowedHosts { get; set; }

    /// <summary><c>Http:AllowedOrigins</c>: the sites whose pages may call the API, separated by semicolons.</summary>
    /// <value>None by default. An origin is a scheme, a host and a port, such as <c>https://shop.example.com</c>.</value>
    public string? AllowedOrigins { get; set; }

    /// <summary>Refuses anonymous requests below /v1, also for znodes whose ACLs are open.</summary>
    [Option("Http:RequiresLogin")]
    public bool RequiresLogin { get; set; }

    /// <summary>The znode ACL schemes of which a client that is not logged in needs one. Empty if it needs none.</summary>
    /// <value>The option <c>ZooKeeper:RequiredAuthSchemes</c> of the silo.</value>
    public IReadOnlySet<string> ZNodeAuthSchemes { get; set; } = new HashSet<string>();

    /// <summary>Rejects every change over HTTP, whether it comes from the console or not.</summary>
    [Option("Console:ReadOnly")]
    public bool ReadOnly { get; set; }

    /// <summary>This silo's host:port, for clients that must return to it. Null uses the request's address.</summary>
    /// <value>The option <c>Http:AdvertisedEndpoint</c> of the silo.</value>
    public string? AdvertisedEndpoint { get; set; }
}
