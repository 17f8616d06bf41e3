using StreamCoord.Brokers;
using StreamCoord.Grains.Placement;

namespace StreamCoord.Grains.Balancing;

/// <summary>Spreads the quorum's voters over the racks, and keeps their number. Stateless and thread-safe.</summary>
internal sealed class VoterSpread(IBrokers brokers, IQuorum? quorum = null)
{
    /// <summary>Returns the next swap. Null if none helps, or if a voter is down, drained or in maintenance.</summary>
    public async Task<VoterSwap?> FindAsync(Roster roster)
    {
        IReadOnlyList<QuorumNode> members = quorum is null ? [] : (await quorum.DescribeAsync()).Members;
        NodeId[] active = roster.In(NodeState.Active);
        // The leader comes first, because the quorum would pause for an election if it lost its vote.
        ILookup<bool, PlacedNode> fit = members
            .Where(member => member.IsLive && active.Contains(member.Node))
            .OrderByDescending(member => member.IsLeader)
            .ToLookup(member => member.IsVoter, member => new PlacedNode(member.Node, brokers.Find(member.Node)?.Rack));
        return fit[true].Count() == members.Count(member => member.IsVoter) ? VoterSwap.Find([.. fit[true]], [.. fit[false]]) : null;
    }

    /// <summary>Adds the new voter, and only then removes the old one. Idempotent.</summary>
    public async Task SwapAsync(VoterSwap swap)
    {
        if (quorum is not null && await quorum.AddVoterAsync(new NodeId(swap.Joining)) is null)
        {
            await quorum.RemoveVoterAsync(new NodeId(swap.Leaving));
        }
    }
}
