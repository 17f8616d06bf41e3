namespace StreamCoord.Client;

/// <summary>A key has records in several partitions, which have no common order. Read each of <see cref="Partitions"/> by number.</summary>
[GenerateSerializer, Alias("StreamCoord.AmbiguousKeyException")]
public sealed class AmbiguousKeyException : StreamCoordException
{
    internal AmbiguousKeyException(string topic, IReadOnlyList<int> partitions)
        : base(
            ErrorCode.InvalidRequest,
            $"The key has records in the partitions {string.Join(", ", partitions)} of topic '{topic}'. Its producers use different "
                + $"partitioners, or the partition count was raised. Name the partition to read."
        ) => (Topic, Partitions) = (topic, partitions);

    /// <summary>The topic.</summary>
    [Id(0)]
    public string Topic { get; }

    /// <summary>The partitions that have the key, in ascending order.</summary>
    [Id(1)]
    public IReadOnlyList<int> Partitions { get; }
}
