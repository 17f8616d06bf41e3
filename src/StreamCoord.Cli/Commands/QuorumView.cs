using StreamCoord.Api;
using StreamCoord.Api.Models;

namespace StreamCoord.Cli.Commands;

/// <summary>The quorum as the HTTP API describes it.</summary>
internal sealed record QuorumView(QuorumSummary Summary)
{
    /// <summary>The brokers that have not responded. The quorum counts one that has failed as alive for a few more seconds.</summary>
    public IReadOnlyCollection<int> Silent { get; init; } = [];

    public bool HasVoterDown => Voters.Any(voter => StateOf(voter) is not "");

    private IEnumerable<QuorumMemberSummary> Voters => Summary.Members.Where(member => member.IsVoter);

    /// <summary>Returns null for a standalone silo or a cluster on PostgreSQL.</summary>
    public static async Task<QuorumView?> FindAsync(Invocation call) =>
        await call.FindAsync(ClusterApi.Quorum()) is { } summary ? new QuorumView(summary) : null;

    public bool HasMember(int node) => Summary.Members.Any(member => member.BrokerId == node);

    public bool HasVoter(int node) => Voters.Any(voter => voter.BrokerId == node);

    public override string ToString()
    {
        int spare = Voters.Count(voter => StateOf(voter) is "") - (Voters.Count() / 2) - 1;
        string observers = NamesOf(Summary.Members.Except(Voters));
        return $"Voters: {NamesOf(Voters)}; {(spare > 0 ? $"{spare}" : "no")} more may fail."
            + (observers.Length > 0 ? $" Observers: {observers}." : "");
    }

    private string StateOf(QuorumMemberSummary member) =>
        !member.IsAlive ? " (down)"
        : member.IsDiskFailing ? " (disk failing)"
        : Silent.Contains(member.BrokerId) ? " (not responding)"
        : "";

    private string NamesOf(IEnumerable<QuorumMemberSummary> members) =>
        string.Join(", ", members.Select(member => $"{member.BrokerId}{(member.IsLeader ? " (leader)" : "")}{StateOf(member)}"));
}
