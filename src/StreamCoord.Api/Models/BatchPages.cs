namespace StreamCoord.Api.Models;

/// <summary>A page of records as Kafka's record batches, which cost far less to write and to parse than JSON.</summary>
public static class BatchPages
{
    /// <summary>What a client accepts to get this form.</summary>
    public const string MediaType = "application/vnd.streamcoord.batches";

    /// <summary>Where the next page starts.</summary>
    public const string NextOffsetHeader = "X-Next-Offset";

    /// <summary>The id of the topic that was read.</summary>
    public const string TopicIdHeader = "X-Topic-Id";
}
