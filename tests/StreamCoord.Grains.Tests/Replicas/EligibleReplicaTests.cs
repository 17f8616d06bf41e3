using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>
/// Replicas that left the in-sync set when it fell below <c>min.insync.replicas</c>, and may lead when no in-sync replica is alive
/// (KIP-966).
/// </summary>
public sealed class EligibleReplicaTests
{
    [Fact]
    public async Task EligibleReplica_LeadsWithEverythingThatWasAcknowledged_WhenTheLastInSyncReplicaIsLost()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 2);
        (TrioNode last, TrioNode second, TrioNode first) = (trio.Nodes[0], trio.Nodes[1], trio.Nodes[2]);
        Assert.Equal(ErrorCode.None, (await last.AppendAsync("by three")).Error);
        await StopAsync(trio, first, alive: [last, second]);
        Assert.Equal(ErrorCode.None, (await last.AppendAsync("by two")).Error);
        await StopAsync(trio, second, alive: [last]);
        Assert.Equal([second.Id], last.Replica.InSync.Eligible);
        Assert.Equal(ErrorCode.NotEnoughReplicas, last.Replica.Admission.CheckAppend(StreamCoord.Partitions.RequiredAcks.All)?.Error);

        trio.SetAlive(second, first);
        trio.Heal();
        trio.Cut(last, second);
        trio.Cut(last, first);
        trio.Advance(ReplicaTrio.LeaseMs + 100);
        await SeeTableAsync(trio, second, first);

        Assert.False(first.Replica.Leadership.IsTakeOverDue());
        await Assert.ThrowsAsync<LeadershipRefusedException>(() => first.Replica.Leadership.LeadAsync(isNewTerm: false));
        Assert.True(second.Replica.Leadership.IsTakeOverDue());
        Task leading = second.Replica.Leadership.LeadAsync(isNewTerm: false);
        await trio.UntilAsync(() => leading.IsCompleted, tick: true);
        await leading;
        await trio.UntilAsync(() => second.Replica.InSync.Members.Count == 2, tick: true);

        Assert.Empty(second.Replica.InSync.Eligible);
        Assert.Equal(ErrorCode.None, (await second.AppendAsync("by the next two")).Error);
        Assert.Equal(new Offset(3), second.Replica.Log.HighWatermark);
    }

    [Fact]
    public async Task LastInSyncReplica_AnswersReads_OnlyWhileTheTableConfirmsIt()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 2);
        (TrioNode last, TrioNode second, TrioNode first) = (trio.Nodes[0], trio.Nodes[1], trio.Nodes[2]);
        await StopAsync(trio, first, alive: [last, second]);
        await StopAsync(trio, second, alive: [last]);
        await ConfirmAsync(last);
        Assert.Null(last.Replica.Admission.CheckRead());

        trio.Advance(ReplicaTrio.LeaseMs);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, last.Replica.Admission.CheckRead()?.Error);
        await ConfirmAsync(last);
        Assert.Null(last.Replica.Admission.CheckRead());
    }

    [Fact]
    public async Task EligibleReplica_FollowsAgain_WhenItsClaimWasLostAndTheLeaderIsBack()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 2);
        (TrioNode last, TrioNode second, TrioNode first) = (trio.Nodes[0], trio.Nodes[1], trio.Nodes[2]);
        await StopAsync(trio, first, alive: [last, second]);
        await StopAsync(trio, second, alive: [last]);
        await SeeTableAsync(trio, second);
        trio.SetAlive(second);
        trio.Advance(ReplicaTrio.LeaseMs + 100);
        ((LostClaims)second.Table).AreLost = true;
        await Assert.ThrowsAsync<IOException>(() => second.Replica.Leadership.LeadAsync(isNewTerm: false));

        trio.SetAlive(last, second);
        trio.Heal();
        Assert.True(second.Replica.Leadership.IsTakeOverDue());
        await Assert.ThrowsAsync<LeadershipRefusedException>(() => second.Replica.Leadership.LeadAsync(isNewTerm: false));
        await trio.UntilAsync(() => last.Replica.InSync.Members.Contains(second.Id), tick: true);

        Assert.Equal(ErrorCode.None, (await last.AppendAsync("by two again")).Error);
    }

    [Fact]
    public async Task LastInSyncReplica_BeginsItsNextEpoch_WithoutWaitingForItsOwnLease()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 2);
        (TrioNode last, TrioNode second, TrioNode first) = (trio.Nodes[0], trio.Nodes[1], trio.Nodes[2]);
        await StopAsync(trio, first, alive: [last, second]);
        await StopAsync(trio, second, alive: [last]);
        LeaderEpoch before = last.Replica.Row.LeaderEpoch;

        // Nothing advances the trio's clock, so a wait would not end.
        (LeaderEpoch epoch, _) = await last
            .Replica.Leadership.LeadAsync(isNewTerm: true)
            .WaitAsync(RealTime.Limit(seconds: 30), TestContext.Current.CancellationToken);

        Assert.True(epoch > before);
        Assert.Equal([second.Id], last.Replica.InSync.Eligible);
    }

    [Fact]
    public async Task EligibleReplica_TakesNothingOver_WhileAnInSyncReplicaIsAlive()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 3);
        (TrioNode leader, TrioNode inSync, TrioNode eligible) = (trio.Nodes[0], trio.Nodes[1], trio.Nodes[2]);
        await StopAsync(trio, eligible, alive: [leader, inSync]);
        Assert.Equal([eligible.Id], leader.Replica.InSync.Eligible);

        trio.Cut(leader, inSync);
        trio.SetAlive(inSync, eligible);
        trio.Advance(ReplicaTrio.LeaseMs + 100);
        await SeeTableAsync(trio, inSync, eligible);

        Assert.False(eligible.Replica.Leadership.IsTakeOverDue());
        await Assert.ThrowsAsync<LeadershipRefusedException>(() => eligible.Replica.Leadership.LeadAsync(isNewTerm: false));
        Assert.True(inSync.Replica.Leadership.IsTakeOverDue());
    }

    // The others see that it is gone, and the leader removes it from the in-sync set.
    private static async Task StopAsync(ReplicaTrio trio, TrioNode stopped, TrioNode[] alive)
    {
        foreach (TrioNode other in alive)
        {
            trio.Cut(stopped, other);
        }
        trio.SetAlive(alive);
        await trio.UntilAsync(() => alive[0].Replica.InSync.Members.Count == alive.Length, tick: true);
    }

    private static async Task SeeTableAsync(ReplicaTrio trio, params TrioNode[] nodes)
    {
        LeadershipRow row = Assert.Single(await trio.Table.ReadAllAsync());
        foreach (TrioNode node in nodes)
        {
            node.Rows.See(row);
            node.Replica.See(row);
        }
    }

    private static async Task ConfirmAsync(TrioNode node)
    {
        long sentMs = node.Context.Clock.NowMs;
        node.Replica.TableConfirms(Assert.Single(await node.Table.ReadAllAsync()), sentMs);
    }
}
