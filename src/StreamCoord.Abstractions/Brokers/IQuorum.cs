namespace StreamCoord.Brokers;

/// <summary>
/// The silos that store the cluster's membership and leadership. Registered only in a cluster without a database. Calls are idempotent, and
/// throw <see cref="System.Data.Common.DbException"/> while a majority of the voters is unavailable.
/// </summary>
internal interface IQuorum
{
    /// <summary>Describes the members as the quorum's leader sees them.</summary>
    Task<QuorumDescription> DescribeAsync();

    /// <summary>Makes a running silo a voter. Returns the reason for a refusal, or null.</summary>
    Task<string?> AddVoterAsync(NodeId node);

    /// <summary>Makes a running silo an observer, or removes a stopped one. Returns the reason for a refusal, or null.</summary>
    Task<string?> RemoveVoterAsync(NodeId node);
}

/// <summary>The state of the quorum.</summary>
/// <param name="Term">The Raft term.</param>
/// <param name="CommitIndex">The last committed log index.</param>
/// <param name="Members">The voters and observers, by node id.</param>
internal sealed record QuorumDescription(long Term, long CommitIndex, IReadOnlyList<QuorumNode> Members);

/// <summary>A member of the quorum.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="Address">Its quorum listener.</param>
/// <param name="IsVoter">Whether it votes.</param>
/// <param name="IsLeader">Whether it leads the quorum.</param>
/// <param name="IsLive">Whether it has responded to the leader in the last few seconds.</param>
internal sealed record QuorumNode(NodeId Node, string Address, bool IsVoter, bool IsLeader, bool IsLive)
{
    /// <summary>The id of its data directory.</summary>
    public Guid DirectoryId { get; init; }

    /// <summary>True if it is live but cannot write to its disk, so that it does not count towards a majority.</summary>
    public bool IsDiskFailing { get; init; }
}
