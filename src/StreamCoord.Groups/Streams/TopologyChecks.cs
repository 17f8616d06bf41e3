using StreamCoord.Topics;

namespace StreamCoord.Groups.Streams;

/// <summary>Finds what makes a topology invalid whichever topics exist. Pure.</summary>
internal static class TopologyChecks
{
    /// <summary>Bounds the work of <see cref="PartitionCounts"/>, which is repeated on each change of a topic.</summary>
    public const int SubtopologiesMax = 1_000;

    /// <summary>The most topics, configurations and copartition entries. A large application has a few thousand.</summary>
    public const int ElementsMax = 50_000;

    /// <summary>The most characters in all names and values, so that the topology fits into one record.</summary>
    public const int CharsMax = 2_000_000;

    /// <summary>Every stored task list repeats the id. Kafka Streams uses numbers.</summary>
    private const int IdCharsMax = 100;

    private const int NameCharsShownMax = 300;

    /// <summary>Returns an error message, or null.</summary>
    public static string? Check(StreamsTopology topology) =>
        CheckSize(topology.Subtopologies)
        ?? topology.Topics.Select(CheckName).FirstOrDefault(problem => problem is not null)
        ?? CheckUnique(topology.Subtopologies.Select(part => part.Id), "Subtopology")
        ?? CheckUnique(topology.Subtopologies.SelectMany(part => part.Inputs), "Input topic")
        ?? topology.Subtopologies.Select(Check).FirstOrDefault(problem => problem is not null)
        ?? CheckRepartitions(topology);

    private static string? CheckSize(IReadOnlyList<Subtopology> parts)
    {
        if (parts.Count > SubtopologiesMax)
        {
            return $"It has {parts.Count} subtopologies, and the limit is {SubtopologiesMax}. Split the application.";
        }
        (long elements, long chars) = (0, 0);
        foreach (string text in parts.SelectMany(TextsOf))
        {
            (elements, chars) = (elements + 1, chars + text.Length);
        }
        elements += parts.SelectMany(part => part.Copartitions).Sum(group => 1L + group.Sources.Count + group.Repartitions.Count);
        return elements > ElementsMax || chars > CharsMax
            ? $"It has {elements} topics and settings with {chars} characters, and the limits are {ElementsMax} and {CharsMax}. "
                + "Split the application."
            : null;
    }

    private static IEnumerable<string> TextsOf(Subtopology part) =>
        part
            .Repartitions.Concat(part.Changelogs)
            .SelectMany(topic => topic.Configs.Select(config => config.Key + config.Value).Append(topic.Name))
            .Concat(part.Sources)
            .Concat(part.Sinks)
            .Append(part.Id);

    private static string? CheckName(string topic) =>
        TopicName.Check(topic) is { } problem ? $"'{topic[..Math.Min(topic.Length, NameCharsShownMax)]}' is not a topic name. {problem}"
        : TopicName.IsInternal(topic) ? $"'{topic}' is an internal topic of the cluster."
        : null;

    private static string? CheckUnique(IEnumerable<string> names, string kind) =>
        names.CountBy(name => name).FirstOrDefault(each => each.Value > 1).Key is { } twice ? $"{kind} '{twice}' occurs twice." : null;

    private static string? Check(Subtopology part)
    {
        if (part.Id.Length > IdCharsMax)
        {
            return $"A subtopology's id has more than {IdCharsMax} characters.";
        }
        if (!part.Inputs.Any())
        {
            return $"Subtopology '{part.Id}' has no source topics.";
        }
        if (part.Changelogs.FirstOrDefault(topic => topic.Partitions != 0) is { } changelog)
        {
            return $"Changelog topic '{changelog.Name}' has a partition count, but it always gets that of its subtopology.";
        }
        if (part.Repartitions.FirstOrDefault(topic => topic.Partitions is < 0 or > CreateTopicRequest.PartitionCountMax) is { } topic)
        {
            return $"Repartition topic '{topic.Name}' must have 1 to {CreateTopicRequest.PartitionCountMax} partitions.";
        }
        return part.Copartitions.All(group => Fit(group.Sources, part.Sources.Count) && Fit(group.Repartitions, part.Repartitions.Count))
            ? null
            : $"A copartition group of subtopology '{part.Id}' refers to a topic that the subtopology does not read.";

        static bool Fit(IReadOnlyList<short> indexes, int count) => indexes.All(index => index >= 0 && index < count);
    }

    private static string? CheckRepartitions(StreamsTopology topology)
    {
        Dictionary<string, int> counts = PartitionCounts.Derive(topology, _ => 1);
        HashSet<string> written = [.. topology.Subtopologies.SelectMany(part => part.Sinks)];
        return topology
            .Subtopologies.SelectMany(part => part.Repartitions)
            .Where(topic => !written.Contains(topic.Name) || counts[topic.Name] == 0)
            .Select(topic => $"No source topic leads to repartition topic '{topic.Name}'.")
            .FirstOrDefault();
    }
}
