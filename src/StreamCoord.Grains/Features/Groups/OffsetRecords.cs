using System.Buffers.Binary;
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
    private const string StoredInHeader = "partition.epoch";
    private const int TopicIdBytes = 16;

    /// <summary>Encodes an offset, or a tombstone for null.</summary>
    public static CoordinatorRecord Write(string groupId, TopicPartition partition, CommittedOffset? committed) =>
        new(
            GroupRecords.OffsetKey(groupId, partition),
            committed is null ? null : GroupRecords.OffsetValue(committed),
            committed?.TopicId is { } topicId ? HeadersOf(topicId, committed.StoredIn) : null
        );

    /// <exception cref="GroupFormatException">The record is malformed or has a newer version.</exception>
    public static CommittedOffset Read(in RecordView record)
    {
        CommittedOffset committed = GroupRecords.ReadOffset(record.Value.Span);
        foreach (RecordHeaderView header in record.Headers)
        {
            if (Ascii.Equals(header.NameUtf8, TopicIdHeader))
            {
                committed = committed with { TopicId = new TopicId(new Guid(ValueOf(header, TopicIdBytes), bigEndian: true)) };
            }
            else if (Ascii.Equals(header.NameUtf8, StoredInHeader))
            {
                committed = committed with
                {
                    StoredIn = new LeaderEpoch(BinaryPrimitives.ReadInt32BigEndian(ValueOf(header, sizeof(int)))),
                };
            }
        }
        return committed;
    }

    private static RecordHeader[] HeadersOf(TopicId topicId, LeaderEpoch? storedIn)
    {
        var topic = new RecordHeader(TopicIdHeader, topicId.Value.ToByteArray(bigEndian: true));
        if (storedIn is not { } epoch)
        {
            return [topic];
        }
        byte[] bytes = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, epoch.Value);
        return [topic, new RecordHeader(StoredInHeader, bytes)];
    }

    private static ReadOnlySpan<byte> ValueOf(RecordHeaderView header, int sizeBytes) =>
        header.Value.Span.Length == sizeBytes
            ? header.Value.Span
            : throw new GroupFormatException($"Its header {Encoding.UTF8.GetString(header.NameUtf8)} does not have {sizeBytes} bytes.");
}
