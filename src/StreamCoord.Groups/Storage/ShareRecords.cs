using StreamCoord.Groups.Consumer;
using StreamCoord.Groups.Shares;
using StreamCoord.Shares;

namespace StreamCoord.Groups.Storage;

/// <summary>
/// A record of a share group: a page of a partition, or one of the two that <see cref="ShareRecords"/> numbers. A null value deletes it.
/// </summary>
public sealed record ShareRecord(TopicIdPartition Partition, long Page, byte[]? Value)
{
    /// <summary>True for the completion of a record in a transaction. <see cref="Page"/> is then that record's offset.</summary>
    public bool IsCompletion { get; init; }
}

/// <summary>The records of share groups in <c>__consumer_offsets</c> (ADR 0037). Stateless.</summary>
public static class ShareRecords
{
    internal const long HeadPage = -1;
    internal const long GroupPage = -2;

    // Far above Kafka's record types. Readers skip the types that they do not know.
    private const short KeyType = 1_000;
    private const short CompletionKeyType = 1_001;
    private const short ValueVersion = 0;

    /// <summary>Encodes a record's key.</summary>
    public static byte[] Key(string groupId, ShareRecord record)
    {
        var writer = new FlexibleBytesWriter();
        writer.Int16(record.IsCompletion ? CompletionKeyType : KeyType);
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
        short type = reader.Int16();
        return type is not (KeyType or CompletionKeyType)
            ? null
            : (
                reader.String(),
                new ShareRecord(new(new TopicId(reader.Uuid()), reader.Int32()), reader.Int64(), value.IsEmpty ? null : value.ToArray())
                {
                    IsCompletion = type == CompletionKeyType,
                }
            );
    }

    /// <summary>The record that completes an offset if its transaction commits.</summary>
    public static ShareRecord Completion(TopicIdPartition partition, long offset) =>
        new(partition, offset, BeginValue().ToArray()) { IsCompletion = true };

    // Older silos write only the version, and read nothing of the value.
    internal static ShareRecord Group(IEnumerable<KeyValuePair<string, TopicId>> followed)
    {
        FlexibleBytesWriter writer = BeginValue();
        foreach ((string name, TopicId topicId) in followed)
        {
            writer.String(name);
            writer.Uuid(topicId.Value);
        }
        return new(default, GroupPage, writer.ToArray());
    }

    internal static Dictionary<string, TopicId> ReadFollowed(ReadOnlySpan<byte> value)
    {
        Dictionary<string, TopicId> followed = [];
        for (FlexibleSpanReader reader = OpenValue(value); reader.At < value.Length; )
        {
            followed[reader.String()] = new TopicId(reader.Uuid());
        }
        return followed;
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
        writer.Int64(stored.Head.Start);
        writer.Varint((uint)stored.Head.Unfinished);
        writer.Varint((uint)stored.Head.Undated);
        writer.Int64(stored.Head.Completed);
        writer.Int64(stored.Head.Purged);
        writer.Int64(stored.Head.Dropped);
        writer.Int64(stored.Head.Deleted);
        writer.Int64(stored.Head.DroppedMs);
        writer.Int64(stored.Head.DeletedMs);
        if (stored.Head.StoredIn is { } epoch)
        {
            writer.Int32(epoch.Value);
        }
        return new(partition, HeadPage, writer.ToArray());
    }

    internal static StoredHead ReadHead(ReadOnlySpan<byte> value)
    {
        FlexibleSpanReader reader = OpenValue(value);
        (Guid writer, long version, int partitionCount) = (reader.Uuid(), reader.Int64(), reader.Int32());
        var head = new ShareHead(reader.Int64(), reader.Int64(), reader.Int64(), reader.Int8() != 0);
        // Older silos end the value here, and ignore the rest.
        if (reader.At < value.Length)
        {
            head = head with
            {
                Start = reader.Int64(),
                Unfinished = (int)reader.Varint(),
                Undated = (int)reader.Varint(),
                Completed = reader.Int64(),
                Purged = reader.Int64(),
                Dropped = reader.Int64(),
                Deleted = reader.Int64(),
                DroppedMs = reader.Int64(),
                DeletedMs = reader.Int64(),
                StoredIn = reader.At < value.Length ? new LeaderEpoch(reader.Int32()) : null,
            };
        }
        return new(writer, version, partitionCount, head);
    }

    internal static FlexibleBytesWriter BeginValue(short version = ValueVersion)
    {
        var writer = new FlexibleBytesWriter();
        writer.Int16(version);
        return writer;
    }

    internal static FlexibleSpanReader OpenValue(ReadOnlySpan<byte> value, short expected = ValueVersion)
    {
        var reader = new FlexibleSpanReader(value);
        short version = reader.Int16();
        return version == expected
            ? reader
            : throw new GroupFormatException($"A share group record has version {version}; this build supports version {expected}.");
    }
}
