namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>An idle partition gets no ticks and no pushes. Most tests cause an event that must end that.</summary>
public sealed class IdleReplicaTests : IAsyncLifetime
{
    private ReplicaTrio _trio = null!;

    private TrioNode Leader => _trio.Nodes[0];

    private TrioNode Follower => _trio.Nodes[1];

    public async ValueTask InitializeAsync()
    {
        _trio = await ReplicaTrio.StartAsync();
        Assert.Equal(ErrorCode.None, (await Leader.AppendAsync("first")).Error);
        await _trio.BecomeIdleAsync();
    }

    public ValueTask DisposeAsync() => _trio.DisposeAsync();

    [Fact]
    public async Task AnIdlePartition_CostsNothing_AndKeepsItsLease()
    {
        // Closing the idle files later would cause one tick.
        await Task.WhenAll(_trio.Nodes.Select(node => node.Replica.Log.Files.CloseAsync()));
        await _trio.BecomeIdleAsync();
        (int Ticks, int Pushes)[] before = [.. _trio.Nodes.Select(node => (node.TickCount, node.PushCount))];

        _trio.Advance(60_000);

        Assert.Equal(before, _trio.Nodes.Select(node => (node.TickCount, node.PushCount)));
        Assert.Null(Leader.Replica.Admission.CheckRead());
        Assert.False(Follower.Replica.Leadership.HasSilentLeader);
        Assert.All(_trio.Nodes, node => Assert.Equal(new Offset(1), node.Replica.Log.HighWatermark));
    }

    [Fact]
    public async Task AnAppend_IsCommitted_AndThePartitionBecomesIdleAgain()
    {
        _trio.Advance(60_000);

        Assert.Equal(ErrorCode.None, (await Leader.AppendAsync("second")).Error);

        Assert.Null(Leader.Replica.Admission.CheckRead());
        await _trio.BecomeIdleAsync();
        Assert.All(_trio.Nodes, node => Assert.Equal(new Offset(2), node.Replica.Log.HighWatermark));
    }

    [Fact]
    public async Task DeletedRecords_AreDeletedOnTheFollowers()
    {
        await Leader.Replica.Log.Maintenance.DeleteRecordsAsync(new Offset(1));

        await _trio.BecomeIdleAsync();

        Assert.All(_trio.Nodes, node => Assert.Equal(new Offset(1), node.Replica.Log.StartOffset));
    }

    [Fact]
    public async Task ASilentFollower_LeavesTheInSyncSet_AndTheLeaderLosesItsLeaseUntilThen()
    {
        _trio.Cut(Leader, Follower);

        _trio.Advance(ReplicaTrio.LeaseMs);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, Leader.Replica.Admission.CheckRead()?.Error);
        await _trio.UntilAsync(
            () => !Leader.Replica.InSync.Contains(Follower.Id) && Leader.Replica.Admission.CheckRead() is null,
            tick: true
        );
    }

    [Fact]
    public async Task AnOfflineFollower_LeavesTheInSyncSet_BeforeTheLeaseExpires()
    {
        _trio.Cut(Leader, Follower);
        Leader.Membership.Set([Leader.Id, _trio.Nodes[2].Id]);

        _trio.Advance(700);

        await _trio.UntilAsync(() => !Leader.Replica.InSync.Contains(Follower.Id));
    }

    [Fact]
    public async Task APartitionWithAnOfflineFollower_CostsNothing_UntilItReturns()
    {
        _trio.Cut(Leader, Follower);
        Leader.Membership.Set([Leader.Id, _trio.Nodes[2].Id]);
        await _trio.UntilAsync(() => !Leader.Replica.InSync.Contains(Follower.Id), tick: true);
        Assert.Equal(ErrorCode.None, (await Leader.AppendAsync("second")).Error);
        await Leader.Replica.Log.Files.CloseAsync();
        await _trio.UntilAsync(() => Leader.Replica.IsIdle, tick: true);
        int before = Leader.TickCount + Leader.PushCount;

        _trio.Advance(60_000);

        // The last push may still be failing, which causes a tick. Without idleness, there would be 600.
        Assert.InRange(Leader.TickCount + Leader.PushCount - before, 0, 10);
        Assert.Null(Leader.Replica.Admission.CheckRead());
        _trio.Heal();
        _trio.SetAlive([.. _trio.Nodes]);
        await _trio.UntilAsync(() => Leader.Replica.InSync.Contains(Follower.Id), tick: true);
        Assert.Equal(new Offset(2), Follower.Replica.Log.EndOffset);
    }

    [Fact]
    public async Task AFollowerThatIsCutOffButOnline_IsRetried()
    {
        _trio.Cut(Leader, Follower);
        await _trio.UntilAsync(() => !Leader.Replica.InSync.Contains(Follower.Id), tick: true);
        await Leader.Replica.Log.Files.CloseAsync();
        await _trio.LiveAsync(5_000);

        _trio.Heal();

        await _trio.UntilAsync(() => Leader.Replica.InSync.Contains(Follower.Id), tick: true);
    }

    [Fact]
    public void AnOfflineLeader_IsReplaced_OnceItsLeaseHasExpired()
    {
        _trio.Cut(Leader, Follower);
        Follower.Membership.Set([Follower.Id, _trio.Nodes[2].Id]);
        int ticks = Follower.TickCount;

        for (int passedMs = 0; passedMs <= ReplicaTrio.LeaseMs && !Follower.Replica.Leadership.IsTakeOverDue(); passedMs += 100)
        {
            _trio.Advance(100);
        }

        Assert.True(Follower.Replica.Leadership.IsTakeOverDue() && Follower.TickCount > ticks);
        Assert.NotNull(Leader.Replica.Admission.CheckRead());
    }

    [Fact]
    public async Task ARemovedFollower_NoLongerGrantsTheLease()
    {
        await Follower.Replica.RemoveAsync();

        _trio.Advance(ReplicaTrio.LeaseMs);

        Assert.NotNull(Leader.Replica.Admission.CheckRead());
    }

    [Fact]
    public async Task AFollowerThatLostRecords_GetsThemAgain()
    {
        await Follower.Replica.Log.Replication.TruncateAsync(Offset.Zero);

        await _trio.UntilAsync(() => Follower.Replica.Log.EndOffset == new Offset(1), tick: true);
    }
}
