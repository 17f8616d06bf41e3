namespace StreamCoord.Gateway.Http.V2;

/// <summary>Errors with v2-specific error codes.</summary>
internal static class V2Errors
{
    private const int TopicNotFoundCode = 40401;

    /// <summary>There is no such topic.</summary>
    public static GatewayError TopicNotFound(string topic) =>
        new(StatusCodes.Status404NotFound, ErrorCode.UnknownTopicOrPartition.WireName(), TopicNotFoundCode, $"Topic '{topic}' not found.");

    /// <summary>The consumer does not exist on this silo.</summary>
    public static GatewayError ConsumerNotFound(string group, string instance) =>
        new(
            StatusCodes.Status404NotFound,
            ErrorCode.UnknownMemberId.WireName(),
            40403,
            $"Consumer instance '{instance}' of the group '{group}' not found. "
                + $"It was deleted, expired while idle, or belongs to another silo. Check its address, or create it again."
        );

    /// <summary>The topic has no such partition.</summary>
    public static GatewayError PartitionNotFound(TopicPartition partition) =>
        GatewayErrors.PartitionNotFound($"Partition {partition.Partition} of topic '{partition.Topic}' not found.");

    /// <summary>The group has a consumer of that name.</summary>
    public static GatewayError ConsumerExists(string group, string instance) =>
        Conflict(40902, $"Consumer with specified consumer ID already exists in the specified consumer group: '{instance}' in '{group}'.");

    /// <summary>The operation is not valid in the consumer's current state.</summary>
    public static GatewayError IllegalState(string detail) => Conflict(40903, detail);

    /// <summary>The consumer configuration is invalid.</summary>
    public static GatewayError InvalidConfig(string detail) => Unprocessable(42204, $"Invalid consumer configuration: {detail}");

    /// <summary>The data does not match the declared format.</summary>
    public static GatewayError Conversion(string detail) => Unprocessable(42203, $"Conversion of JSON to bytes or back failed: {detail}");

    public static GatewayError SchemaMissing(string part) =>
        Unprocessable(part == "key" ? 42201 : 42202, $"The request includes {part}s, but neither '{part}_schema' nor '{part}_schema_id'.");

    /// <summary>A failure that a grain reports.</summary>
    public static GatewayError Of(ErrorCode code, string? message) =>
        code switch
        {
            ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId => GatewayErrors.Of(code, message) with
            {
                ConfluentCode = TopicNotFoundCode,
            },
            ErrorCode.GroupIdNotFound => GatewayErrors.NotFound(message ?? "There is no such group.") with { ConfluentCode = 40405 },
            ErrorCode.IllegalGeneration or ErrorCode.UnknownMemberId or ErrorCode.RebalanceInProgress => GatewayErrors.Unavailable(
                "The group is rebalancing, and this consumer is not a member of its new generation yet. Try again."
            ),
            ErrorCode.InconsistentGroupProtocol => IllegalState(
                message ?? "The other members of the group do not use the classic protocol with the assignor 'range'."
            ),
            _ => GatewayErrors.Of(code, message),
        };

    private static GatewayError Conflict(int code, string detail) =>
        new(StatusCodes.Status409Conflict, ErrorCode.InvalidRequest.WireName(), code, detail);

    private static GatewayError Unprocessable(int code, string detail) =>
        new(StatusCodes.Status422UnprocessableEntity, ErrorCode.InvalidRequest.WireName(), code, detail);
}
