namespace StreamCoord.Replication.Tests;

/// <summary>Tests which of three replicas leads when one of them may lag. The first one asks.</summary>
public sealed class SuccessionTests
{
    private static readonly ReplicaId[] Ids =
    [
        .. Enumerable.Range(1, 3).Select(i => new ReplicaId(new NodeId(i), new Incarnation(Guid.NewGuid()))),
    ];
    private static readonly InSyncSet All = new(Ids, 7) { LaggingMax = 1 };

    [Fact]
    public void OneLog_ProvesNothing() => Assert.Null(Choose(isRestAway: true, End(0, 20)));

    [Theory]
    [InlineData(19, 0)]
    [InlineData(20, 0)]
    [InlineData(21, 1)]
    public void OfTwoLogs_TheLongerLeads(long otherEnd, int chosen) => Assert.Equal(chosen, Choose(false, End(0, 20), End(1, otherEnd)));

    [Fact]
    public void TheSecondLongestOfThree_IsLongEnough() => Assert.Equal(0, Choose(false, End(0, 20), End(1, 30), End(2, 10)));

    [Fact]
    public void AReplicaWithAFailingDisk_IsPassedOverIfAnotherWillDo() =>
        Assert.Equal(2, Choose(false, End(0, 10), End(1, 20) with { IsImpaired = true }, End(2, 30)));

    [Fact]
    public void ARestartedReplica_WaitsForBothOthers_UnlessOneIsAway()
    {
        LogEnd restarted = Restarted(0, 20);

        Assert.Null(Choose(isRestAway: false, restarted, End(1, 10)));
        Assert.Equal(0, Choose(isRestAway: true, restarted, End(1, 10)));
        Assert.Equal(0, Choose(isRestAway: false, restarted, End(1, 10), End(2, 20)));
        Assert.Equal(2, Choose(isRestAway: false, restarted, End(1, 10), End(2, 21)));
    }

    [Fact]
    public void AfterAllHaveRestarted_OnlyTheLongestLogWillDo() =>
        Assert.Equal(1, Choose(false, Restarted(0, 20), Restarted(1, 30), Restarted(2, 10)));

    [Fact]
    public void AnOlderCopy_ThatEndsInReplacedRecords_LosesToANewerEpoch() =>
        Assert.Equal(1, Choose(true, Restarted(0, 30), Restarted(1, 20) with { LastEpoch = new LeaderEpoch(4) }));

    [Fact]
    public void ANewerEpoch_LosesToTwoLongerLogs_OrToCommittedRecords()
    {
        LogEnd flipped = Restarted(0, 20) with { LastEpoch = new LeaderEpoch(7) };

        Assert.Equal(2, Choose(false, flipped, Restarted(1, 23), Restarted(2, 24)));
        Assert.Equal(1, Choose(true, flipped, Restarted(1, 23) with { CommittedOffset = new Offset(20) }));
        Assert.Equal(0, Choose(false, flipped, Restarted(1, 23), Restarted(2, 19)));
    }

    [Fact]
    public void AnEmptiedLog_IsComparedByItsOffset() =>
        Assert.Equal(1, Choose(false, End(0, 20), End(1, 30) with { LastEpoch = LeaderEpoch.Unknown }));

    [Fact]
    public void ALogBelowAStoredHighWatermark_LooksLikeAnOlderCopy()
    {
        LogEnd ahead = Restarted(1, 30) with { CommittedOffset = new Offset(25) };

        Assert.True(Succession.SuspectsOlderCopy([Restarted(0, 20), ahead]));
        Assert.False(Succession.SuspectsOlderCopy([Restarted(0, 25), ahead]));
        Assert.False(Succession.SuspectsOlderCopy([Restarted(0, 20), ahead with { IsVerified = true }]));
    }

    [Fact]
    public void ALoneReplica_AwaitsEitherOther()
    {
        Assert.Equal(Ids[1..], Succession.FindAwaited(All, new HashSet<ReplicaId> { Ids[0] }));
        Assert.Empty(Succession.FindAwaited(All, new HashSet<ReplicaId> { Ids[0], Ids[2] }));
    }

    private static int? Choose(bool isRestAway, params LogEnd[] ends)
    {
        var log = new FixedLog((ends[0].LastEpoch.Value, ends[0].EndOffset.Value));
        return Succession.Choose(ends[0], log, All, ends[1..], isRestAway) is { } chosen ? Array.IndexOf(Ids, chosen.Replica) : null;
    }

    private static LogEnd End(int index, long end) =>
        new(Ids[index], new LeaderEpoch(3), new Offset(end), Offset.Zero) { IsVerified = true };

    private static LogEnd Restarted(int index, long end) => End(index, end) with { IsVerified = false };
}
