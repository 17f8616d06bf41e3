namespace StreamCoord.Groups;

/// <summary>
/// The members of a Kafka Streams application (KIP-1071). Key: the application id. Its offsets and its deletion are those of the
/// <see cref="IConsumerGroupGrain"/> with the same key. Only the gateways call it. Calls may interleave.
/// </summary>
[Alias("StreamCoord.IStreamsGroupGrain")]
internal interface IStreamsGroupGrain : IGrainWithStringKey
{
    /// <summary>Joins, heartbeats or leaves. The state in the response is durable.</summary>
    [Alias("Heartbeat")]
    Task<StreamsHeartbeatReply> Heartbeat(StreamsHeartbeatRequest request);

    /// <summary>Says why internal topics could not be created, so that the group's description has the reason.</summary>
    [Alias("ReportFailure")]
    Task ReportFailure(string reason);

    /// <summary>Describes the group. A group of another type is not found.</summary>
    [Alias("Describe")]
    Task<StreamsGroupDescription> Describe();
}
