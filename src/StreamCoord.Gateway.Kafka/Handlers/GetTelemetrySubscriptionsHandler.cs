using System.Security.Cryptography;
using StreamCoord.ClientMetrics;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Gives a client its instance id, and says which of its metrics it is to push (KIP-714). Always allowed, as in Kafka.</summary>
internal sealed class GetTelemetrySubscriptionsHandler(IClientMetrics metrics, ClientMetricsOptions options)
    : ApiHandler<GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse>
{
    private const int IdBytes = 16;

    /// <summary>zstd, lz4, gzip and snappy, in the order of preference.</summary>
    private static readonly sbyte[] Codecs = [4, 3, 1, 2];

    /// <inheritdoc/>
    protected override async Task<GetTelemetrySubscriptionsResponse> HandleAsync(
        GetTelemetrySubscriptionsRequest request,
        KafkaRequestContext context
    )
    {
        Guid id = request.ClientInstanceId == Guid.Empty ? new Guid(RandomNumberGenerator.GetBytes(IdBytes)) : request.ClientInstanceId;
        return await metrics.SubscribeAsync(context.Client.AsInstance(id, context.ClientId)) is { } order
            ? new GetTelemetrySubscriptionsResponse
            {
                ClientInstanceId = order.Metrics.Count == 0 && IsLibrdkafka(context.Client.Software.Name) ? request.ClientInstanceId : id,
                SubscriptionId = order.SubscriptionId,
                AcceptedCompressionTypes = Codecs,
                PushIntervalMs = order.IntervalMs,
                TelemetryMaxBytes = options.PushBytesMax,
                DeltaTemporality = true,
                RequestedMetrics = order.Metrics,
            }
            : new GetTelemetrySubscriptionsResponse { ErrorCode = (short)ErrorCode.ThrottlingQuotaExceeded };
    }

    // librdkafka prints a line when it gets an id, so it gets one only with metrics to push. Java's client refuses an empty id.
    private static bool IsLibrdkafka(string software) =>
        software.Contains("rdkafka", StringComparison.Ordinal) || software.StartsWith("confluent-kafka-", StringComparison.Ordinal);
}
