using StreamCoord.Grains.Balancing;

namespace StreamCoord.Grains.Tests.Balancing;

/// <summary>Each letter is a node, from 1: a voter, an observer, or one that is joining, in maintenance, drained or down.</summary>
public sealed class VoterRulesTests
{
    [Theory]
    [InlineData("vvvo", 3, false, true)]
    [InlineData("vvvv", 3, true, false)]
    [InlineData("vvvvo", 5, false, true)]
    [InlineData("vvvvvo", 3, true, true)]
    [InlineData("vvvvvo", 3, false, false)]
    public void AVoter_NeedsASuccessor_UnlessThereAreEnough(string seats, int votersMin, bool isLeaving, bool needs) =>
        Assert.Equal(needs, RulesOf(seats, votersMin).NeedsSuccessor(isLeaving));

    [Theory]
    [InlineData("vvdo", "aaaa", 4)]
    [InlineData("vvd", "aaa", null)]
    [InlineData("vvvm", "aaaa", 4)]
    [InlineData("vvvmo", "aaaba", 5)]
    [InlineData("vvoj", "abca", 4)]
    [InlineData("vvvoo", "abcba", 5)]
    public void TheSuccessorOfNodeOne_IsInService_AndInAnotherRackThanThoseThatStay(string seats, string racks, int? successor) =>
        Assert.Equal(successor, RulesOf(seats, 3, racks).FindSuccessor(new NodeId(1))?.Value);

    private static VoterRules RulesOf(string seats, int votersMin, string? racks = null) =>
        new(
            [
                .. seats.Select(
                    (role, i) =>
                        new Seat(new NodeId(i + 1), role == 'v', racks?[i..(i + 1)])
                        {
                            IsInService = role is 'v' or 'o' or 'm',
                            IsInMaintenance = role == 'm',
                            IsJoining = role == 'j',
                        }
                ),
            ],
            votersMin
        );
}
