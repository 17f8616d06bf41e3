namespace StreamCoord.Gateway.Kafka.Fetching;

/// <summary>The partitions that a fetch reads, and its session.</summary>
/// <param name="Error">The request-level error, or <see cref="ErrorCode.None"/>.</param>
/// <param name="Targets">The partitions of a full fetch, in the order in which they fill the response.</param>
/// <param name="Session">The session of an incremental fetch; null for a full fetch.</param>
/// <param name="BeginsSession">Whether the client requested a new session.</param>
internal sealed record FetchPlan(ErrorCode Error, IReadOnlyList<FetchTarget> Targets, FetchSession? Session, bool BeginsSession)
{
    /// <summary>Creates a plan that only returns an error.</summary>
    public static FetchPlan Refused(ErrorCode error) => new(error, [], null, false);
}
