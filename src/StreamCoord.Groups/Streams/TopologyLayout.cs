using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Streams;

/// <summary>A valid topology applied to the topics that exist: its tasks, or the reason why it has none. Immutable.</summary>
internal sealed class TopologyLayout
{
    /// <summary>The most active tasks of a group, so that its assignment fits into one batch of records.</summary>
    public const int TasksMax = 100_000;

    private const int NamesShownMax = 5;

    private readonly Dictionary<string, Subtopology> _parts;
    private readonly Dictionary<string, Subtopology> _readers;
    private readonly Dictionary<string, int> _counts = [];

    public TopologyLayout(StreamsTopology topology, TopicImage image)
    {
        (Topology, TopicsHash) = (topology, image.Hash(topology.Topics));
        _parts = topology.Subtopologies.ToDictionary(part => part.Id);
        _readers = topology.Subtopologies.SelectMany(part => part.Inputs, (part, topic) => (topic, part)).ToDictionary();
        string[] absent = [.. topology.Subtopologies.SelectMany(part => part.Sources).Where(topic => image.Find(topic) is null)];
        if (absent.Length > 0)
        {
            Problem = new(StreamsStatusCode.MissingSourceTopics, $"Source topics are missing: {Enumerate(absent)}. Create them.");
            return;
        }
        _counts = PartitionCounts.Derive(topology, source => image.Find(source)!.PartitionCount);
        if ((PartitionCounts.Copartition(topology, _counts) ?? CheckTaskCount()) is { } conflict)
        {
            Problem = new(StreamsStatusCode.IncorrectlyPartitionedTopics, conflict);
            return;
        }
        Topology = topology with { Subtopologies = [.. topology.Subtopologies.Select(WithCounts)] };
        // A store that is read from a source topic can have that topic as its changelog.
        StreamsTopic[] needed =
        [
            .. Topology
                .Subtopologies.SelectMany(part => part.Repartitions.Concat(part.Changelogs.Where(log => !_readers.ContainsKey(log.Name))))
                .DistinctBy(topic => topic.Name),
        ];
        if (needed.Select(topic => CheckCount(topic, image.Find(topic.Name))).FirstOrDefault(problem => problem is not null) is { } wrong)
        {
            Problem = new(StreamsStatusCode.IncorrectlyPartitionedTopics, wrong);
            return;
        }
        MissingTopics = [.. needed.Where(topic => image.Find(topic.Name) is null)];
        if (MissingTopics.Count > 0)
        {
            string names = Enumerate([.. MissingTopics.Select(topic => topic.Name)]);
            Problem = new(StreamsStatusCode.MissingInternalTopics, $"Internal topics are missing: {names}.");
        }
    }

    /// <summary>The topology, with the partition counts of its internal topics if the source topics decide them.</summary>
    public StreamsTopology Topology { get; }

    /// <summary>Changes when one of the topology's topics is created, deleted or given more partitions.</summary>
    public long TopicsHash { get; }

    /// <summary>Why there are no tasks, or null.</summary>
    public StreamsStatus? Problem { get; }

    /// <summary>The internal topics to create. Empty while there is another problem.</summary>
    public IReadOnlyList<StreamsTopic> MissingTopics { get; } = [];

    /// <summary>The active tasks.</summary>
    public IEnumerable<StreamsTask> Tasks =>
        from part in Problem is null ? Topology.Subtopologies : []
        from partition in Enumerable.Range(0, PartitionCounts.LargestInput(part, _counts))
        select new StreamsTask(part.Id, partition);

    /// <summary>Whether the task's subtopology exists. Its partition may be gone, if a topic was created again with fewer.</summary>
    public bool Knows(StreamsTask task) => task.Partition >= 0 && _parts.ContainsKey(task.Subtopology);

    /// <summary>Whether a task has state that a standby could keep.</summary>
    public bool HasState(StreamsTask task) => _parts[task.Subtopology].Changelogs.Count > 0;

    /// <summary>The partitions that a task reads.</summary>
    public IEnumerable<TopicPartition> InputsOf(StreamsTask task) =>
        from topic in _parts.GetValueOrDefault(task.Subtopology)?.Inputs ?? []
        where task.Partition < _counts.GetValueOrDefault(topic)
        select new TopicPartition(topic, task.Partition);

    public bool Reads(string topic) => _readers.ContainsKey(topic);

    /// <summary>The active task that reads a partition; null if the topic is not an input.</summary>
    public StreamsTask? FindReader(TopicPartition partition) =>
        _readers.TryGetValue(partition.Topic, out Subtopology? part) ? new StreamsTask(part.Id, partition.Partition) : null;

    private string? CheckTaskCount() =>
        _parts.Values.Sum(part => (long)PartitionCounts.LargestInput(part, _counts)) is > TasksMax and var count
            ? $"The topics' partitions make {count} tasks, and the limit is {TasksMax}. Use fewer partitions, or split the application."
            : null;

    private Subtopology WithCounts(Subtopology part)
    {
        int taskCount = PartitionCounts.LargestInput(part, _counts);
        return part with
        {
            Repartitions = [.. part.Repartitions.Select(topic => topic with { Partitions = _counts[topic.Name] })],
            Changelogs = [.. part.Changelogs.Select(topic => topic with { Partitions = taskCount })],
        };
    }

    private static string? CheckCount(StreamsTopic needed, ImageTopic? existing) =>
        existing is null || existing.PartitionCount == needed.Partitions
            ? null
            : $"Internal topic '{needed.Name}' has {existing.PartitionCount} partitions, but the source topics need {needed.Partitions}. "
                + "Reset the application, so that its internal topics are created again.";

    private static string Enumerate(string[] names) =>
        string.Join(", ", names.Take(NamesShownMax)) + (names.Length > NamesShownMax ? $" and {names.Length - NamesShownMax} more" : "");
}
