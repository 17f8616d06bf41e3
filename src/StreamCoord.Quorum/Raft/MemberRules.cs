namespace StreamCoord.Quorum.Raft;

/// <summary>Majorities and member changes. Each change adds or removes at most one voter, so old and new majorities overlap.</summary>
internal static class MemberRules
{
    public static IEnumerable<Member> Voters(this IReadOnlyList<Member> members) =>
        members.Where(member => member.Role == MemberRole.Voter);

    public static bool HasVoter(this IReadOnlyList<Member> members, Guid id) => members.Voters().Any(voter => voter.Id == id);

    public static bool HasMajority(this IReadOnlyList<Member> members, Func<Guid, bool> agrees) =>
        2 * members.Voters().Count(voter => agrees(voter.Id)) > members.Voters().Count();

    /// <summary>Sets a member's role, or removes the member for null.</summary>
    public static IReadOnlyList<Member> WithRole(this IReadOnlyList<Member> members, Guid id, MemberRole? role) =>
        role is { } next
            ? [.. members.Select(member => member.Id == id ? member with { Role = next } : member)]
            : [.. members.Where(member => member.Id != id)];

    /// <summary>
    /// Admits a silo, unless a live member with another file has its node id. At the same address, only one of the two can be running. If
    /// that is the member, the request is a late one from an earlier process.
    /// </summary>
    public static IReadOnlyList<Member> Admit(
        this IReadOnlyList<Member> members,
        Guid id,
        Message.Join join,
        Func<Guid, bool> isLive,
        Func<Guid, bool> isResponding
    )
    {
        Member? present = members.FirstOrDefault(member => member.Node == join.Node);
        Func<Guid, bool> keepsItsPlace = present?.Address == join.Address ? isResponding : isLive;
        if (present is not null && (join.Voters == 0 || (present.Id != id && keepsItsPlace(present.Id))))
        {
            return members;
        }
        MemberRole role = present switch
        {
            null when members.Count(member => member.Role != MemberRole.Observer) < join.Voters => MemberRole.Joining,
            null => MemberRole.Observer,
            { Role: MemberRole.Voter } when present.Id != id => MemberRole.Joining,
            _ => present.Role,
        };
        return
        [
            .. members
                .Where(member => member != present)
                .Append(new Member(join.Node, id, join.Address, role))
                .OrderBy(member => member.Node),
        ];
    }
}
