using System.Text;
using StreamCoord.Grains.Coordinators;
using StreamCoord.Groups.Offsets;
using StreamCoord.Groups.Storage;
using StreamCoord.Records;

namespace StreamCoord.Grains.Groups;

/// <summary>
/// The record of a committed offset. Its topic id is in a header, because older silos and many monitors of <c>__consumer_offsets</c> refuse
/// the newer version of the value in which Kafka stores it. Pure.
/// </summary>
internal static class OffsetRecords
{
    private const string TopicIdHeader = "topic.id";
    private const int TopicIdBytes = 16;

    /// <summary>Encodes an offset, or a tombstone for null.</summary>
    public static CoordinatorRecord Write(string groupId, TopicPartition partition, CommittedOffset? committed) =>
        new(
            GroupRecords.OffsetKey(groupId, partition),
            committed is null ? null : GroupRecords.OffsetValue(committed),
            committed?.TopicId is { } topicId ? new RecordHeader(TopicIdHeader, topicId.Value.ToByteArray(bigEndian: true)) : null
        );

    /// <exception cref="GroupFormatException">The record is malformed or has a newer version.</exception>
    public static CommittedOffset Read(in RecordView record)
    {
        CommittedOffset committed = GroupRecords.ReadOffset(record.Value.Span);
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.NameUtf8, TopicIdHeader))
            {
                return header.Value.Span.Length == TopicIdBytes
                    ? committed with
                    {
                        TopicId = new TopicId(new Guid(header.Value.Span, bigEndian: true)),
                    }
                    : throw new GroupFormatException($"Its header {TopicIdHeader} does not have {TopicIdBytes} bytes.");
            }
        }
        return committed;
    }
}
