using StreamCoord.Api.Models;
using StreamCoord.Groups;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>Checks the partitions and offsets in consumer requests. Pure.</summary>
internal static class V2Positions
{
    /// <summary>The partitions of a body.</summary>
    public static List<TopicPartition> PartitionsOf(IReadOnlyList<PartitionBody> partitions, int countMax) =>
        [.. Few(partitions, countMax).Select(partition => PartitionOf(partition.Topic, partition.Partition))];

    /// <summary>The offsets of a body.</summary>
    public static List<OffsetToCommit> OffsetsOf(IReadOnlyList<OffsetBody> offsets, int countMax) =>
        [
            .. Few(offsets, countMax)
                .Select(offset => new OffsetToCommit(
                    PartitionOf(offset.Topic, offset.Partition),
                    new Offset(
                        offset.Offset is >= 0 and < long.MaxValue
                            ? offset.Offset
                            : throw Refusal("Each element of 'offsets' needs a non-negative 'offset'.")
                    ),
                    LeaderEpoch.Unknown,
                    offset.Metadata
                )),
        ];

    private static TopicPartition PartitionOf(string topic, int partition) =>
        TopicName.Check(topic) is { } problem
            ? throw Refusal(problem)
            : new TopicPartition(topic, partition >= 0 ? partition : throw Refusal("'partition' must be a non-negative number."));

    private static IReadOnlyList<T> Few<T>(IReadOnlyList<T> items, int countMax) =>
        items.Count <= countMax ? items : throw Refusal($"The request names {items.Count} partitions: at most {countMax} are allowed.");

    private static RequestException Refusal(string detail) => new(GatewayErrors.Unprocessable($"Payload error. {detail}"));
}
