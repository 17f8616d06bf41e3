using StreamCoord.Quorum.Raft;

namespace StreamCoord.Quorum.Tests;

public sealed class MemberRulesTests
{
    [Theory]
    [InlineData("same:1", true, false)]
    [InlineData("same:1", false, true)]
    [InlineData("other:1", false, false)]
    public void ANewFile_ReplacesALiveMember_OnlyIfThatIsSilentAtTheSameAddress(string address, bool isResponding, bool isReplaced)
    {
        var present = new Member(1, Guid.NewGuid(), "same:1", MemberRole.Voter);
        Member[] members = [present];
        Guid id = Guid.NewGuid();

        IReadOnlyList<Member> after = members.Admit(id, new Message.Join(1, address, Voters: 3), isLive: _ => true, _ => isResponding);

        Assert.Equal(isReplaced ? id : present.Id, Assert.Single(after).Id);
    }
}
