using System.Text;
using StreamCoord.Groups.Transactions;
using StreamCoord.Transactions;

namespace StreamCoord.Groups.Storage;

/// <summary>
/// Keys and values of <c>__transaction_state</c> as Apache Kafka writes them (TransactionLogKey 0, TransactionLogValue 1), because Kafka's
/// tools read that topic. The layout is from memory. Version 0 is read too. Pure.
/// </summary>
public static class TransactionRecords
{
    private const short KeyVersion = 0;
    private const short OldValueVersion = 0;
    private const short ValueVersion = 1;
    private const uint PreviousProducerIdTag = 0;
    private const uint NextProducerIdTag = 1;
    private const uint ClientVersionTag = 2;
    private const short ClientRaisesEpoch = 2;

    // StreamCoord's extensions. Kafka's tools and older silos skip them.
    private const uint VotePathTag = 1_000;
    private const uint AbortedEpochTag = 1_001;

    /// <summary>The key of a transactional id.</summary>
    public static byte[] Key(string transactionalId)
    {
        var writer = new RecordBytesWriter();
        writer.Int16(KeyVersion);
        writer.String(transactionalId);
        return writer.ToArray();
    }

    /// <summary>Reads a key. Returns null for an unknown record type, which the caller should skip.</summary>
    /// <exception cref="GroupFormatException">The key is malformed.</exception>
    public static string? ReadKey(ReadOnlySpan<byte> key)
    {
        var reader = new RecordSpanReader(key);
        return reader.Int16() == KeyVersion ? reader.String() : null;
    }

    /// <summary>Encodes a transactional id's state.</summary>
    public static byte[] Value(TransactionImage image)
    {
        var writer = new FlexibleBytesWriter();
        writer.Int16(ValueVersion);
        writer.Int64(image.ProducerId);
        writer.Int16(image.ProducerEpoch);
        writer.Int32(image.TimeoutMs);
        writer.Int8((sbyte)image.State);
        WritePartitions(writer, image.Partitions);
        writer.Int64(image.UpdatedMs);
        writer.Int64(image.StartedMs);
        WriteTags(writer, image);
        return writer.ToArray();
    }

    /// <summary>Reads a transactional id's state.</summary>
    /// <exception cref="GroupFormatException">The value is malformed or has a newer version.</exception>
    public static TransactionImage ReadValue(ReadOnlySpan<byte> value)
    {
        var reader = new FlexibleSpanReader(value);
        short version = reader.Int16();
        if (version is not (OldValueVersion or ValueVersion))
        {
            throw new GroupFormatException(
                $"A transaction record has version {version}; this build supports versions up to {ValueVersion}."
            );
        }
        var image = new TransactionImage(
            reader.Int64(),
            reader.Int16(),
            reader.Int32(),
            ReadState(reader.Int8()),
            new HashSet<TopicPartition>(),
            0,
            0
        );
        return version == OldValueVersion ? ReadOldRest(value[reader.At..], image) : ReadRest(ref reader, image);
    }

    private static TransactionState ReadState(sbyte state) =>
        Enum.IsDefined((TransactionState)state)
            ? (TransactionState)state
            : throw new GroupFormatException($"A transaction record has unknown state {state}.");

    private static TransactionImage ReadRest(ref FlexibleSpanReader reader, TransactionImage image)
    {
        image = image with { Partitions = ReadPartitions(ref reader), UpdatedMs = reader.Int64(), StartedMs = reader.Int64() };
        return ReadTags(ref reader, image);
    }

    private static TransactionImage ReadOldRest(ReadOnlySpan<byte> rest, TransactionImage image)
    {
        var reader = new RecordSpanReader(rest);
        return image with { Partitions = ReadOldPartitions(ref reader), UpdatedMs = reader.Int64(), StartedMs = reader.Int64() };
    }

    // Write null rather than an empty list if there is no transaction: Kafka's readers infer the state from it.
    private static void WritePartitions(FlexibleBytesWriter writer, IReadOnlySet<TopicPartition> partitions)
    {
        IGrouping<string, TopicPartition>[] topics =
        [
            .. partitions
                .OrderBy(partition => partition.Partition)
                .GroupBy(partition => partition.Topic)
                .OrderBy(topic => topic.Key, StringComparer.Ordinal),
        ];
        writer.Count(topics.Length == 0 ? null : topics.Length);
        foreach (IGrouping<string, TopicPartition> topic in topics)
        {
            writer.String(topic.Key);
            writer.Count(topic.Count());
            foreach (TopicPartition partition in topic)
            {
                writer.Int32(partition.Partition);
            }
            writer.NoTags();
        }
    }

    private static HashSet<TopicPartition> ReadPartitions(ref FlexibleSpanReader reader)
    {
        HashSet<TopicPartition> partitions = [];
        for (int topics = reader.NullableCount(); topics > 0; topics--)
        {
            string topic = reader.String();
            for (int count = reader.Count(); count > 0; count--)
            {
                partitions.Add(new TopicPartition(topic, reader.Int32()));
            }
            reader.SkipTags();
        }
        return partitions;
    }

    private static HashSet<TopicPartition> ReadOldPartitions(ref RecordSpanReader reader)
    {
        HashSet<TopicPartition> partitions = [];
        int topics = reader.NullableCount();
        for (; topics > 0; topics--)
        {
            string topic = reader.String();
            for (int count = reader.Count(); count > 0; count--)
            {
                partitions.Add(new TopicPartition(topic, reader.Int32()));
            }
        }
        return partitions;
    }

    private static void WriteTags(FlexibleBytesWriter writer, TransactionImage image)
    {
        bool hasPrevious = image.PreviousProducerId != TransactionImage.NoProducer;
        bool hasNext = image.NextProducerId != TransactionImage.NoProducer;
        ReadOnlySpan<bool> tags = [hasPrevious, hasNext, image.RaisesEpoch, image.VotePath is not null, image.AbortedEpoch is not null];
        writer.Varint((uint)tags.Count(true));
        if (hasPrevious)
        {
            WriteTag(PreviousProducerIdTag, image.PreviousProducerId);
        }
        if (hasNext)
        {
            WriteTag(NextProducerIdTag, image.NextProducerId);
        }
        if (image.RaisesEpoch)
        {
            writer.Varint(ClientVersionTag);
            writer.Varint(sizeof(short));
            writer.Int16(ClientRaisesEpoch);
        }
        if (image.VotePath is { } path)
        {
            writer.Tagged(VotePathTag, Encoding.UTF8.GetBytes(path));
        }
        if (image.AbortedEpoch is { } aborted)
        {
            writer.Varint(AbortedEpochTag);
            writer.Varint(sizeof(short));
            writer.Int16(aborted);
        }

        void WriteTag(uint tag, long value)
        {
            writer.Varint(tag);
            writer.Varint(sizeof(long));
            writer.Int64(value);
        }
    }

    private static TransactionImage ReadTags(ref FlexibleSpanReader reader, TransactionImage image)
    {
        for (uint count = reader.Varint(); count > 0; count--)
        {
            uint tag = reader.Varint();
            ReadOnlySpan<byte> bytes = reader.Tagged();
            var field = new FlexibleSpanReader(bytes);
            image = tag switch
            {
                PreviousProducerIdTag => image with { PreviousProducerId = field.Int64() },
                NextProducerIdTag => image with { NextProducerId = field.Int64() },
                ClientVersionTag => image with { RaisesEpoch = field.Int16() >= ClientRaisesEpoch },
                VotePathTag => image with { VotePath = Encoding.UTF8.GetString(bytes) },
                AbortedEpochTag => image with { AbortedEpoch = field.Int16() },
                _ => image,
            };
        }
        return image;
    }
}
