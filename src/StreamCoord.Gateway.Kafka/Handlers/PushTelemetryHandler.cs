using StreamCoord.ClientMetrics;
using StreamCoord.Gateway.Kafka.Dispatch;
using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Gateway.Kafka.Handlers;

/// <summary>Receives the metrics of a client that has a subscription (KIP-714). It needs no ACL, as in Kafka.</summary>
internal sealed class PushTelemetryHandler(IClientMetrics metrics) : ApiHandler<PushTelemetryRequest, PushTelemetryResponse>
{
    /// <inheritdoc/>
    protected override async Task<PushTelemetryResponse> HandleAsync(PushTelemetryRequest request, KafkaRequestContext context)
    {
        ErrorCode error = await metrics.PushAsync(
            context.Client.AsInstance(request.ClientInstanceId, context.ClientId),
            // The protocol has no null here, but librdkafka before 2.10.1 sends it if none of its metrics matches.
            new MetricsPush(request.SubscriptionId, request.Terminating, request.CompressionType, request.Metrics ?? default)
        );
        return new PushTelemetryResponse { ErrorCode = (short)error };
    }
}
