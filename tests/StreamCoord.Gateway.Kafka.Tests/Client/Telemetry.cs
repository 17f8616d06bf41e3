using StreamCoord.Protocol.Kafka.Messages;

namespace StreamCoord.Gateway.Kafka.Tests.Client;

/// <summary>The requests about client metrics.</summary>
internal static class Telemetry
{
    public const sbyte SubscriptionResource = 16;

    /// <summary>Sets the configurations of a subscription, or deletes those whose value is null.</summary>
    public static async Task<ErrorCode> SubscribeAsync(this KafkaClient client, string name, params (string Name, string? Value)[] configs)
    {
        var resource = new IncrementalAlterConfigsRequest.AlterConfigsResource
        {
            ResourceType = SubscriptionResource,
            ResourceName = name,
            Configs =
            [
                .. configs.Select(config => new IncrementalAlterConfigsRequest.AlterableConfig
                {
                    Name = config.Name,
                    Value = config.Value,
                    ConfigOperation = config.Value is null ? (sbyte)1 : (sbyte)0,
                }),
            ],
        };
        var response = await client.AskAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
            new() { Resources = [resource] },
            1
        );
        return (ErrorCode)response.Responses[0].ErrorCode;
    }

    public static Task<GetTelemetrySubscriptionsResponse> GetOrderAsync(this KafkaClient client, Guid instance = default) =>
        client.AskAsync<GetTelemetrySubscriptionsRequest, GetTelemetrySubscriptionsResponse>(new() { ClientInstanceId = instance }, 0);

    public static async Task<ErrorCode> PushAsync(
        this KafkaClient client,
        GetTelemetrySubscriptionsResponse order,
        byte[]? payload = null,
        sbyte codec = 0,
        bool isLast = false
    )
    {
        var request = new PushTelemetryRequest
        {
            ClientInstanceId = order.ClientInstanceId,
            SubscriptionId = order.SubscriptionId,
            Terminating = isLast,
            CompressionType = codec,
            Metrics = payload ?? [],
        };
        return (ErrorCode)(await client.AskAsync<PushTelemetryRequest, PushTelemetryResponse>(request, 0)).ErrorCode;
    }
}
