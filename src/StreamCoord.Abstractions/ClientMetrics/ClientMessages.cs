namespace StreamCoord.ClientMetrics;

/// <summary>One producer, consumer or admin client, as a connection shows it.</summary>
/// <param name="Id">The id that its first silo has given it.</param>
/// <param name="User">The user that it has logged in as.</param>
/// <param name="ClientId">Its <c>client.id</c>.</param>
/// <param name="Software">The name of its library.</param>
/// <param name="Version">The version of its library.</param>
/// <param name="Address">Its IP address.</param>
/// <param name="Port">The port of its connection.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ClientInstance")]
internal sealed record ClientInstance(
    [property: Id(0)] Guid Id,
    [property: Id(1)] string User,
    [property: Id(2)] string ClientId,
    [property: Id(3)] string Software,
    [property: Id(4)] string Version,
    [property: Id(5)] string Address,
    [property: Id(6)] int Port
)
{
    /// <summary>The length to which a gateway cuts the names, because silos keep them for many clients.</summary>
    public const int NameCharsMax = 255;

    /// <summary>Whether it is built on librdkafka. Some bindings say so only in their version.</summary>
    internal bool UsesLibrdkafka() =>
        $"{Software} {Version}".Contains("rdkafka", StringComparison.Ordinal)
        || Software.StartsWith("confluent-kafka-", StringComparison.Ordinal);

    /// <summary>The id as Kafka's clients print it.</summary>
    public string FormatId() => System.Buffers.Text.Base64Url.EncodeToString(Id.ToByteArray(bigEndian: true));
}

/// <summary>What a client is to push.</summary>
/// <param name="SubscriptionId">Changes with the metrics and the interval. Every silo computes the same one.</param>
/// <param name="Metrics">Prefixes of metric names, or only <c>*</c>; empty if the client is to push nothing.</param>
/// <param name="IntervalMs">The time between pushes, or until it asks again.</param>
internal sealed record PushOrder(int SubscriptionId, IReadOnlyList<string> Metrics, int IntervalMs);

/// <summary>A client's metrics of one interval.</summary>
/// <param name="SubscriptionId">That of its <see cref="PushOrder"/>.</param>
/// <param name="IsLast">Whether the client is closing.</param>
/// <param name="Compression">The codec's number, as in a record batch.</param>
/// <param name="Payload">OpenTelemetry's MetricsData.</param>
internal sealed record MetricsPush(int SubscriptionId, bool IsLast, sbyte Compression, ReadOnlyMemory<byte> Payload);

/// <summary>A latency that a client has measured. Where it reports one per broker or thread, this is the highest.</summary>
/// <param name="Kind">request, queue, fetch, commit or rebalance.</param>
/// <param name="AverageMs">Null if it is not reported.</param>
/// <param name="MaxMs">Null if it is not reported.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ClientLatency")]
internal sealed record ClientLatency([property: Id(0)] string Kind, [property: Id(1)] double? AverageMs, [property: Id(2)] double? MaxMs);

/// <summary>What a silo knows of a client.</summary>
/// <param name="Client">The client.</param>
/// <param name="Broker">The silo.</param>
/// <param name="IdleMs">The time since its last request for or with metrics.</param>
/// <param name="HasClosed">Whether it has made its last push.</param>
/// <param name="Latencies">The latest of each kind that it has reported.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ClientReport")]
internal sealed record ClientReport(
    [property: Id(0)] ClientInstance Client,
    [property: Id(1)] NodeId Broker,
    [property: Id(2)] long IdleMs,
    [property: Id(3)] bool HasClosed,
    [property: Id(4)] IReadOnlyList<ClientLatency> Latencies
);
