namespace StreamCoord.EventSourcing;

/// <summary>Options for a log-consistency provider. They must match on all silos, and must not change after registration.</summary>
public sealed class EventSourcingOptions
{
    /// <summary>The topic. A missing one is created. An existing one needs the key index, and must neither delete nor compact.</summary>
    public string Topic { get; set; } = "";

    /// <summary>
    /// How many partitions new grains are spread over, and the count of a topic that is created. Default 1. The topic may have more. A
    /// grain that has events stays in its partition when either count is raised.
    /// </summary>
    public int PartitionCount { get; set; } = 1;

    /// <summary>The event types by their name in <see cref="EventHeaders.Type"/>. No other type is written or instantiated.</summary>
    public IDictionary<string, Type> Events { get; } = new Dictionary<string, Type>(StringComparer.Ordinal);

    /// <summary>Converts events to record values. Default JSON with camel-case names.</summary>
    public IEventSerializer Serializer { get; set; } = new JsonEventSerializer();

    /// <summary>Returns a grain's record key. The default is its id, such as <c>account/ada</c>.</summary>
    public Func<GrainId, string> KeyOf { get; set; } = grain => grain.ToString();

    /// <summary>
    /// Returns the event for a record with an unknown type or a malformed value. If it is null (the default) or returns null, the grain
    /// fails with <see cref="JournalException"/>, because its state would be wrong without the event.
    /// </summary>
    public Func<ConsumedRecord, object?>? ReadUnknown { get; set; }

    /// <summary>
    /// How long a write is retried before the grain is notified of a connection issue, in milliseconds, at least 1. The retries then
    /// continue. Default 15 s, several times the duration of a failover.
    /// </summary>
    public int WriteTimeoutMs { get; set; } = 15_000;

    /// <summary>
    /// Whether a grain without records is new although records of the topic were deleted. If false (the default), it fails with
    /// <see cref="JournalException"/>, because it may have lost all its events.
    /// </summary>
    public bool AllowsDeletedRecords { get; set; }

    /// <summary>Adds a type to <see cref="Events"/>.</summary>
    /// <param name="name">Its name in records; null for the type's name without its namespace.</param>
    /// <exception cref="ArgumentException">Another type has the name.</exception>
    public EventSourcingOptions AddEvent<TEvent>(string? name = null)
        where TEvent : class
    {
        Events.Add(name ?? typeof(TEvent).Name, typeof(TEvent));
        return this;
    }

    /// <summary>Returns an error message if the options are invalid, otherwise null.</summary>
    internal string? Check() =>
        TopicName.Check(Topic) is { } problem ? $"{nameof(Topic)}: {problem}"
        : PartitionCount < 1 ? $"{nameof(PartitionCount)} is {PartitionCount}. It must be at least 1."
        : WriteTimeoutMs < 1 ? $"{nameof(WriteTimeoutMs)} is {WriteTimeoutMs}. It must be at least 1."
        : Events.Count == 0 ? $"{nameof(Events)} is empty. Call {nameof(AddEvent)} for each type of event."
        : Events.Values.CountBy(type => type).FirstOrDefault(type => type.Value > 1).Key is { } repeated
            ? $"{nameof(Events)} has several names for {repeated}. Keep one, and read the others with {nameof(ReadUnknown)}."
        : Serializer is null || KeyOf is null ? $"{nameof(Serializer)} or {nameof(KeyOf)} is null. Leave them at their defaults."
        : null;
}
