using Google.Protobuf;
using StreamCoord.ClientMetrics;
using StreamCoord.Records;

namespace StreamCoord.Grains.ClientMetrics;

/// <summary>Reads the OpenTelemetry metrics of a push (MetricsData), and labels them for a collector. Pure.</summary>
/// <remarks>Methods that take the data throw <see cref="InvalidProtocolBufferException"/> if it is malformed.</remarks>
internal static class MetricsPayload
{
    /// <summary>How many times larger than its limit a push may become when it is decompressed.</summary>
    private const int ExpansionMax = 4;

    /// <summary>The labels are repeated for each resource. Real clients have one.</summary>
    private const int ResourcesMax = 64;

    // The field numbers of opentelemetry-proto, named after their message and field.
    private const int DataResourceMetrics = 1;
    private const int ResourceMetricsResource = 1;
    private const int ResourceMetricsScopes = 2;
    private const int ResourceAttributes = 1;
    private const int AttributeKey = 1;
    private const int AttributeValue = 2;
    private const int ValueString = 1;
    private const int ScopeMetrics = 2;
    private const int MetricName = 1;
    private const int MetricGauge = 5;
    private const int GaugePoints = 1;
    private const int PointDouble = 4;
    private const int PointInteger = 6;

    // Java and librdkafka end their metrics' names alike, followed by .avg or .max.
    private static readonly (string Ending, string Kind)[] LatencyNames =
    [
        (".request.latency", "request"),
        (".record.queue.time", "queue"),
        (".fetch.latency", "fetch"),
        (".commit.latency", "commit"),
        (".rebalance.latency", "rebalance"),
    ];

    /// <summary>Decompresses a push into an empty buffer, or returns why it is refused.</summary>
    public static ErrorCode Decompress(MetricsPush push, int pushBytesMax, PooledBuffer output) =>
        push.Payload.Length > pushBytesMax
            ? ErrorCode.TelemetryTooLarge
            : BatchCompression.Decompress((CompressionCodec)push.Compression, push.Payload.Span, ExpansionMax * pushBytesMax, output) switch
            {
                BatchProblem.None => ErrorCode.None,
                BatchProblem.UnsupportedCodec => ErrorCode.UnsupportedCompressionType,
                BatchProblem.DecompressedTooLarge => ErrorCode.TelemetryTooLarge,
                _ => ErrorCode.InvalidRecord,
            };

    /// <summary>Returns the latencies above 0. Clients report 0 or NaN for what has not happened in the interval.</summary>
    public static ClientLatency[] FindLatencies(ByteString data)
    {
        Dictionary<string, ClientLatency> found = [];
        IEnumerable<ByteString> scopes = data.Values(DataResourceMetrics).SelectMany(part => part.Values(ResourceMetricsScopes));
        foreach (ByteString metric in scopes.SelectMany(scope => scope.Values(ScopeMetrics)))
        {
            if (
                metric.Text(MetricName) is [.. var name, '.', _, _, _] full
                && KindOf(name) is { } kind
                && HighestOf(metric) is > 0 and var ms
            )
            {
                ClientLatency known = found.GetValueOrDefault(kind) ?? new ClientLatency(kind, null, null);
                found[kind] = full[name.Length..] switch
                {
                    ".avg" => known with { AverageMs = Math.Max(ms, known.AverageMs ?? 0) },
                    ".max" => known with { MaxMs = Math.Max(ms, known.MaxMs ?? 0) },
                    _ => known,
                };
            }
        }
        return [.. found.Values.Where(latency => (latency.AverageMs ?? latency.MaxMs) is not null)];
    }

    /// <summary>
    /// Returns a collector's export request, in which the labels replace any resource attributes of their names. Equal resources are
    /// joined, because Java sends one for each metric. Returns null if there are too many different ones.
    /// </summary>
    public static ByteString? Label(ByteString data, IReadOnlyDictionary<string, string> labels)
    {
        Dictionary<ByteString, MemoryStream> scopesByResource = [];
        foreach (ByteString part in data.Values(DataResourceMetrics))
        {
            ByteString resource = part.Values(ResourceMetricsResource).LastOrDefault() ?? ByteString.Empty;
            if (!scopesByResource.TryGetValue(resource, out MemoryStream? scopes))
            {
                scopesByResource[resource] = scopes = new MemoryStream();
            }
            if (scopesByResource.Count > ResourcesMax)
            {
                return null;
            }
            ProtobufFields.Message(part.Values(ResourceMetricsScopes).Select(scope => (ResourceMetricsScopes, scope))).WriteTo(scopes);
        }
        return ProtobufFields.Message(scopesByResource.Select(each => (DataResourceMetrics, Join(Relabel(each.Key, labels), each.Value))));
    }

    private static ByteString Relabel(ByteString resource, IReadOnlyDictionary<string, string> labels) =>
        ProtobufFields.Message(
            resource
                .Values(ResourceAttributes)
                .Where(attribute => !labels.ContainsKey(attribute.Text(AttributeKey)))
                .Concat(labels.Select(label => Attribute(label.Key, label.Value)))
                .Select(attribute => (ResourceAttributes, attribute))
        );

    private static ByteString Attribute(string key, string value) =>
        ProtobufFields.Message(
            (AttributeKey, ByteString.CopyFromUtf8(key)),
            (AttributeValue, ProtobufFields.Message((ValueString, ByteString.CopyFromUtf8(value))))
        );

    // The fields of a message can have any order.
    private static ByteString Join(ByteString resource, MemoryStream scopes)
    {
        ProtobufFields.Message((ResourceMetricsResource, resource)).WriteTo(scopes);
        return UnsafeByteOperations.UnsafeWrap(scopes.GetBuffer().AsMemory(0, (int)scopes.Length));
    }

    private static string? KindOf(string name) =>
        Array.Find(LatencyNames, each => name.EndsWith(each.Ending, StringComparison.Ordinal)).Kind;

    private static double HighestOf(ByteString metric) =>
        metric
            .Values(MetricGauge)
            .SelectMany(gauge => gauge.Values(GaugePoints))
            .SelectMany(point => point.Doubles(PointDouble).Concat(point.Longs(PointInteger).Select(value => (double)value)))
            .Where(double.IsFinite)
            .DefaultIfEmpty()
            .Max();
}
