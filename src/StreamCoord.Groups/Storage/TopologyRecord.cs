namespace StreamCoord.Groups.Storage;

/// <summary>Encodes a topology as Kafka's StreamsGroupTopologyValue, after its version. Pure.</summary>
internal static class TopologyRecord
{
    /// <summary>Whether two topologies are the same. Instances of one application may list a topic's configurations in any order.</summary>
    public static bool AreEqual(StreamsTopology left, StreamsTopology right) => Normalize(left).AsSpan().SequenceEqual(Normalize(right));

    public static void Write(FlexibleBytesWriter writer, StreamsTopology topology)
    {
        writer.Int32(topology.Epoch);
        writer.Structs(topology.Subtopologies, part =>
        {
            writer.String(part.Id);
            writer.Array(part.Sources, writer.String);
            WriteNoPatterns(writer);
            WriteTopics(writer, part.Changelogs);
            writer.Array(part.Sinks, writer.String);
            WriteTopics(writer, part.Repartitions);
            writer.Structs(part.Copartitions, group =>
            {
                writer.Array(group.Sources, writer.Int16);
                WriteNoPatterns(writer);
                writer.Array(group.Repartitions, writer.Int16);
            });
        });
        writer.NoTags();
    }

    public static StreamsTopology Read(ref FlexibleSpanReader reader) => new(reader.Int32(), reader.Structs(ReadSubtopology));

    /// <summary>Writes configurations or tags.</summary>
    public static void WritePairs(FlexibleBytesWriter writer, IReadOnlyList<KeyValuePair<string, string>> pairs) =>
        writer.Structs(pairs, pair =>
        {
            writer.String(pair.Key);
            writer.String(pair.Value);
        });

    public static KeyValuePair<string, string>[] ReadPairs(ref FlexibleSpanReader reader) =>
        reader.Structs(static (ref pair) => KeyValuePair.Create(pair.String(), pair.String()));

    // Leaves out the copartition groups, whose indexes depend on the order. They follow from the rest in any real application.
    private static byte[] Normalize(StreamsTopology topology)
    {
        IEnumerable<Subtopology> parts = topology.Subtopologies.Select(part => new Subtopology(
            part.Id,
            [.. part.Sources.Order(StringComparer.Ordinal)],
            Sort(part.Repartitions),
            [.. part.Sinks.Order(StringComparer.Ordinal)],
            Sort(part.Changelogs),
            []
        ));
        var writer = new FlexibleBytesWriter();
        Write(writer, topology with { Subtopologies = [.. parts.OrderBy(part => part.Id, StringComparer.Ordinal)] });
        return writer.ToArray();

        static StreamsTopic[] Sort(IEnumerable<StreamsTopic> topics) =>
            [
                .. topics
                    .OrderBy(topic => topic.Name, StringComparer.Ordinal)
                    .Select(topic => topic with { Configs = [.. topic.Configs.OrderBy(config => config.Key, StringComparer.Ordinal)] }),
            ];
    }

    private static void WriteNoPatterns(FlexibleBytesWriter writer) => writer.Count(0);

    private static void WriteTopics(FlexibleBytesWriter writer, IReadOnlyList<StreamsTopic> topics) => writer.Structs(topics, topic =>
        {
            writer.String(topic.Name);
            writer.Int32(topic.Partitions);
            writer.Int16(topic.ReplicationFactor);
            WritePairs(writer, topic.Configs);
        });

    private static Subtopology ReadSubtopology(ref FlexibleSpanReader reader)
    {
        (string id, string[] sources) = (reader.String(), ReadNames(ref reader));
        ReadNoPatterns(ref reader);
        (StreamsTopic[] changelogs, string[] sinks) = (reader.Structs(ReadTopic), ReadNames(ref reader));
        return new Subtopology(id, sources, reader.Structs(ReadTopic), sinks, changelogs, reader.Structs(ReadCopartition));
    }

    private static CopartitionGroup ReadCopartition(ref FlexibleSpanReader reader)
    {
        short[] sources = reader.Array(static (ref index) => index.Int16());
        ReadNoPatterns(ref reader);
        return new CopartitionGroup(sources, reader.Array(static (ref index) => index.Int16()));
    }

    private static StreamsTopic ReadTopic(ref FlexibleSpanReader reader) =>
        new(reader.String(), reader.Int32(), reader.Int16(), ReadPairs(ref reader));

    private static string[] ReadNames(ref FlexibleSpanReader reader) => reader.Array(static (ref name) => name.String());

    private static void ReadNoPatterns(ref FlexibleSpanReader reader)
    {
        if (reader.Count() > 0)
        {
            throw new GroupFormatException("A stored topology has patterns of topics, which this build does not support.");
        }
    }
}
