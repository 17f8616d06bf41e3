using System.Globalization;

namespace StreamCoord.Gateway.Http.Records;

/// <summary>The next offset that a search reads. It has covered all earlier topics and partitions.</summary>
internal sealed record ScanCursor(TopicPartition Partition, Offset Offset)
{
    public static ScanCursor Parse(string text) =>
        text.Split('@') is [var name, var number]
        && TopicPartition.TryParse(name, out TopicPartition partition)
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out long offset)
            ? new ScanCursor(partition, new Offset(offset))
            : throw new RequestException(GatewayErrors.InvalidRequest("The cursor is not valid. Use 'next' of a progress event."));

    public bool HasPassed(TopicPartition other) =>
        other.Topic == Partition.Topic ? other.Partition < Partition.Partition : string.CompareOrdinal(other.Topic, Partition.Topic) < 0;

    public override string ToString() => $"{Partition}@{Offset}";
}
