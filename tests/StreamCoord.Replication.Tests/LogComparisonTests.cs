namespace StreamCoord.Replication.Tests;

/// <summary>Tests the comparisons that the simulation leaves out or rarely reaches.</summary>
public sealed class LogComparisonTests
{
    private static readonly ReplicaId[] Ids =
    [
        .. Enumerable.Range(1, 3).Select(i => new ReplicaId(new NodeId(i), new Incarnation(Guid.NewGuid()))),
    ];
    private static readonly InSyncSet All = new(Ids, 7);

    [Fact]
    public void RestoredLog_ThatEndsInAReplacedRecordOfANewerEpoch_YieldsToTwoWitnesses()
    {
        // Epoch 2 wrote offset 10 on one replica. Epoch 3 replaced it with the record of epoch 1, and committed that.
        (var restored, var complete) = (new FixedLog((1, 10), (2, 11)), new FixedLog((1, 11)));

        Assert.NotNull(FindBetter(restored, All, [End(1, epoch: 1, 11), End(2, epoch: 1, 11)]));
        Assert.Null(FindBetter(complete, All, [End(1, epoch: 2, 11), End(2, epoch: 1, 11)]));
    }

    [Theory]
    [InlineData(1, 20, false)]
    [InlineData(3, 11, true)]
    public void OfTwoLogsThatDiffer_TheNewerEpochWins(int epoch, long end, bool yields) =>
        Assert.Equal(yields, FindBetter(new FixedLog((1, 10), (2, 15)), All, [End(1, epoch, end)]) is not null);

    [Fact]
    public void WitnessWhoseRecordsHaveAllExpired_IsComparedByItsOffset()
    {
        LogEnd emptied = End(1, LeaderEpoch.Unknown.Value, 20);

        Assert.Equal(emptied, FindBetter(new FixedLog((1, 10)), All, [emptied]));
        Assert.Null(FindBetter(new FixedLog((1, 20)), All, [emptied]));
    }

    [Fact]
    public void ReplicaThatIsOutOfSync_CountsOnlyWithRecordsThatItKnowsToBeCommitted()
    {
        var alone = new InSyncSet([Ids[0]], 7);
        LogEnd longer = End(1, epoch: 1, 20) with { CommittedOffset = new Offset(10) };
        LogEnd prover = longer with { CommittedOffset = new Offset(11) };

        Assert.Null(FindBetter(new FixedLog((1, 10)), alone, [longer]));
        Assert.Equal(prover, FindBetter(new FixedLog((1, 10)), alone, [prover]));
        Assert.Equal([Ids[1]], Decide(new FixedLog((1, 10)), alone, [prover])!.Change.Members);
    }

    [Fact]
    public void ReplicaThatYields_StaysAWitness_OnlyIfTheOthersAreOffline()
    {
        var log = new FixedLog((1, 10));

        Assert.Equal([Ids[0]], Decide(log, All, [End(1, epoch: 1, 11)])!.Change.Eligible);
        Assert.Empty(Decide(log, All, [End(1, epoch: 1, 11), End(2, epoch: 1, 11)])!.Change.Eligible);
    }

    [Fact]
    public void ReplicaThatYields_ToTheOnlyOther_StaysEligible_UnlessItLacksCommittedRecords()
    {
        (var log, var pair) = (new FixedLog((1, 10)), new InSyncSet(Ids[..2], 7));
        LogEnd longer = End(1, epoch: 1, 11);

        Assert.Equal([Ids[0]], Decide(log, pair, [longer])!.Change.Eligible);
        Assert.Empty(Decide(log, pair, [longer with { CommittedOffset = new Offset(11) }])!.Change.Eligible);
    }

    [Fact]
    public void NodeWithANewDataDirectory_IsNoWitness_ButAnOfflineOneIs()
    {
        HashSet<ReplicaId> alive = [Ids[0], Ids[1] with { Incarnation = new Incarnation(Guid.NewGuid()) }];

        Assert.Equal([Ids[2]], LogComparison.FindWitnesses(Ids[0], All, alive));
    }

    [Theory]
    [InlineData(-1, 100_000)]
    [InlineData(99_999, 100_000)]
    [InlineData(100_000, 200_000)]
    public void UncleanElection_CancelsWhatWasCommittedBefore(int before, int elected)
    {
        var mark = new CommitMark(new Offset(5), new LeaderEpoch(before));

        Assert.Equal(new LeaderEpoch(elected), UncleanEpochs.After(mark.Epoch));
        Assert.Equal(mark, mark.In(new LeaderEpoch(elected - 1)));
        Assert.Equal(CommitMark.None, mark.In(new LeaderEpoch(elected + 3)));
    }

    private static Withdrawal? Decide(FixedLog log, InSyncSet inSync, LogEnd[] others) =>
        LogComparison.Decide(Ids[0], log, new LeaderEpoch(9), inSync, others);

    private static LogEnd? FindBetter(FixedLog log, InSyncSet inSync, LogEnd[] others) => Decide(log, inSync, others)?.Better;

    private static LogEnd End(int index, int epoch, long end) => new(Ids[index], new LeaderEpoch(epoch), new Offset(end), Offset.Zero);
}
