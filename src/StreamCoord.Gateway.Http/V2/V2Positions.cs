using StreamCoord.Groups;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Parses the partitions and offsets in consumer requests. Pure.</summary>
internal static class V2Positions
{
    /// <summary>The partitions of a body.</summary>
    public static List<TopicPartition> PartitionsOf(PartitionsBody body, int countMax)
    {
        RequireCount("partitions", body.Partitions?.Count, countMax);
        return [.. body.Partitions!.Select(partition => PartitionOf(partition?.Topic, partition?.Partition))];
    }

    /// <summary>The offsets of a body.</summary>
    public static List<OffsetToCommit> OffsetsOf(OffsetsBody body, int countMax)
    {
        RequireCount("offsets", body.Offsets?.Count, countMax);
        return
        [
            .. body.Offsets!.Select(offset => new OffsetToCommit(
                PartitionOf(offset?.Topic, offset?.Partition),
                new Offset(
                    offset?.Offset is { } value and >= 0 and < long.MaxValue
                        ? value
                        : throw Refusal("Each element of 'offsets' needs a non-negative 'offset'.")
                ),
                LeaderEpoch.Unknown,
                offset!.Metadata
            )),
        ];
    }

    private static TopicPartition PartitionOf(string? topic, int? partition) =>
        TopicName.Check(topic) is { } problem
            ? throw Refusal(problem)
            : new TopicPartition(
                topic!,
                partition is { } number and >= 0 ? number : throw Refusal("'partition' must be a non-negative number.")
            );

    private static void RequireCount(string name, int? count, int countMax)
    {
        if (count is null || count > countMax)
        {
            throw Refusal($"'{name}' is required: an array of at most {countMax} elements.");
        }
    }

    private static RequestException Refusal(string detail) => new(GatewayErrors.Unprocessable($"Payload error. {detail}"));
}
