namespace StreamCoord.Groups;

/// <summary>The work of one subtopology on one partition number, in one role.</summary>
/// <param name="Subtopology">The subtopology's id.</param>
/// <param name="Partition">The partition of its input topics.</param>
/// <param name="IsStandby">Whether the member only keeps the task's state current, instead of processing records.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.StreamsTask")]
internal readonly record struct StreamsTask(
    [property: Id(0)] string Subtopology,
    [property: Id(1)] int Partition,
    [property: Id(2)] bool IsStandby = false
) : IComparable<StreamsTask>
{
    /// <summary>The same task in the active role.</summary>
    public StreamsTask Active => this with { IsStandby = false };

    /// <summary>The same task in the standby role.</summary>
    public StreamsTask Standby => this with { IsStandby = true };

    /// <summary>Orders by role, subtopology and partition.</summary>
    public int CompareTo(StreamsTask other) =>
        IsStandby != other.IsStandby ? IsStandby.CompareTo(other.IsStandby)
        : string.CompareOrdinal(Subtopology, other.Subtopology) is not 0 and var order ? order
        : Partition.CompareTo(other.Partition);

    /// <summary>The task's id as Kafka Streams logs it.</summary>
    public override string ToString() => $"{Subtopology}_{Partition}";
}
