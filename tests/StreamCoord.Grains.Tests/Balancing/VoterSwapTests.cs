using StreamCoord.Grains.Balancing;
using StreamCoord.Grains.Placement;

namespace StreamCoord.Grains.Tests.Balancing;

/// <summary>Each letter is the rack of one node.</summary>
public sealed class VoterSwapTests
{
    [Theory]
    [InlineData("aaa", "bbc", "abc")]
    [InlineData("aab", "ab", "aab")]
    [InlineData("abc", "d", "abc")]
    [InlineData("aaabc", "bc", "aabbc")]
    [InlineData("aaa", "", "aaa")]
    public void Swaps_SpreadTheVoters_AndEnd(string voterRacks, string observerRacks, string expected)
    {
        PlacedNode[] nodes = [.. (voterRacks + observerRacks).Select((rack, id) => new PlacedNode(new NodeId(id), $"{rack}"))];
        List<PlacedNode> voters = [.. nodes[..voterRacks.Length]];

        for (int count = 1; VoterSwap.Find(voters, [.. nodes.Except(voters)]) is { } swap; count++)
        {
            Assert.InRange(count, 1, 2);
            voters[voters.IndexOf(nodes[swap.Leaving])] = nodes[swap.Joining];
        }

        Assert.Equal(expected, string.Concat(voters.Select(voter => voter.Rack).Order(StringComparer.Ordinal)));
        Assert.Contains(nodes[0], voters);
    }
}
