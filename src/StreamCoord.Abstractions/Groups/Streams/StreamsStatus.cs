namespace StreamCoord.Groups;

/// <summary>A condition of a streams group that is not an error of the request.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.StreamsStatus")]
internal sealed record StreamsStatus([property: Id(0)] StreamsStatusCode Code, [property: Id(1)] string Detail);

/// <summary>The values are Kafka's. Clients fail on any other.</summary>
internal enum StreamsStatusCode : sbyte
{
    StaleTopology = 0,
    MissingSourceTopics = 1,
    IncorrectlyPartitionedTopics = 2,
    MissingInternalTopics = 3,
    ShutdownApplication = 4,
    AssignmentDelayed = 5,
}
