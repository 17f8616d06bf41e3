namespace StreamCoord.Grains.ZNodes;

/// <summary>The sequencer's call that renews a silo's <see cref="TreeLease"/>.</summary>
[Alias("StreamCoord.ITreeLeaseGrain"), GrainInterfaceType("treelease")]
internal interface ITreeLeaseGrain : IGrainWithStringKey
{
    /// <summary>Records a silo's heartbeats. Succeeds only if no other silo has become the sequencer.</summary>
    /// <param name="series">Stays the same as long as each report is sent after the response to the previous one.</param>
    /// <param name="sessions">The sessions that have had a heartbeat since the last confirmed report.</param>
    [Alias("Report")]
    Task<ReportReply> Report(Guid series, [Immutable] SessionId[] sessions);
}

/// <summary>The confirmation of a silo's report.</summary>
/// <param name="Committed">The newest committed transaction.</param>
/// <param name="Ended">Those of the reported sessions that have ended.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ReportReply")]
internal sealed record ReportReply([property: Id(0)] Zxid Committed, [property: Id(1)] IReadOnlyList<SessionId> Ended);
