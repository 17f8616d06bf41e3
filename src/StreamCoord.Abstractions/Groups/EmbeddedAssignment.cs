namespace StreamCoord.Groups;

/// <summary>A classic consumer's assignment: Kafka's ConsumerProtocolAssignment. Versions 0 to 3 have the same layout. Immutable.</summary>
/// <param name="Partitions">The partitions.</param>
/// <param name="HasUserData">True if the assignment has assignor-specific user data.</param>
internal sealed record EmbeddedAssignment(IReadOnlyList<TopicPartition> Partitions, bool HasUserData)
{
    private const short NewestVersion = 3;

    /// <summary>Parses an assignment, or returns null if it is malformed. Empty input means that nothing was assigned.</summary>
    public static EmbeddedAssignment? TryRead(ReadOnlySpan<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            return new EmbeddedAssignment([], false);
        }
        var reader = new EmbeddedReader(bytes);
        short version = reader.Int16();
        List<TopicPartition> partitions = reader.Partitions();
        bool hasUserData = !reader.Bytes().IsEmpty;
        return version < 0 || reader.HasFailed ? null : new EmbeddedAssignment(partitions, hasUserData);
    }

    /// <summary>Encodes an assignment without user data, in the consumer's version.</summary>
    public static byte[] Write(IEnumerable<TopicPartition> partitions, short version)
    {
        IGrouping<string, int>[] topics = [.. partitions.GroupBy(partition => partition.Topic, partition => partition.Partition)];
        var writer = new RecordBytesWriter();
        writer.Int16(Math.Min(version, NewestVersion));
        writer.Int32(topics.Length);
        foreach (IGrouping<string, int> topic in topics)
        {
            writer.String(topic.Key);
            writer.Int32(topic.Count());
            foreach (int partition in topic)
            {
                writer.Int32(partition);
            }
        }
        writer.Int32(-1);
        return writer.ToArray();
    }
}
