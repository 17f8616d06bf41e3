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
        ClientInstance client = context.Client.AsInstance(id, context.ClientId);
        return await metrics.SubscribeAsync(client) is { } order
            ? new GetTelemetrySubscriptionsResponse
            {
                // librdkafka prints a line when it gets an id, so it gets one only with metrics to push. Java's client refuses an empty id.
                ClientInstanceId = order.Metrics.Count == 0 && client.UsesLibrdkafka() ? request.ClientInstanceId : id,
                SubscriptionId = order.SubscriptionId,
                AcceptedCompressionTypes = Codecs,
                PushIntervalMs = order.IntervalMs,
                TelemetryMaxBytes = options.PushBytesMax,
                DeltaTemporality = true,
                RequestedMetrics = order.Metrics,
            }
            : new GetTelemetrySubscriptionsResponse { ErrorCode = (short)ErrorCode.ThrottlingQuotaExceeded };
    }
}
