using StreamCoord.Partitions;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The result of producing a record: its partition and offset, or an error.</summary>
/// <param name="Error">Null when the record is durable.</param>
/// <param name="Record">The record; null on failure.</param>
/// <param name="Partition">The partition; -1 on failure.</param>
/// <param name="Offset">Its offset.</param>
/// <param name="TimestampMs">Its timestamp as stored, in milliseconds since 1970.</param>
internal sealed record ProduceOutcome(GatewayError? Error, ProduceRecord? Record, int Partition, Offset Offset, long TimestampMs)
{
    /// <summary>The conditions of the append that do not hold, or null.</summary>
    public IReadOnlyList<AppendConflict>? Conflicts { get; init; }

    /// <summary>True if a condition cannot be checked yet. Nothing was written, so the append can be repeated.</summary>
    public bool IsUndecided { get; init; }

    public static ProduceOutcome Failed(GatewayError error) => new(error, null, -1, Offset.None, -1);

    public static ProduceOutcome Of(ProduceRecord record, int partition, AppendReply reply) =>
        reply switch
        {
            { Error: ErrorCode.None } => new(
                null,
                record,
                partition,
                reply.BaseOffset,
                reply.LogAppendTimeMs >= 0 ? reply.LogAppendTimeMs : record.TimestampMs
            ),
            { Conflicts: [var first, ..] } => Failed(GatewayErrors.ConditionFailed(first.Message)) with { Conflicts = reply.Conflicts },
            _ => Failed(GatewayErrors.Of(reply.Error, reply.Message)) with { IsUndecided = reply.IsUndecided },
        };
}
