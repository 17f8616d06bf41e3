namespace StreamCoord.Log;

/// <summary>A reader that still needs the records from an offset on, and how many bytes may be kept for it beyond their time.</summary>
public readonly record struct RecordHold(Offset From, long BytesMax)
{
    /// <summary>True if the reader's progress alone is no reason to delete a record before its time.</summary>
    public bool IsPassive { get; init; }
}

/// <summary>The readers for which retention and compaction wait in one log. Immutable.</summary>
public sealed class RecordHolds(IReadOnlyList<RecordHold> holds)
{
    /// <summary>No readers.</summary>
    public static RecordHolds None { get; } = new([]);

    private IReadOnlyList<RecordHold> All => holds;

    /// <summary>Returns the readers of several features.</summary>
    public static RecordHolds Combine(IEnumerable<RecordHolds> features) => new([.. features.SelectMany(feature => feature.All)]);

    /// <summary>Returns the offset below which records go before their time, because all readers are done with them.</summary>
    internal Offset FindFinished(LogConfig config) =>
        config is { DeletesFinished: true, Mirror: null } && holds.Any(hold => !hold.IsPassive)
            ? new(holds.Min(hold => hold.From.Value))
            : Offset.Zero;

    /// <summary>Whether the records below an offset may go, if so many later bytes are due as well.</summary>
    internal bool Release(Offset end, long laterBytes) => holds.All(hold => end <= hold.From || laterBytes >= hold.BytesMax);

    /// <summary>Of the oldest segments, which are due, returns how many may go, and the size of the others.</summary>
    internal (int Count, long HeldBytes) Release(IReadOnlyList<(Offset End, long SizeBytes)> due)
    {
        (int count, long heldBytes) = (0, due.Sum(segment => segment.SizeBytes));
        while (count < due.Count && Release(due[count].End, heldBytes - due[count].SizeBytes))
        {
            heldBytes -= due[count++].SizeBytes;
        }
        return (count, heldBytes);
    }
}
