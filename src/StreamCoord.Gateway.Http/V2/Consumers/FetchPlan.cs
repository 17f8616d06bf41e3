using StreamCoord.Gateway.Http.Records;

namespace StreamCoord.Gateway.Http.V2;

/// <summary>The next fetch of a partition. Becomes stale when the consumer's assignment or position changes. Immutable.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="From">The position.</param>
/// <param name="Assignment">The assignment under which it was made.</param>
internal readonly record struct FetchPlan(TopicPartition Partition, Offset From, AssignmentNumber Assignment)
{
    /// <summary>The history that the position belongs to; null until a fetch has shown it.</summary>
    public ReadHistory? History { get; init; }
}

/// <summary>The sequence number of a consumer's assignment; 0 before the first.</summary>
internal readonly record struct AssignmentNumber(int Value)
{
    /// <summary>Returns the next number.</summary>
    public AssignmentNumber Next() => new(Value + 1);
}
