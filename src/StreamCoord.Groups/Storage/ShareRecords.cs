using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Shares;
using StreamCoord.Shares;

namespace StreamCoord.Groups.Storage;

/// <summary>
/// A record of a share group: a page of a partition, or one of the two that <see cref="ShareRecords"/> numbers. A null value deletes it.
/// </summary>
public sealed record ShareRecord(TopicIdPartition Partition, long Page, byte[]? Value);

/// <summary>The records of share groups in <c>__consumer_offsets</c> (ADR 0037). Stateless.</summary>
public static class ShareRecords
{
    internal const long HeadPage = -1;
    internal const long GroupPage = -2;

    // Far above Kafka's record types. Readers skip the types that they do not know.
    private const short KeyType = 1_000;
    private const short ValueVersion = 0;

    /// <summary>Encodes a record's key.</summary>
    public static byte[] Key(string groupId, ShareRecord record)
    {
        var writer = new FlexibleBytesWriter();
        writer.Int16(KeyType);
        writer.String(groupId);
        writer.Uuid(record.Partition.TopicId.Value);
        writer.Int32(record.Partition.Partition);
        writer.Int64(record.Page);
        return writer.ToArray();
    }

    /// <summary>Decodes a record; null if it has another type. An empty value is a tombstone.</summary>
    /// <exception cref="GroupFormatException">The key is malformed.</exception>
    public static (string GroupId, ShareRecord Record)? Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        var reader = new FlexibleSpanReader(key);
        return reader.Int16() != KeyType
            ? null
            : (
                reader.String(),
                new ShareRecord(new(new TopicId(reader.Uuid()), reader.Int32()), reader.Int64(), value.IsEmpty ? null : value.ToArray())
            );
    }

    internal static ShareRecord Head(TopicIdPartition partition, StoredHead stored)
    {
        FlexibleBytesWriter writer = BeginValue();
        writer.Uuid(stored.Writer);
        writer.Int64(stored.Version);
        writer.Int32(stored.PartitionCount);
        writer.Int64(stored.Head.End);
        writer.Int64(stored.Head.Retries);
        writer.Int64(stored.Head.Failures);
        writer.Int8((sbyte)(stored.Head.IsArchiving ? 1 : 0));
        return new(partition, HeadPage, writer.ToArray());
    }

    internal static StoredHead ReadHead(ReadOnlySpan<byte> value)
    {
        FlexibleSpanReader reader = OpenValue(value);
        return new(
            reader.Uuid(),
            reader.Int64(),
            reader.Int32(),
            new ShareHead(reader.Int64(), reader.Int64(), reader.Int64(), reader.Int8() != 0)
        );
    }

    internal static FlexibleBytesWriter BeginValue()
    {
        var writer = new FlexibleBytesWriter();
        writer.Int16(ValueVersion);
        return writer;
    }

    internal static FlexibleSpanReader OpenValue(ReadOnlySpan<byte> value)
    {
        var reader = new FlexibleSpanReader(value);
        short version = reader.Int16();
        return version == ValueVersion
            ? reader
            : throw new GroupFormatException($"A share group record has version {version}; this build supports version {ValueVersion}.");
    }
}
