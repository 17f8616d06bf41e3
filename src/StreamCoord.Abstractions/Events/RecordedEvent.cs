namespace StreamCoord.Events;

/// <summary>A change that a client made, or a decision of the service. Stored as JSON under these property names.</summary>
/// <param name="Kind">One of <see cref="SubjectKinds"/>.</param>
/// <param name="Name">The name of the topic, group or other subject.</param>
/// <param name="Text">The action of a change, such as "Created", or the reason for a decision.</param>
public sealed record RecordedEvent(string Kind, string Name, string Text)
{
    /// <summary>Identifies an event that a retry has appended twice.</summary>
    public Guid Id { get; init; }

    /// <summary>The time on the silo that recorded it.</summary>
    public long TimestampMs { get; init; }

    /// <summary>Who made the change. Null for a decision.</summary>
    public Origin? Origin { get; init; }

    /// <summary>The previous state, as lines of text. Never contains credentials or znode data.</summary>
    public string? Before { get; init; }

    /// <summary>The new state, in the same form.</summary>
    public string? After { get; init; }

    /// <summary>The topic that an event of a group names, for authorization.</summary>
    public string? Topic { get; init; }

    /// <summary>The id that this topic had, so that offsets are never put back into another topic of its name.</summary>
    public Guid? TopicId { get; init; }

    /// <summary>True for a change of offsets. Without it, the previous release would offer to undo the change twice.</summary>
    public bool? IsSaved { get; init; }

    /// <summary>The znode transactions, as pairs of numbers: the distance from the end of the previous run, and the run's length.</summary>
    public IReadOnlyList<long>? Zxids { get; init; }

    /// <summary>Formats settings as sorted lines for <see cref="Before"/> and <see cref="After"/>.</summary>
    public static string Lines<T>(IEnumerable<KeyValuePair<string, T>> settings) =>
        string.Join(
            '\n',
            settings.Select(setting => FormattableString.Invariant($"{setting.Key}={setting.Value}")).Order(StringComparer.Ordinal)
        );
}
