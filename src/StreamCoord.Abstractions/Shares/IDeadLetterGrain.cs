namespace StreamCoord.Shares;

/// <summary>Lists, puts back and purges a queue's dead letters, on any silo. Key: the group id.</summary>
[Alias("StreamCoord.IDeadLetterGrain")]
internal interface IDeadLetterGrain : IGrainWithStringKey
{
    /// <summary>The most letters of one call.</summary>
    const int LettersMax = 100;

    /// <summary>Returns the partitions of the dead letter topic.</summary>
    [Alias("Locate")]
    Task<LetterTopicReply> Locate();

    /// <summary>Lists letters from an offset on.</summary>
    [Alias("List")]
    Task<JobList> List(TopicPartition letters, long from);

    /// <summary>Turns the letters at these offsets into jobs again, if they came from <paramref name="topic"/>.</summary>
    [Alias("Redrive")]
    Task<LetterChangeReply> Redrive(TopicPartition letters, long[] offsets, string topic);

    /// <summary>Removes the letters at these offsets.</summary>
    [Alias("Purge")]
    Task<LetterChangeReply> Purge(TopicPartition letters, long[] offsets);
}

/// <summary>The partitions of a dead letter topic, or an error.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.LetterTopicReply")]
internal sealed record LetterTopicReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] TopicPartition[] Partitions
)
{
    /// <summary>Creates an error response.</summary>
    public static LetterTopicReply Refused(ErrorCode error, string message) => new(error, message, []);

    /// <summary>The topic that the offsets of the letters belong to.</summary>
    [Id(3)]
    internal TopicId? TopicId { get; init; }
}

/// <summary>How many letters were changed, and why the first of the others were not. After an error, some may be changed.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.LetterChangeReply")]
internal sealed record LetterChangeReply(
    [property: Id(0)] ErrorCode Error,
    [property: Id(1)] string? Message,
    [property: Id(2)] long Count,
    [property: Id(3)] string[] Problems
)
{
    /// <summary>Creates an error response.</summary>
    public static LetterChangeReply Refused(ErrorCode error, string message) => new(error, message, 0, []);
}
