using System.Text.Json.Nodes;

namespace StreamCoord.Cli.Commands;

/// <summary>The quorum as the HTTP API describes it.</summary>
internal sealed record QuorumView(JsonNode Json)
{
    public bool HasVoterDown => Voters.Any(voter => !(bool)voter["is_alive"]!);

    private IEnumerable<JsonNode> Members => Json["members"]!.AsArray().OfType<JsonNode>();

    private IEnumerable<JsonNode> Voters => Members.Where(member => (bool)member["is_voter"]!);

    /// <summary>Returns null for a standalone silo or a cluster on PostgreSQL.</summary>
    public static async Task<QuorumView?> FindAsync(Invocation call) =>
        await call.Gateway.FindAsync("/v1/quorum", call.Stop) is { } json ? new QuorumView(json) : null;

    public bool HasMember(int node) => Members.Any(member => (int)member["broker_id"]! == node);

    public bool HasVoter(int node) => Voters.Any(voter => (int)voter["broker_id"]! == node);

    public override string ToString()
    {
        int spare = Voters.Count(voter => (bool)voter["is_alive"]!) - (Voters.Count() / 2) - 1;
        string observers = NamesOf(Members.Except(Voters));
        return $"Voters: {NamesOf(Voters)}; {(spare > 0 ? $"{spare}" : "no")} more may fail."
            + (observers.Length > 0 ? $" Observers: {observers}." : "");
    }

    private static string NamesOf(IEnumerable<JsonNode> members) =>
        string.Join(
            ", ",
            members.Select(member =>
                $"{member["broker_id"]}{((bool)member["is_leader"]! ? " (leader)" : "")}{((bool)member["is_alive"]! ? "" : " (down)")}"
            )
        );
}
