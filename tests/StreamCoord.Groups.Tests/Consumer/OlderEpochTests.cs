using StreamCoord.Groups.Consumer;

namespace StreamCoord.Groups.Tests.Consumer;

/// <summary>A commit with an older epoch is valid for the partitions that its member has held since then (KIP-1251).</summary>
public sealed class OlderEpochTests
{
    private readonly ConsumerHarness _group = new();
    private readonly GroupEpoch _first;
    private readonly int _kept;

    public OlderEpochTests()
    {
        _group.SetTopic("t", 2);
        _first = _group.Join("a", "t").Epoch;
        _group.Join("b", "t");
        _group.Settle("a", "b");
        _kept = Assert.Single(_group.Assigned("a")).Partition;
    }

    [Fact]
    public void TheOwner_Commits_AlsoAtANewCoordinator()
    {
        Assert.True(_first < _group.Member("a").Epoch);
        Assert.Equal(ErrorCode.None, Commit("a", _first, _kept));
        _group.Restart();
        Assert.Equal(ErrorCode.None, Commit("a", _first, _kept));

        Assert.Equal(ErrorCode.StaleMemberEpoch, Commit("a", _first, _kept, 1 - _kept));
        Assert.Equal(ErrorCode.StaleMemberEpoch, Commit("b", _first, 1 - _kept));
        Assert.Equal(ErrorCode.StaleMemberEpoch, Commit("a", GroupEpoch.Joining, _kept));
        Assert.Equal(ErrorCode.StaleMemberEpoch, Commit("a", _group.Member("a").Epoch.Next(), _kept));
        Assert.Equal(ErrorCode.UnknownMemberId, Commit("c", _first, _kept));
    }

    [Fact]
    public void APartitionThatAnotherHadMeanwhile_IsRefused()
    {
        _group.Leave("b");
        _group.Settle("a");

        Assert.Equal(2, _group.Assigned("a").Count);
        Assert.Equal((ErrorCode.None, ErrorCode.StaleMemberEpoch), (Commit("a", _first, _kept), Commit("a", _first, 1 - _kept)));
    }

    [Fact]
    public void APartition_CanBeCommittedUntilItIsRevoked()
    {
        GroupEpoch epoch = _group.Member("a").Epoch;
        _group.Must(
            new()
            {
                MemberId = "a",
                Epoch = epoch,
                TopicNames = [],
            }
        );
        Assert.Equal(ErrorCode.None, Commit("a", _first, _kept));

        _group.Beat("a", epoch, PartitionSet.Empty);
        Assert.Equal(ErrorCode.StaleMemberEpoch, Commit("a", _first, _kept));
    }

    [Fact]
    public void ATopicThatWasCreatedAgain_IsAnother()
    {
        _group.DeleteTopic("t");
        _group.SetTopic("t", 2);

        Assert.Equal(ErrorCode.StaleMemberEpoch, Commit("a", _first, _kept));
    }

    private ErrorCode Commit(string memberId, GroupEpoch epoch, params int[] partitions)
    {
        OffsetToCommit[] offsets = [.. partitions.Select(one => new OffsetToCommit(new("t", one), new(5), LeaderEpoch.Unknown, null))];
        return _group.Group.CheckCommit(new CommitOffsetsRequest(epoch.Value, memberId, null, -1, offsets), _group.Image).Error;
    }
}
