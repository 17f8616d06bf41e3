using System.Globalization;

namespace StreamCoord.Records;

/// <summary>Names a job or a dead letter, or a place in their list: jobs:0:17.</summary>
internal readonly record struct JobId(TopicPartition Partition, long Offset)
{
    public static JobId? TryParse(string? text) =>
        text?.Split(':') is [var topic, var index, var position]
        && int.TryParse(index, NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
        && long.TryParse(position, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? new(new(topic, partition), offset)
            : null;

    public override string ToString() => $"{Partition.Topic}:{Partition.Partition}:{Offset}";
}
