using StreamCoord.Grains.Recovery;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Tests.Recovery;

public sealed class RecoveryPlanTests
{
    private static readonly TopicId Topic = TopicId.NewId();
    private static readonly ReplicaId[] Replicas =
    [
        .. Enumerable.Range(1, 3).Select(node => new ReplicaId(new NodeId(node), new Incarnation(Guid.NewGuid()))),
    ];
    private static readonly IReadOnlySet<NodeId> Nobody = new HashSet<NodeId>();

    [Fact]
    public void NewestRow_IsTaken_WhenAllThatMayLeadByItHaveReported()
    {
        RecoveryReport behind = Report(1, Row(3, [1, 2, 3]), epoch: 0, end: 100);
        RecoveryReport newest = Report(2, Row(7, [2], eligible: [3]), epoch: 1, end: 50);

        RecoveryPlan waiting = RecoveryPlan.Decide([behind, newest], Nobody);
        RecoveryPlan plan = RecoveryPlan.Decide([behind, newest, Report(3, Row(5, [2, 3]), epoch: 1, end: 40)], Nobody);

        Assert.Equal([new NodeId(3)], waiting.Missing);
        Assert.Empty(waiting.Rows);
        LeadershipRow row = Assert.Single(plan.Rows);
        Assert.Equal([Replicas[1]], row.InSync.Members);
        Assert.Equal(8L, row.InSync.Version);
        Assert.Equal([Replicas[2]], row.InSync.Eligible);
        Assert.Equal(0, plan.Elected);
    }

    [Fact]
    public void NodesThatMayNotLead_AreNotWaitedFor() =>
        Assert.Single(RecoveryPlan.Decide([Report(2, Row(7, [2]), epoch: 1, end: 50)], Nobody).Rows);

    [Fact]
    public void WithoutAnInSyncReplica_TheNewestLogLeads_OfAllThatAreLeft()
    {
        HashSet<NodeId> lost = [new NodeId(3)];
        RecoveryReport longer = Report(1, Row(4, [1, 2, 3]), epoch: 1, end: 100);

        RecoveryPlan waiting = RecoveryPlan.Decide([longer], lost);
        RecoveryPlan plan = RecoveryPlan.Decide([longer, Report(2, Row(4, [1, 2, 3]), epoch: 2, end: 90)], lost);

        Assert.Equal([new NodeId(2)], waiting.Missing);
        Assert.Equal([Replicas[1]], Assert.Single(plan.Rows).InSync.Members);
        Assert.Equal(1, plan.Elected);
    }

    [Fact]
    public void DirectoryThatWasReplaced_CountsAsLost()
    {
        var replaced = new RecoveryReport("c", 3, Guid.NewGuid(), [], []);

        RecoveryPlan plan = RecoveryPlan.Decide(
            [Report(1, Row(4, [3]), epoch: 1, end: 10), Report(2, Row(4, [3]), epoch: 1, end: 20), replaced],
            Nobody
        );

        Assert.Equal([Replicas[1]], Assert.Single(plan.Rows).InSync.Members);
        Assert.Equal(1, plan.Elected);
    }

    [Fact]
    public void PartitionWithoutAnyReplicaLeft_IsNamed()
    {
        RecoveryReport witness = Report(1, Row(4, [3], replicas: "3"), epoch: 1, end: 10) with { Logs = [] };

        RecoveryPlan plan = RecoveryPlan.Decide([witness], new HashSet<NodeId> { new(3) });

        Assert.Empty(plan.Rows);
        Assert.Equal([(Topic, 0)], plan.Lost);
    }

    [Theory]
    [InlineData("3,1", "3,1")]
    [InlineData("3", "1,3")]
    public void ALostPartition_StartsEmpty_SoThatItsTopicKeepsThePartitionCount(string replicas, string recovered)
    {
        RecoveryReport.Row row = Row(4, [3], replicas: replicas);
        RecoveryReport survivor = Report(1, row, epoch: 1, end: 10) with
        {
            Rows = [row with { Replicas = "3,1" }, row with { Partition = 1 }],
        };

        RecoveryPlan plan = RecoveryPlan.Decide([survivor], new HashSet<NodeId> { new(3) });

        Assert.Equal([0, 1], plan.Table.Select(each => each.Partition));
        LeadershipRow emptied = Assert.Single(plan.Emptied);
        Assert.Equal(recovered, NodeList.Format(emptied.Replicas));
        Assert.Equal([Replicas[0]], emptied.InSync.Members);
        Assert.True(UncleanEpochs.Contains(emptied.LeaderEpoch));
    }

    [Fact]
    public void AnAddedPartition_ThatAFollowerHasNotStoredYet_IsNotTakenForDeleted()
    {
        RecoveryReport.Row row = Row(4, [1, 2]);
        RecoveryReport leader = Report(1, row, epoch: 1, end: 10) with { Rows = [row, row with { Partition = 1 }] };

        Assert.Equal(2, RecoveryPlan.Decide([leader, Report(2, row, epoch: 1, end: 10)], Nobody).Rows.Count);
    }

    [Fact]
    public void PartitionThatWasNeverWritten_IsNotLost()
    {
        RecoveryReport empty = Report(1, Row(4, [3, 1], replicas: "3,1"), epoch: 0, end: 0) with { Logs = [] };

        RecoveryPlan plan = RecoveryPlan.Decide([empty], new HashSet<NodeId> { new(3) });

        Assert.Equal([Replicas[0]], Assert.Single(plan.Rows).InSync.Members);
    }

    [Fact]
    public void RowThatAFollowerHasNotStoredYet_IsTakenFromItsQuorumLog()
    {
        RecoveryReport.Row created = Row(1, [3, 1], replicas: "3,1");
        RecoveryReport follower = Report(1, created, epoch: 1, end: 10) with { Rows = [] };

        RecoveryPlan plan = RecoveryPlan.Decide([follower], new HashSet<NodeId> { new(3) }, [created.ToRow()]);

        Assert.Equal([Replicas[0]], Assert.Single(plan.Rows).InSync.Members);
    }

    [Fact]
    public void TopicThatAReplicaHasDeleted_DoesNotComeBack()
    {
        RecoveryReport deleted = new("c", 1, Replicas[0].Incarnation.Value, [], []);
        RecoveryReport away = Report(2, Row(4, [1, 2]), epoch: 1, end: 10);

        RecoveryPlan plan = RecoveryPlan.Decide([deleted, away], Nobody);

        Assert.Empty(plan.Rows);
        Assert.Empty(plan.Lost);
    }

    [Theory]
    [InlineData(2, 2, "That of node 2 is kept, with 60 records that the other lacks. That of node 1 and 3 is given up, with 20 records")]
    [InlineData(1, 1, "That of node 1 is kept, with 20 records that the other lacks. That of node 2 is given up, with 60 records")]
    public void OfTwoHistories_TheChosenOneIsKept_InAnUncleanEpoch(int chosen, int leader, string outcome)
    {
        RecoveryReport[] reports =
        [
            History(1, Row(9, [1, 3]), committed: 120, end: 120, (0, 0), (100, 100)),
            History(2, Row(5, [1, 2]), committed: 150, end: 160, (0, 0)),
            History(3, Row(9, [1, 3]), committed: 110, end: 120, (0, 0), (100, 100)),
        ];

        RecoveryPlan plan = RecoveryPlan.Decide(reports, Nobody, kept: new NodeId(chosen));

        Assert.Equal([Replicas[leader - 1]], Assert.Single(plan.Rows).InSync.Members);
        Assert.True(UncleanEpochs.Contains(plan.Rows[0].LeaderEpoch));
        Assert.Matches($"0 unchanged.* two histories.* {outcome}.* 'discarded'", plan.Describe());
    }

    [Theory]
    [InlineData(true, 2)]
    [InlineData(false, 1)]
    public void AHistoryWithoutAStoredHighWatermark_IsKeptIfItsSiloHasSeenTheConflict_AndOtherwiseSaved(bool hasDiverged, int leader)
    {
        RecoveryReport[] reports =
        [
            History(1, Row(9, [1]), committed: 120, end: 120, (2, 0), (102, 100)),
            History(2, Row(5, [1, 2]), committed: 90, end: 160, (2, 0), (3, 100)) with
            {
                HasDiverged = hasDiverged,
            },
        ];

        LeadershipRow row = Assert.Single(RecoveryPlan.Decide(reports, Nobody, kept: new NodeId(2)).Rows);

        Assert.Equal([Replicas[leader - 1]], row.InSync.Members);
        Assert.True(UncleanEpochs.Contains(row.LeaderEpoch));
    }

    [Fact]
    public void CommittedRecords_ThatTheInSyncReplicasLack_AreKept()
    {
        RecoveryReport[] reports =
        [
            History(1, Row(9, [1]), committed: 100, end: 100, (0, 0)),
            History(2, Row(5, [1, 2]), committed: 150, end: 150, (0, 0)),
        ];

        RecoveryPlan plan = RecoveryPlan.Decide(reports, Nobody, kept: new NodeId(1));

        Assert.Equal([Replicas[1]], Assert.Single(plan.Rows).InSync.Members);
    }

    [Fact]
    public void UncommittedRecords_OfAFormerLeader_AreNoHistory()
    {
        RecoveryReport[] reports =
        [
            History(1, Row(3, [1, 2]), committed: 100, end: 130, (0, 0)),
            History(2, Row(9, [2]), committed: 120, end: 120, (0, 0), (1, 100)),
        ];

        RecoveryPlan plan = RecoveryPlan.Decide(reports, Nobody, kept: new NodeId(1));

        Assert.Equal([Replicas[1]], Assert.Single(plan.Rows).InSync.Members);
        Assert.Equal((0, ""), plan.Contradicted);
    }

    [Theory]
    [InlineData(90, "1,2,3", "node 1 was in sync, but lacks at least 10 of the records that node 3 has")]
    [InlineData(100, "1,2,3", null)]
    [InlineData(90, "2,3", null)]
    public void ASettledRecord_ThatAnInSyncNodeLacks_ShowsAnOlderCopy(long end, string inSync, string? doubt)
    {
        LeadershipRow row = Row(1, [.. NodeList.Parse(inSync).Select(node => node.Value)]).ToRow();
        var settled = StaleCopies.ListSettled([new StoredLog(new(Topic.Value, 0, 0, EndOffset: 105), 1, Settled: 100)], [row]);

        string? found = StaleCopies.FindMissing(1, [new StoredLog(new(Topic.Value, 0, 0, end), 1, 0)], 3, settled);

        Assert.Equal(doubt, found?.Split(", so ")[0]);
    }

    private static RecoveryReport History(
        int node,
        RecoveryReport.Row row,
        long committed,
        long end,
        params (int Number, long Start)[] epochs
    ) =>
        Report(node, row, 0, 0) with
        {
            Logs =
            [
                new(Topic.Value, 0, epochs[^1].Number, end)
                {
                    Committed = committed,
                    Epochs = [.. epochs.Select(epoch => new RecoveryReport.Epoch(epoch.Number, epoch.Start))],
                },
            ],
        };

    private static RecoveryReport Report(int node, RecoveryReport.Row row, int epoch, long end) =>
        new("c", node, Replicas[node - 1].Incarnation.Value, [row], [new RecoveryReport.Log(Topic.Value, 0, epoch, end)]);

    private static RecoveryReport.Row Row(long version, int[] inSync, int[]? eligible = null, string replicas = "1,2,3") =>
        new(Topic.Value, 0, 1, inSync[0], replicas, "", "", Format(inSync), Format(eligible ?? []), version);

    private static string Format(int[] nodes) => ReplicaList.Format(nodes.Select(node => Replicas[node - 1]));
}
