using System.Buffers.Binary;
using System.Text;

namespace StreamCoord.Log;

/// <summary>An offset in a partition, and the leader epoch that belongs to it.</summary>
/// <param name="Partition">The partition index.</param>
/// <param name="Offset">The offset.</param>
/// <param name="Epoch">The leader epoch.</param>
public readonly record struct PartitionMark(int Partition, Offset Offset, LeaderEpoch Epoch);

/// <summary>
/// Marks in a topic's partitions on one silo, such as their high watermarks. Immutable. Layout: docs/internals/log-files.md.
/// </summary>
/// <param name="TopicId">The topic id.</param>
/// <param name="Name">The topic's name for messages at startup, before the metadata is available; may be empty.</param>
/// <param name="Partitions">The marks.</param>
public sealed record TopicMarks(TopicId TopicId, string Name, IReadOnlyList<PartitionMark> Partitions)
{
    private const int TopicSizeBytes = 22;
    private const int PartitionSizeBytes = 16;

    /// <summary>Serializes the marks of several topics.</summary>
    public static byte[] ToBytes(IReadOnlyList<TopicMarks> topics)
    {
        byte[] content = new byte[
            topics.Sum(topic => TopicSizeBytes + Encoding.UTF8.GetByteCount(topic.Name) + topic.Partitions.Count * PartitionSizeBytes)
        ];
        Span<byte> rest = content;
        foreach (TopicMarks topic in topics)
        {
            int nameBytes = Encoding.UTF8.GetBytes(topic.Name, rest[TopicSizeBytes..]);
            topic.TopicId.Value.TryWriteBytes(rest, bigEndian: true, out _);
            BinaryPrimitives.WriteInt32BigEndian(rest[16..], topic.Partitions.Count);
            BinaryPrimitives.WriteInt16BigEndian(rest[20..], (short)nameBytes);
            rest = rest[(TopicSizeBytes + nameBytes)..];
            foreach (PartitionMark mark in topic.Partitions)
            {
                BinaryPrimitives.WriteInt32BigEndian(rest, mark.Partition);
                BinaryPrimitives.WriteInt32BigEndian(rest[4..], mark.Epoch.Value);
                BinaryPrimitives.WriteInt64BigEndian(rest[8..], mark.Offset.Value);
                rest = rest[PartitionSizeBytes..];
            }
        }
        return content;
    }

    /// <summary>Reads the output of <see cref="ToBytes"/>.</summary>
    public static IReadOnlyList<TopicMarks> Parse(ReadOnlySpan<byte> rest)
    {
        List<TopicMarks> topics = [];
        while (!rest.IsEmpty)
        {
            var marks = new PartitionMark[BinaryPrimitives.ReadInt32BigEndian(rest[16..])];
            int nameBytes = BinaryPrimitives.ReadInt16BigEndian(rest[20..]);
            string name = Encoding.UTF8.GetString(rest.Slice(TopicSizeBytes, nameBytes));
            topics.Add(new TopicMarks(new TopicId(new Guid(rest[..16], bigEndian: true)), name, marks));
            rest = rest[(TopicSizeBytes + nameBytes)..];
            for (int i = 0; i < marks.Length; i++)
            {
                marks[i] = new PartitionMark(
                    BinaryPrimitives.ReadInt32BigEndian(rest),
                    new Offset(BinaryPrimitives.ReadInt64BigEndian(rest[8..])),
                    new LeaderEpoch(BinaryPrimitives.ReadInt32BigEndian(rest[4..]))
                );
                rest = rest[PartitionSizeBytes..];
            }
        }
        return topics;
    }
}
