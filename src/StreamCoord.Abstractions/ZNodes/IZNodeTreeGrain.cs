namespace StreamCoord.ZNodes;

/// <summary>
/// The sequencer, which totally orders all znode changes. Key: <see cref="TreeName"/>. Gateways call it through
/// <see cref="ICoordination"/>, which batches their writes. Apps can call it directly only where authorization is not enforced.
/// </summary>
/// <remarks>Calls can interleave. A completed <see cref="Submit"/> is durable.</remarks>
[Alias("StreamCoord.IZNodeTreeGrain")]
internal interface IZNodeTreeGrain : IGrainWithStringKey
{
    /// <summary>The key of the cluster's tree: the name of its topic.</summary>
    const string TreeName = "__znodes";

    /// <summary>Gets the epoch of the current term, which scopes batch numbers. Starts a term if there is none.</summary>
    [Alias("GetTerm")]
    Task<LeaderEpoch> GetTerm();

    /// <summary>Executes writes in order. Each succeeds or fails independently.</summary>
    [Alias("Submit")]
    Task<WriteBatchReply> Submit(WriteBatch batch);

    /// <summary>Gets the newest committed zxid, confirmed as the newest in the cluster.</summary>
    [Alias("Sync")]
    Task<Zxid> Sync();

    /// <summary>Records a silo's batch of session heartbeats. Returns the sessions that have ended.</summary>
    [Alias("Touch")]
    Task<IReadOnlyList<SessionId>> Touch(IReadOnlyList<SessionId> sessions);

    /// <summary>Lists the live sessions and their expiry times.</summary>
    [Alias("ListExpiries")]
    Task<IReadOnlyList<SessionExpiry>> ListExpiries();

    /// <summary>See <see cref="ICoordination.ResumeSessionAsync"/>.</summary>
    [Alias("ResumeSession")]
    Task<ZNodeReply> ResumeSession(SessionId session, ReadOnlyMemory<byte> password, int? timeoutMs);
}

/// <summary>A batch of writes from one sender. The sequencer processes each sender's batches in number order.</summary>
/// <param name="Sender">Identifies a sequence of batches. Empty for an unordered batch.</param>
/// <param name="Number">0 for the sender's first batch to this term of the sequencer.</param>
/// <param name="Term">
/// The epoch that the number belongs to. If it is not current, the whole batch fails with <see cref="ZNodeError.ConnectionLoss"/>.
/// </param>
/// <param name="Requests">The writes.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.WriteBatch")]
internal sealed record WriteBatch(
    [property: Id(0)] Guid Sender,
    [property: Id(1)] long Number,
    [property: Id(2)] LeaderEpoch Term,
    [property: Id(3)] IReadOnlyList<WriteRequest> Requests
)
{
    /// <summary>Names the process that the sender belongs to. Empty if the sender replaces no other.</summary>
    [Id(4)]
    public Guid Series { get; init; }

    /// <summary>The sender's place in its series. Once a batch of a later sender has arrived, those of this one are refused.</summary>
    [Id(5)]
    public long Generation { get; init; }
}

/// <summary>The replies to a batch, in request order. Immutable, so it is passed by reference within a silo.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.WriteBatchReply")]
internal sealed record WriteBatchReply([property: Id(0)] IReadOnlyList<ZNodeReply> Replies);

/// <summary>One write of a batch.</summary>
[GenerateSerializer, Immutable, Alias("StreamCoord.WriteRequest")]
internal sealed record WriteRequest([property: Id(0)] ZNodeCaller Caller, [property: Id(1)] WriteOperation Operation);
