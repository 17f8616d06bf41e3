using StreamCoord.Grains.Placement;

namespace StreamCoord.Grains.Balancing;

/// <summary>An observer that takes over the vote of a running silo. Stored as JSON. Pure and immutable.</summary>
internal sealed record VoterSwap(int Leaving, int Joining)
{
    /// <summary>Returns a swap after which the failure of one rack costs fewer votes, or null. Earlier voters stay if they can.</summary>
    public static VoterSwap? Find(IReadOnlyList<PlacedNode> voters, IReadOnlyList<PlacedNode> observers)
    {
        return (
            from voter in voters.Reverse()
            from observer in observers
            let gain = VotesBeside(voter) - VotesBeside(observer)
            where gain >= 2
            orderby gain descending
            select new VoterSwap(voter.Node.Value, observer.Node.Value)
        ).FirstOrDefault();

        int VotesBeside(PlacedNode node) => voters.Count(voter => voter.Rack == node.Rack);
    }
}
