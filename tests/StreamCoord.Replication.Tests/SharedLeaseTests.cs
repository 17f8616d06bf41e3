namespace StreamCoord.Replication.Tests;

/// <summary>Tests how an idle leader and its follower replace heartbeats by a shared lease. The simulation covers full histories.</summary>
public sealed class SharedLeaseTests
{
    private const long IdleAtMs = 100;

    private static readonly ReplicaId A = new(new NodeId(1), new Incarnation(Guid.Empty));
    private static readonly ReplicaId B = new(new NodeId(2), new Incarnation(Guid.Empty));
    private static readonly LeaderEpoch Epoch = new(5);
    private static readonly ReplicationOptions Options = new()
    {
        LeaseMs = 1_000,
        ClockDriftMs = 10,
        HeartbeatMs = 100,
        LagMsMax = 5_000,
    };

    private readonly SharedLeases _leases = new(Options);
    private readonly LeaseGrants _grants = new(Options);

    [Fact]
    public void OneRenewal_KeepsEveryIdlePartitionLeasedAndInSync()
    {
        Partition[] partitions = [Idle(), Idle(), Idle()];

        for (long nowMs = IdleAtMs; nowMs <= 20_000; nowMs += 100)
        {
            Assert.True(Renew(nowMs));
            Assert.All(partitions, partition => Assert.True(partition.Leader.IsIdle(nowMs) && partition.Follower.IsIdle));
        }

        Assert.All(partitions, partition =>
        {
            Assert.Null(partition.Leader.PlanPush(B.Node, 20_000));
            Assert.Null(partition.Leader.ProposeChange(20_000));
            Assert.Equal((true, false), (partition.Leader.HoldsLease(20_999), partition.Leader.HoldsLease(21_000)));
            Assert.Equal((false, true), (partition.Follower.MayTakeOver(21_009), partition.Follower.MayTakeOver(21_010)));
        });
    }

    [Fact]
    public void ALeaseThatIsNotRenewed_EndsOnBothSides_AndHeartbeatsResume()
    {
        Partition partition = Idle();
        Renew(500);

        Assert.False(_leases.RemoveEnded(1_499) || _grants.RemoveEnded(1_499));
        Assert.True(_leases.RemoveEnded(1_500) && _grants.RemoveEnded(1_500));

        Assert.False(partition.Leader.IsIdle(1_500) || partition.Follower.IsIdle);
        Assert.NotNull(partition.Leader.PlanPush(B.Node, 1_500));
        Assert.Null(partition.Leader.ProposeChange(5_500));
        Assert.Equal([A], partition.Leader.ProposeChange(5_501)!.Members);
    }

    [Fact]
    public void ATakeOver_RejectsLaterRenewals()
    {
        Partition partition = Idle();
        Renew(500);

        Assert.True(partition.Follower.TryBeginTakeOver(1_510));

        Assert.False(Renew(1_510));
        Assert.False(partition.Leader.HoldsLease(1_510));
    }

    [Fact]
    public void ANewerEpoch_EndsTheLease_ButNotThePromisesMadeUnderIt()
    {
        (Partition superseded, Partition other) = (Idle(), Idle());
        Renew(500);

        superseded.Follower.Learn(Epoch.Next());

        Assert.False(Renew(600));
        Assert.False(superseded.Follower.MayTakeOver(1_509) || other.Follower.MayTakeOver(1_509));
        Assert.NotNull(other.Exchange(600).Grant);
        Assert.True(_grants.RemoveEnded(600), "The other replicas of the ended grant would stay idle.");
    }

    [Fact]
    public void ALaterPush_LeavesTheLease_WithoutEndingIt()
    {
        (Partition busy, Partition idle) = (Idle(), Idle());
        Renew(500);
        busy.Terms[0].End = 20;

        Assert.Null(busy.Exchange(500).Grant);

        Assert.True(Renew(1_400));
        Assert.Equal((false, true), (busy.Leader.HoldsLease(1_510), idle.Leader.HoldsLease(1_510)));
        Assert.Equal((true, false), (busy.Follower.MayTakeOver(1_510), idle.Follower.MayTakeOver(1_510)));
    }

    [Fact]
    public void ADelayedPush_DoesNotLeaveTheLease()
    {
        Partition partition = Idle();

        partition.Deliver(partition.Sent[0], 200);

        Assert.True(Renew(5_000));
        Assert.False(partition.Follower.MayTakeOver(5_000));
    }

    [Fact]
    public void ADelayedReply_DoesNotJoinTheLease()
    {
        Partition partition = Idle();
        PushPlan delayed = partition.Plans[^1];
        PushReply reply = partition.Deliver(partition.Sent[^1], IdleAtMs);
        partition.Terms[0].End = 20;
        partition.Exchange(200);

        partition.Leader.PushAnswered(delayed, reply, 300);

        Assert.True(Renew(5_000));
        Assert.False(partition.Leader.HoldsLease(5_000));
    }

    [Fact]
    public void AFollowerOfAnOlderVersion_KeepsGettingHeartbeats()
    {
        var partition = new Partition(_leases, grants: null);

        for (long nowMs = 0; nowMs <= 500; nowMs += 100)
        {
            Assert.Null(partition.Exchange(nowMs).Grant);
        }

        Assert.Empty(_leases.TakeDue(500));
    }

    [Fact]
    public void AnOfflineFollower_NeedsNoHeartbeats_OnceItIsOutOfSyncAndAllIsCommitted()
    {
        var partition = new Partition(_leases, _grants);
        LeaderReplica leader = partition.Leader;
        partition.Exchange(0);
        Assert.False(leader.IsIdle(0, isOffline: _ => true));

        leader.TableSays(Epoch, new InSyncSet([A], 1));
        leader.Unreachable(B.Node);

        Assert.Equal((true, false), (leader.IsIdle(0, isOffline: _ => true), leader.IsIdle(0, isOffline: _ => false)));
        partition.Terms[0].End = 20;
        Assert.False(leader.IsIdle(0, isOffline: _ => true));
    }

    // The first push finds the high watermark, and the next heartbeat joins the lease.
    private Partition Idle()
    {
        var partition = new Partition(_leases, _grants);
        Assert.Null(partition.Exchange(0).Grant);
        Assert.NotNull(partition.Exchange(IdleAtMs).Grant);
        return partition;
    }

    private bool Renew(long nowMs)
    {
        SharedLease lease = Assert.Single(_leases.TakeDue(nowMs));
        if (!_grants.TryRenew(lease.Grant, nowMs))
        {
            lease.End();
            return false;
        }
        lease.Confirm(nowMs);
        return true;
    }

    private sealed class Partition
    {
        public Partition(SharedLeases leases, LeaseGrants? grants)
        {
            var log = new FixedLog(Terms);
            Leader = new LeaderReplica(A, Epoch, log, new InSyncSet([A, B], 0), [A.Node, B.Node], Options, nowMs: 0) { Leases = leases };
            Follower = new FollowerReplica(B, log, Options, Epoch, grantedUntilMs: 0) { Grants = grants };
        }

        /// <summary>The log of both replicas.</summary>
        public (int Epoch, long End)[] Terms { get; } = [(3, 10)];

        public LeaderReplica Leader { get; }

        public FollowerReplica Follower { get; }

        public List<PushPlan> Plans { get; } = [];

        public List<Push> Sent { get; } = [];

        /// <summary>Sends the push that is due, and returns its reply.</summary>
        public PushReply Exchange(long nowMs)
        {
            PushPlan plan = Leader.PlanPush(B.Node, nowMs)!;
            Plans.Add(plan);
            Sent.Add(Leader.Send(plan, plan.HasBatches ? [new BatchMark(plan.From, new Offset(Terms[0].End), new(3))] : [], nowMs));
            PushReply reply = Deliver(Sent[^1], nowMs);
            Leader.PushAnswered(plan, reply, nowMs);
            return reply;
        }

        public PushReply Deliver(Push push, long nowMs) => Follower.Answer(push, Follower.Judge(push, nowMs));
    }
}
