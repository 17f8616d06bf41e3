namespace StreamCoord.EventSourcing.Journals;

/// <summary>An event that is raised but not confirmed. Used only on its grain's scheduler.</summary>
/// <param name="Event">The event; null clears the log.</param>
/// <param name="TypeName">Its type's name in UTF-8.</param>
/// <param name="Value">Its record's value; null for the tombstone that clears the log.</param>
internal sealed record PendingEvent<TEvent>(TEvent? Event, byte[] TypeName, byte[]? Value)
    where TEvent : class
{
    // Covers the record's framing and its other headers, including those of tracing.
    private const int OverheadBytes = 1_024;

    /// <summary>The value of <see cref="EventHeaders.Id"/>.</summary>
    public string Id { get; } = Guid.NewGuid().ToString("N");

    /// <summary>An upper bound of its record's size without the key.</summary>
    public long SizeBytes => OverheadBytes + TypeName.Length + (Value?.Length ?? 0);

    /// <summary>Whether it is the last of the events that were raised together. A write ends only after such an event.</summary>
    public bool EndsCall { get; set; }

    /// <summary>For a conditional event, the result that it shares with the other events of its call. Otherwise null.</summary>
    public TaskCompletionSource<bool>? Result { get; set; }
}
