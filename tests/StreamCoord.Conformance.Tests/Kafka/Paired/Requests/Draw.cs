namespace StreamCoord.Conformance.Tests.Kafka.Paired.Requests;

/// <summary>The random choices of one request. Names come from small pools, so that requests meet. Not thread-safe.</summary>
internal sealed class Draw(Step step, string prefix, Knowledge known, int waitMs)
{
    public const int TimeoutMs = 60_000;

    /// <summary>A topic that no request deletes. An offset in it keeps a group alive.</summary>
    public const string KeptTopic = "kept";

    /// <summary>The only topic that gets a <c>compression.type</c>.</summary>
    public const string RecompressedTopic = "recompressed";

    /// <summary>A sequence begins by creating the first two.</summary>
    public static readonly string[] TopicNames = ["t0", "t1", "t2", KeptTopic, RecompressedTopic];

    private readonly Random _random = new(step.Seed);

    public short Version => step.Version;

    /// <inheritdoc cref="Step.IsLast"/>
    public bool IsLast => step.IsLast;

    /// <summary>How often a list repeats a value.</summary>
    public int RepeatPercent { get; set; } = 4;

    public Knowledge Known => known;

    public int WaitMs => waitMs;

    public int Below(int bound) => _random.Next(bound);

    public bool Chance(int percent) => Below(100) < percent;

    public T Of<T>(params T[] choices) => choices[Below(choices.Length)];

    /// <summary>The usual value, or now and then one of the others.</summary>
    public T Mostly<T>(T usual, params T[] others) => (Chance(90), Of(others)) is (false, var other) ? other : usual;

    public string Name(string name) => prefix + name;

    public string Topic() => Name(Mostly(Of("t0", "t0", "t1"), "t2"));

    public int Partition() => Mostly(Of(0, 0, 1), 2, 7);

    /// <summary>The last id of a topic, which may be deleted by now, or an id that no topic has.</summary>
    public Guid IdOf(string topic) => known.TopicIds.GetValueOrDefault(topic, new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, (byte)topic[^1]));

    /// <summary>Up to three different values. Now and then the list is empty, or repeats a value.</summary>
    public T[] Some<T>(Func<T> next)
    {
        T[] values = [.. Enumerable.Range(0, Of(1, 1, 2, 3)).Select(_ => next()).Distinct()];
        return Chance(3) ? []
            : Chance(RepeatPercent) ? [.. values, values[0]]
            : values;
    }

    public TEntry[] Some<T, TEntry>(Func<T> next, Func<T, TEntry> entry) => [.. Some(next).Select(entry)];

    public T[] Topics<T>(Func<string, T> entry) => Some(Topic, entry);

    public T[] Partitions<T>(Func<int, T> entry) => Some(Partition, entry);

    public int[] Partitions() => Some(Partition);

    /// <summary>An offset in the partition's log, at its end, or after it.</summary>
    public long Offset(string topic, int partition)
    {
        long end = known.Ends.GetValueOrDefault((topic, partition));
        return Mostly(Of(0, end, end, Below(100) % (end + 1)), end + 1, end + 100);
    }
}
