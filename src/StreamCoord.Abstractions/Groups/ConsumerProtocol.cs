namespace StreamCoord.Groups;

/// <summary>
/// Encodes and decodes Kafka's ConsumerProtocolSubscription and ConsumerProtocolAssignment for classic groups. Writes version 0 and reads
/// the version 0 prefix of any version. Input from other members is untrusted: malformed data yields null. Pure.
/// </summary>
internal static class ConsumerProtocol
{
    /// <summary>The protocol type of consumer groups.</summary>
    public const string ProtocolType = "consumer";

    /// <summary>The name of the assignor that all Kafka clients support.</summary>
    public const string RangeAssignor = "range";

    /// <summary>Encodes a subscription.</summary>
    public static byte[] WriteSubscription(IReadOnlyCollection<string> topics)
    {
        var writer = new RecordBytesWriter();
        writer.Int16(0);
        writer.Int32(topics.Count);
        foreach (string topic in topics)
        {
            writer.String(topic);
        }
        writer.Int32(-1);
        return writer.ToArray();
    }

    /// <summary>Decodes the topics of a subscription. Returns null if it is malformed.</summary>
    public static IReadOnlyList<string>? ReadSubscription(ReadOnlySpan<byte> bytes)
    {
        var reader = new EmbeddedReader(bytes);
        short version = reader.Int16();
        string[] topics = reader.Topics();
        return version < 0 || reader.HasFailed ? null : topics;
    }

    /// <summary>Encodes an assignment.</summary>
    public static byte[] WriteAssignment(IEnumerable<TopicPartition> partitions) => EmbeddedAssignment.Write(partitions, version: 0);

    /// <summary>Decodes an assignment. Returns an empty list for empty input and null for malformed input.</summary>
    public static IReadOnlyList<TopicPartition>? ReadAssignment(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return [];
        }
        var reader = new EmbeddedReader(bytes);
        short version = reader.Int16();
        List<TopicPartition> partitions = reader.Partitions();
        return version < 0 || reader.HasFailed || partitions.Exists(partition => partition.Partition < 0) ? null : partitions;
    }
}
