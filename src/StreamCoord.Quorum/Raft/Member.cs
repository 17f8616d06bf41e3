namespace StreamCoord.Quorum.Raft;

/// <summary>A silo that has a copy of the store.</summary>
/// <param name="Node">Its node id.</param>
/// <param name="Id">Identifies its log file. A silo that loses the file is a new member, so it cannot vote twice in a term.</param>
/// <param name="Address">Its listener, as ip:port.</param>
/// <param name="Role">Whether it votes.</param>
internal sealed record Member(int Node, Guid Id, string Address, MemberRole Role);

/// <summary>Whether a member votes. The names are stored.</summary>
internal enum MemberRole
{
    Observer,

    /// <summary>Becomes a voter when its copy is up to date.</summary>
    Joining,
    Voter,
}
