namespace StreamCoord.Groups.Streams;

/// <summary>
/// Decides the partition counts of a topology's repartition topics. The rules and their order are those that Kafka Streams applies under
/// the classic protocol, so an application keeps its topics when it changes the protocol. Pure.
/// </summary>
internal static class PartitionCounts
{
    /// <summary>
    /// Returns the count of each input topic. A repartition topic has the count that it states, or else that of its writers' largest
    /// input; 0 if no source leads to it.
    /// </summary>
    public static Dictionary<string, int> Derive(StreamsTopology topology, Func<string, int> countOfSource)
    {
        Dictionary<string, int> counts = [];
        Dictionary<string, Subtopology> readersOfUnstated = [];
        foreach (Subtopology part in topology.Subtopologies)
        {
            foreach (string source in part.Sources)
            {
                counts[source] = countOfSource(source);
            }
            foreach (StreamsTopic topic in part.Repartitions)
            {
                counts[topic.Name] = topic.Partitions;
                if (topic.Partitions == 0)
                {
                    readersOfUnstated[topic.Name] = part;
                }
            }
        }
        // Largest first, so that the first count to reach a topic is its final one, and each subtopology is visited once.
        var pending = new PriorityQueue<Subtopology, int>(topology.Subtopologies.Select(part => (part, -LargestInput(part, counts))));
        HashSet<string> visited = [];
        while (pending.TryDequeue(out Subtopology? part, out int negated) && negated < 0)
        {
            foreach (string sink in visited.Add(part.Id) ? part.Sinks : [])
            {
                if (readersOfUnstated.Remove(sink, out Subtopology? reader))
                {
                    counts[sink] = -negated;
                    pending.Enqueue(reader, negated);
                }
            }
        }
        return counts;
    }

    /// <summary>Gives joined topics the same count, where it is not stated. Returns an error message if they still differ.</summary>
    public static string? Copartition(StreamsTopology topology, Dictionary<string, int> counts)
    {
        foreach (Subtopology part in topology.Subtopologies)
        {
            foreach (CopartitionGroup group in part.Copartitions)
            {
                ILookup<bool, string> byIsFree = group
                    .Repartitions.Select(index => part.Repartitions[index])
                    .ToLookup(topic => topic.Partitions == 0, topic => topic.Name);
                string[] given = [.. group.Sources.Select(index => part.Sources[index]), .. byIsFree[false]];
                if (given.FirstOrDefault(topic => counts[topic] != counts[given[0]]) is { } other)
                {
                    return $"Topics '{given[0]}' and '{other}' are joined, but have {counts[given[0]]} and {counts[other]} partitions. "
                        + "Repartition one of them in the application.";
                }
                int count = (given.Length > 0 ? given : byIsFree[true]).Select(topic => counts[topic]).DefaultIfEmpty().Max();
                foreach (string topic in byIsFree[true])
                {
                    counts[topic] = count;
                }
            }
        }
        return null;
    }

    /// <summary>The number of a subtopology's tasks, and of its changelogs' partitions.</summary>
    public static int LargestInput(Subtopology part, Dictionary<string, int> counts) => part.Inputs.Max(topic => counts[topic]);
}
