namespace StreamCoord.Replication.Tests;

/// <summary>Tests a leader that commits on a majority (ADR 0046). Its log ends at 10 when its epoch begins.</summary>
public sealed class MajorityCommitTests
{
    private static readonly ReplicaId[] Ids =
    [
        .. Enumerable.Range(1, 5).Select(i => new ReplicaId(new NodeId(i), new Incarnation(Guid.NewGuid()))),
    ];
    private static readonly ReplicationOptions Options = new()
    {
        LeaseMs = 1_000,
        HeartbeatMs = 100,
        LagMsMax = 5_000,
        InSyncMin = 2,
        CommitsOnMajority = true,
    };

    private readonly (int Epoch, long End)[] _terms = [(3, 10)];
    private long _nowMs;

    private static ReplicaId A => Ids[0];

    private static ReplicaId B => Ids[1];

    private static ReplicaId C => Ids[2];

    [Theory]
    [InlineData(3, 2, 1)]
    [InlineData(3, 3, 0)]
    [InlineData(2, 2, 0)]
    [InlineData(4, 2, 1)]
    [InlineData(5, 3, 2)]
    [InlineData(5, 4, 1)]
    [InlineData(1, 2, 0)]
    public void ACommit_NeedsAMajority_AndTheMinimum(int members, int inSyncMin, int laggingMax) =>
        Assert.Equal(laggingMax, (Options with { InSyncMin = inSyncMin }).LaggingMaxOf(members));

    [Fact]
    public void FiveReplicas_CommitWhatThreeHave()
    {
        LeaderReplica leader = LeadAligned(Ids, laggingMax: 2);
        _terms[0].End = 20;

        Answer(leader, Ids[1], 20);
        Assert.Equal(new Offset(10), leader.HighWatermark);
        Answer(leader, Ids[2], 13);
        Answer(leader, Ids[3], 15);

        Assert.Equal(new Offset(15), leader.HighWatermark);
    }

    [Fact]
    public void EarlierRecords_AreExcluded_OnceNoFollowerHasMore()
    {
        LeaderReplica leader = Lead([A, B, C]);
        Answer(leader, B, 10);
        Assert.False(leader.ExcludesEarlierRecords);
        Answer(leader, C, 10, end: 11);
        Assert.False(leader.ExcludesEarlierRecords);

        Answer(leader, C, 10);

        Assert.True(leader.ExcludesEarlierRecords);
    }

    [Fact]
    public void AFollower_Joins_OnlyWithTheFirstRecordOfTheEpoch()
    {
        LeaderReplica leader = LeadAligned([A, B], laggingMax: 0);
        leader.ReplicateTo([A.Node, B.Node, C.Node], _nowMs);
        _terms[0].End = 20;
        Answer(leader, C, 10, end: 12);
        Assert.Null(leader.ProposeChange(_nowMs));

        Answer(leader, C, 15);

        Assert.Equal([A, B, C], leader.ProposeChange(_nowMs)!.Members);
    }

    [Fact]
    public void OneFollower_GrantsTheLease()
    {
        LeaderReplica leader = LeadAligned([A, B, C]);
        _nowMs = 3_000;
        Assert.False(leader.HoldsLease(_nowMs));

        Answer(leader, C, 10);

        Assert.True(leader.HoldsLease(_nowMs));
    }

    [Fact]
    public void AllFollowersAreNeeded_UntilTheTableHasTheRule()
    {
        LeaderReplica leader = LeadAligned([A, B, C], laggingMax: 0);
        _terms[0].End = 20;
        Answer(leader, B, 20);

        InSyncChange change = leader.ProposeChange(_nowMs)!;
        Assert.Equal((1, new Offset(10)), (change.LaggingMax, leader.HighWatermark));
        leader.TableSays(leader.Epoch, change.Result);

        Assert.Equal(new Offset(20), leader.HighWatermark);
    }

    [Fact]
    public void KafkasRule_IsStoredOnlyWhenAllFollowersHaveCaughtUp()
    {
        LeaderReplica leader = LeadAligned([A, B, C]);
        _terms[0].End = 20;
        Answer(leader, B, 15);

        leader.Configure(Options with { CommitsOnMajority = false });
        Answer(leader, B, 20);
        Assert.Null(leader.ProposeChange(_nowMs));
        Answer(leader, C, 15);

        Assert.Equal((0, new Offset(15)), (leader.ProposeChange(_nowMs)!.LaggingMax, leader.HighWatermark));
    }

    [Fact]
    public void TheFollowerThatWasAhead_LeavesOnlyWhenTheOtherHasItsRecords()
    {
        LeaderReplica leader = LeadAligned([A, B, C]);
        _terms[0].End = 20;
        Answer(leader, B, 20);
        leader.Unreachable(B.Node);

        Assert.Null(leader.ProposeChange(_nowMs));
        Answer(leader, C, 20);

        InSyncChange change = leader.ProposeChange(_nowMs)!;
        Assert.Equal([A, C], change.Members);
        Assert.Equal(0, change.LaggingMax);
    }

    [Fact]
    public void FollowersThatLeaveTogether_StayEligible_AndOneMayStillLag()
    {
        LeaderReplica leader = LeadAligned([A, B, C]);
        _terms[0].End = 20;
        Answer(leader, B, 20);

        InSyncChange change = leader.ProposeChange(nowMs: 10_000)!;

        Assert.Equal([B, C], change.Eligible);
        Assert.Equal(1, change.LaggingMax);
    }

    [Fact]
    public void AFollowerWithRecordsOfAnEarlierLeader_IsNotPassed()
    {
        LeaderReplica leader = Lead([A, B, C]);
        Answer(leader, B, 10);
        Answer(leader, C, 10, end: 14);
        _terms[0].End = 20;

        Answer(leader, B, 20);
        Assert.Equal(new Offset(10), leader.HighWatermark);
        Answer(leader, C, 12);

        Assert.Equal(new Offset(20), leader.HighWatermark);
    }

    [Fact]
    public void AFollowerThatDoesNotRespondToANewLeader_LeavesAfterHalfALease()
    {
        LeaderReplica leader = Lead([A, B, C]);
        Answer(leader, B, 10);

        Assert.Equal(Offset.None, leader.HighWatermark);
        Assert.Null(leader.ProposeChange(nowMs: 499));
        Assert.Equal([A, B], leader.ProposeChange(nowMs: 500)!.Members);
    }

    [Fact]
    public void ALeaderThatSucceedsItself_DoesNotWaitForASilentFollower()
    {
        LeaderReplica first = LeadAligned([A, B, C]);
        LeaderReplica second = Lead([A, B, C], epoch: 6);

        second.InheritLag(first);
        Answer(second, B, 10);

        Assert.Equal(new Offset(10), second.HighWatermark);
    }

    [Fact]
    public void AResignedLeader_CommitsNothingWithoutItsSuccessor()
    {
        LeaderReplica leader = LeadAligned([A, B, C]);
        leader.Resign(B);
        _terms[0].End = 20;

        Answer(leader, C, 20);

        Assert.Equal(new Offset(10), leader.HighWatermark);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void AFollowerThatTrailsSteadily_StaysInSync(bool commitsOnMajority)
    {
        LeaderReplica leader = LeadAligned([A, B, C], laggingMax: commitsOnMajority ? 1 : 0);
        leader.Configure(Options with { CommitsOnMajority = commitsOnMajority });
        for (int end = 20; _nowMs < 4 * Options.LagMsMax; end++)
        {
            _terms[0].End = end;
            Answer(leader, B, end);
            Answer(leader, C, end - 5);
            Assert.Null(leader.ProposeChange(_nowMs));
        }
    }

    [Fact]
    public void OfTwoBusyFollowersThatLag_TheFasterStays_WhileItAdvances()
    {
        LeaderReplica leader = LeadAligned([A, B, C]);
        leader.Configure(Options with { InSyncMin = 2 });
        _terms[0].End = 1_000;
        for (int end = 20; _nowMs < 4 * Options.LagMsMax; end++)
        {
            Answer(leader, B, end - 5);
            Answer(leader, C, end);
        }

        InSyncChange change = leader.ProposeChange(_nowMs)!;
        Assert.Equal([A, C], change.Members);
        leader.TableSays(leader.Epoch, change.Result);

        Assert.Null(leader.ProposeChange(_nowMs));
        Assert.Equal([A], leader.ProposeChange(_nowMs + Options.LagMsMax)!.Members);
    }

    private LeaderReplica Lead(ReplicaId[] inSync, int laggingMax = 1, int epoch = 5) =>
        new(
            A,
            new LeaderEpoch(epoch),
            new FixedLog(_terms),
            new InSyncSet(inSync, 0) { LaggingMax = laggingMax },
            inSync.Select(replica => replica.Node),
            Options,
            _nowMs
        );

    private LeaderReplica LeadAligned(ReplicaId[] inSync, int laggingMax = 1)
    {
        LeaderReplica leader = Lead(inSync, laggingMax);
        Array.ForEach(inSync[1..], follower => Answer(leader, follower, 10));
        return leader;
    }

    private void Answer(LeaderReplica leader, ReplicaId replica, long acknowledged, long? end = null)
    {
        _nowMs += Options.HeartbeatMs;
        PushPlan plan = leader.PlanPush(replica.Node, _nowMs)!;
        leader.Send(plan, [], _nowMs);
        var reply = new PushReply(
            PushOutcome.Accepted,
            replica,
            leader.Epoch,
            plan.Number,
            _nowMs,
            new Offset(acknowledged),
            new Offset(end ?? acknowledged),
            Offset.None,
            LeaderEpoch.Unknown
        );
        leader.PushAnswered(plan, reply, _nowMs);
    }
}
