namespace StreamCoord.Gateway.Http.Records;

/// <summary>The result of producing a record: its partition and offset, or an error.</summary>
/// <param name="Error">Null when the record is durable.</param>
/// <param name="Record">The record; null on failure.</param>
/// <param name="Partition">The partition; -1 on failure.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="TimestampMs">Its timestamp as stored, in milliseconds since 1970.</param>
internal sealed record ProduceOutcome(GatewayError? Error, ProduceRecord? Record, int Partition, Offset Offset, long TimestampMs)
{
    public static ProduceOutcome Failed(GatewayError error) => new(error, null, -1, Offset.None, -1);
}
