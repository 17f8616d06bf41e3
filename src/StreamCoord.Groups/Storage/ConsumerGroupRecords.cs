using System.Buffers.Binary;
using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Storage;

/// <summary>
/// Encodes KIP-848 groups in <c>__consumer_offsets</c>, in Kafka's formats: ConsumerGroupMetadata (3), ConsumerGroupMemberMetadata (5),
/// ConsumerGroupTargetAssignmentMetadata (6), ConsumerGroupTargetAssignmentMember (7) and ConsumerGroupCurrentMemberAssignment (8), all
/// version 0. Unknown tagged fields are skipped. Pure.
/// </summary>
/// <remarks>
/// The value layouts of 3, 5, 7 and 8 were checked against Kafka's schemas; that of 6 and the member state numbers were written from
/// memory. The metadata hash in 3 (KIP-1101) uses a different algorithm, so Kafka would see a topic change and bump the epoch.
/// ConsumerGroupPartitionMetadata (4), which the hash replaced in Kafka 4.1, is never written and is skipped.
/// </remarks>
public static class ConsumerGroupRecords
{
    private const short GroupKey = 3;
    private const short MemberKey = 5;
    private const short TargetEpochKey = 6;
    private const short TargetKey = 7;
    private const short ProgressKey = 8;
    private const short ValueVersion = 0;
    private const uint TopicsHashTag = 0;
    private const uint ClassicTraitsTag = 0;
    private const uint AssignmentEpochsTag = 0;

    /// <summary>Our own field, far above Kafka's.</summary>
    private const uint SubscriberTag = 10_000;

    private const sbyte IsThere = 1;

    /// <summary>The key of a change.</summary>
    public static byte[] Key(string groupId, ConsumerGroupChange change)
    {
        (short kind, string? memberId) = change switch
        {
            GroupEpochChange => (GroupKey, (string?)null),
            SubscriptionChange subscription => (MemberKey, subscription.MemberId),
            TargetEpochChange => (TargetEpochKey, null),
            TargetChange target => (TargetKey, target.MemberId),
            ProgressChange progress => (ProgressKey, progress.MemberId),
            _ => throw new ArgumentOutOfRangeException(nameof(change)),
        };
        return GroupRecords.Key(kind, groupId, memberId);
    }

    /// <summary>Encodes the value of a change; null for a tombstone.</summary>
    public static byte[]? Value(ConsumerGroupChange change) =>
        change switch
        {
            GroupEpochChange { Value: { } mark } => Write(writer => WriteMark(writer, mark)),
            SubscriptionChange { Value: { } subscription } => Write(writer => WriteSubscription(writer, subscription)),
            TargetEpochChange { Value: { } epoch } => Write(writer =>
            {
                writer.Int32(epoch.Value);
                writer.NoTags();
            }),
            TargetChange { Value: { } target } => Write(writer =>
            {
                WritePartitions(writer, target);
                writer.NoTags();
            }),
            ProgressChange { Value: { } progress } => Write(writer => WriteProgress(writer, progress)),
            _ => null,
        };

    /// <summary>Reads a record of a consumer group; null when its key is of another kind.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The value.</param>
    /// <param name="isForgotten">True for a tombstone.</param>
    /// <exception cref="GroupFormatException">The record is malformed or has a newer version.</exception>
    public static (string GroupId, ConsumerGroupChange Change)? Read(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, bool isForgotten)
    {
        var keys = new RecordSpanReader(key);
        short kind = keys.Int16();
        if (kind is not (GroupKey or MemberKey or TargetEpochKey or TargetKey or ProgressKey))
        {
            return null;
        }
        string groupId = keys.String();
        string memberId = kind is GroupKey or TargetEpochKey ? "" : keys.String();
        var values = new FlexibleSpanReader(value);
        if (!isForgotten && values.Int16() is var version && version != ValueVersion)
        {
            throw new GroupFormatException($"A consumer group record has version {version}; this build supports version {ValueVersion}.");
        }
        return (
            groupId,
            kind switch
            {
                GroupKey => new GroupEpochChange(isForgotten ? null : ReadMark(ref values)),
                MemberKey => new SubscriptionChange(memberId, isForgotten ? null : ReadSubscription(ref values)),
                TargetEpochKey => new TargetEpochChange(isForgotten ? null : new GroupEpoch(values.Int32())),
                TargetKey => new TargetChange(memberId, isForgotten ? null : ReadPartitions(ref values, assignedAt: null)),
                _ => new ProgressChange(memberId, isForgotten ? null : ReadProgress(ref values)),
            }
        );
    }

    private static byte[] Write(Action<FlexibleBytesWriter> write)
    {
        var writer = new FlexibleBytesWriter();
        writer.Int16(ValueVersion);
        write(writer);
        return writer.ToArray();
    }

    private static void WriteMark(FlexibleBytesWriter writer, GroupMark mark)
    {
        writer.Int32(mark.Epoch.Value);
        if (mark.TopicsHash == 0)
        {
            writer.NoTags();
            return;
        }
        Span<byte> hash = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(hash, mark.TopicsHash);
        writer.Varint(1);
        writer.Tagged(TopicsHashTag, hash);
    }

    private static GroupMark ReadMark(ref FlexibleSpanReader reader)
    {
        var epoch = new GroupEpoch(reader.Int32());
        ReadOnlySpan<byte> hash = reader.Tag(TopicsHashTag);
        return hash.Length is 0 or sizeof(long)
            ? new GroupMark(epoch, hash.Length == 0 ? 0 : BinaryPrimitives.ReadInt64BigEndian(hash))
            : throw new GroupFormatException($"The hash of a group's topics has {hash.Length} bytes.");
    }

    private static void WriteSubscription(FlexibleBytesWriter writer, MemberSubscription subscription)
    {
        writer.String(subscription.InstanceId);
        writer.String(subscription.RackId);
        writer.String(subscription.ClientId);
        writer.String(subscription.ClientHost);
        writer.Count(subscription.TopicNames.Count);
        foreach (string name in subscription.TopicNames)
        {
            writer.String(name);
        }
        writer.String(subscription.TopicPattern);
        writer.Int32(subscription.RebalanceTimeoutMs);
        writer.String(subscription.Assignor);
        // A classic member has no pattern, so there is at most one tagged field.
        if (subscription.Classic is { } classic)
        {
            writer.Varint(1);
            writer.Tagged(ClassicTraitsTag, ToBytes(classic));
        }
        else if (subscription.Subscriber is { } client)
        {
            writer.Varint(1);
            writer.Tagged(SubscriberTag, ToBytes(client));
        }
        else
        {
            writer.NoTags();
        }
    }

    private static byte[] ToBytes(Subscriber client)
    {
        var writer = new FlexibleBytesWriter();
        writer.String(client.Principal);
        writer.String(client.Host);
        writer.Array(client.ClaimedRoles, writer.String);
        return writer.ToArray();
    }

    private static Subscriber? ReadSubscriber(ReadOnlySpan<byte> bytes)
    {
        var reader = new FlexibleSpanReader(bytes);
        return bytes.IsEmpty ? null : new(reader.String(), reader.String(), reader.Array((ref roles) => roles.String()));
    }

    private static byte[] ToBytes(ClassicTraits classic)
    {
        var writer = new FlexibleBytesWriter();
        writer.Int8(IsThere);
        writer.Int32(classic.SessionTimeoutMs);
        writer.Count(classic.Protocols.Count);
        foreach (GroupProtocol protocol in classic.Protocols)
        {
            writer.String(protocol.Name);
            writer.Bytes(protocol.Metadata.Span);
            writer.NoTags();
        }
        writer.NoTags();
        return writer.ToArray();
    }

    private static ClassicTraits? ReadClassic(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return null;
        }
        var reader = new FlexibleSpanReader(bytes);
        if (reader.Int8() != IsThere)
        {
            return null;
        }
        int sessionTimeoutMs = reader.Int32();
        var protocols = new GroupProtocol[reader.Count()];
        for (int i = 0; i < protocols.Length; i++)
        {
            protocols[i] = new GroupProtocol(reader.String(), reader.Bytes().ToArray());
            reader.SkipTags();
        }
        return protocols.Length > 0
            ? new ClassicTraits(sessionTimeoutMs, protocols)
            : throw new GroupFormatException("A classic member's record lists no protocols.");
    }

    private static MemberSubscription ReadSubscription(ref FlexibleSpanReader reader)
    {
        (string? instanceId, string? rackId, string clientId, string clientHost) = (
            reader.NullableString(),
            reader.NullableString(),
            reader.String(),
            reader.String()
        );
        string[] names = new string[reader.Count()];
        for (int i = 0; i < names.Length; i++)
        {
            names[i] = reader.String();
        }
        var subscription = new MemberSubscription
        {
            InstanceId = instanceId,
            RackId = rackId,
            ClientId = clientId,
            ClientHost = clientHost,
            TopicNames = names,
            TopicPattern = reader.NullableString(),
            RebalanceTimeoutMs = reader.Int32(),
            Assignor = reader.NullableString(),
        };
        FlexibleSpanReader sameTags = reader;
        return subscription with
        {
            Classic = ReadClassic(reader.Tag(ClassicTraitsTag)),
            Subscriber = ReadSubscriber(sameTags.Tag(SubscriberTag)),
        };
    }

    private static void WriteProgress(FlexibleBytesWriter writer, MemberProgress progress)
    {
        writer.Int32(progress.Epoch.Value);
        writer.Int32(progress.PreviousEpoch.Value);
        writer.Int8((sbyte)progress.State);
        WritePartitions(writer, progress.Assigned, progress);
        WritePartitions(writer, progress.Revoking, progress);
        writer.NoTags();
    }

    private static MemberProgress ReadProgress(ref FlexibleSpanReader reader)
    {
        (var epoch, var previous) = (new GroupEpoch(reader.Int32()), new GroupEpoch(reader.Int32()));
        var state = (MemberState)reader.Int8();
        Dictionary<TopicIdPartition, GroupEpoch> assignedAt = [];
        return Enum.IsDefined(state)
            ? new MemberProgress(epoch, previous, state, ReadPartitions(ref reader, assignedAt), ReadPartitions(ref reader, assignedAt))
            {
                AssignedAt = assignedAt,
            }
            : throw new GroupFormatException($"A member of a group has the state {(int)state}, which this build does not know.");
    }

    private static void WritePartitions(FlexibleBytesWriter writer, PartitionSet partitions, MemberProgress? holder = null)
    {
        IReadOnlyList<TopicPartitions> topics = partitions.ToTopics();
        writer.Count(topics.Count);
        foreach (TopicPartitions topic in topics)
        {
            writer.Uuid(topic.TopicId.Value);
            writer.Array(topic.Partitions, writer.Int32);
            if (holder is null)
            {
                writer.NoTags();
                continue;
            }
            var epochs = new FlexibleBytesWriter();
            epochs.Array(topic.Partitions, partition => epochs.Int32(holder.HeldSince(new(topic.TopicId, partition))!.Value.Value));
            writer.Varint(1);
            writer.Tagged(AssignmentEpochsTag, epochs.ToArray());
        }
    }

    private static PartitionSet ReadPartitions(ref FlexibleSpanReader reader, Dictionary<TopicIdPartition, GroupEpoch>? assignedAt)
    {
        List<TopicIdPartition> partitions = [];
        for (int topics = reader.Count(); topics > 0; topics--)
        {
            var topicId = new TopicId(reader.Uuid());
            int first = partitions.Count;
            for (int left = reader.Count(); left > 0; left--)
            {
                partitions.Add(new TopicIdPartition(topicId, reader.Int32()));
            }
            ReadOnlySpan<byte> tagged = reader.Tag(AssignmentEpochsTag);
            var epochs = new FlexibleSpanReader(tagged);
            if (assignedAt is not null && !tagged.IsEmpty && epochs.NullableCount() == partitions.Count - first)
            {
                foreach (TopicIdPartition partition in partitions.Skip(first))
                {
                    assignedAt[partition] = new GroupEpoch(epochs.Int32());
                }
            }
        }
        return PartitionSet.From(partitions);
    }
}
