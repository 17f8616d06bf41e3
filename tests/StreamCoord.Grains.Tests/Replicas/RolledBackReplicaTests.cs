using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>Replicas that restart with an older copy of their disk.</summary>
public sealed class RolledBackReplicaTests
{
    [Fact]
    public async Task Leader_LetsAnotherReplicaLead_AndIsRefilled()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 2);
        SimulatedDisk snapshot = await WriteAroundSnapshotAsync(trio, trio.Nodes[0]);
        TrioNode stale = await trio.RestartAsync(trio.Nodes[0], snapshot);
        await trio.RestartAsync(trio.Nodes[1]);
        await trio.RestartAsync(trio.Nodes[2]);

        TrioNode leader = await trio.ElectAsync();

        Assert.NotSame(stale, leader);
        Assert.Equal(new Offset(3), leader.Replica.Log.HighWatermark);
        await trio.UntilAsync(() => leader.Replica.InSync.Contains(stale.Id), tick: true);
        Assert.Equal(new Offset(3), stale.Replica.Log.EndOffset);
        Assert.Contains(stale.Logged, line => line.Contains("partition 0 of topic orders ends at offset 1", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Leader_WithACompleteLog_KeepsLeading()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 2);
        SimulatedDisk snapshot = await WriteAroundSnapshotAsync(trio, trio.Nodes[1]);
        TrioNode former = await trio.RestartAsync(trio.Nodes[0]);
        TrioNode stale = await trio.RestartAsync(trio.Nodes[1], snapshot);

        Assert.Same(former, await trio.ElectAsync());

        await trio.UntilAsync(() => stale.Replica.Log.EndOffset == new Offset(3) && former.Replica.InSync.Contains(stale.Id), tick: true);
        Assert.Single(stale.Logged, line => line.Contains("of topic orders has lost offsets 1 up to 3", StringComparison.Ordinal));
    }

    [Fact]
    public async Task RestartedReplica_WaitsForAWitness()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 1);
        SimulatedDisk snapshot = await WriteAroundSnapshotAsync(trio, trio.Nodes[0]);
        TrioNode stale = await trio.RestartAsync(trio.Nodes[0], snapshot);
        trio.SetAlive(stale);

        trio.Advance(10 * ReplicaTrio.LeaseMs);

        Assert.False(stale.Replica.Leadership.IsTakeOverDue());
        Assert.Equal([trio.Nodes[1].Id.Node, trio.Nodes[2].Id.Node], stale.Replica.Leadership.FindAwaited());
        LeadershipRefusedException refusal = await Assert.ThrowsAsync<LeadershipRefusedException>(() =>
            stale.Replica.Leadership.LeadAsync(false)
        );
        Assert.Contains("with that of node 2 or 3", refusal.Message, StringComparison.Ordinal);
        await trio.RestartAsync(trio.Nodes[2]);
        trio.Cut(trio.Nodes[1], trio.Nodes[2]);
        trio.SetAlive(stale, trio.Nodes[2]);
        Assert.Same(trio.Nodes[2], await trio.ElectAsync());
    }

    [Fact]
    public async Task RestartedFollower_ThatHasCaughtUp_LeadsWithoutAWitness()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 1);
        await WriteAroundSnapshotAsync(trio, trio.Nodes[0]);
        TrioNode restarted = await trio.RestartAsync(trio.Nodes[1]);
        await trio.UntilAsync(() => restarted.Replica.IsVerified, tick: true);

        Isolate(trio, restarted);

        Assert.Same(restarted, await trio.ElectAsync());
    }

    [Fact]
    public async Task WaitingReplica_Leads_WhenAnOperatorElectsIt()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 1);
        SimulatedDisk snapshot = await WriteAroundSnapshotAsync(trio, trio.Nodes[0]);
        TrioNode stale = await trio.RestartAsync(trio.Nodes[0], snapshot);
        Isolate(trio, stale);

        Assert.Contains(
            "only node 2, 3 has would be lost",
            (await ElectUncleanAsync(stale, acceptLoss: false)).Message,
            StringComparison.Ordinal
        );
        Assert.False(stale.Replica.Leadership.IsTakeOverDue());
        await ElectUncleanAsync(stale, acceptLoss: true);

        Assert.Same(stale, await trio.ElectAsync());
        await stale.AppendAsync("instead");
        trio.Heal();
        trio.SetAlive([.. trio.Nodes]);
        await trio.UntilAsync(() => stale.Replica.InSync.Members.Count == 3, tick: true);
        Assert.Equal(new Offset(2), trio.Nodes[1].Replica.Log.EndOffset);
        Assert.Contains(trio.Nodes[1].Logged, line =>
            line.StartsWith("Truncating offsets 1 up to 3 of partition 0 of topic orders", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task LastInSyncReplica_YieldsToOneThatIsOutOfSync_IfThatHasMoreCommittedRecords()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 1);
        TrioNode stale = await RollBackLastInSyncReplicaAsync(trio);
        trio.Heal();
        trio.SetAlive([.. trio.Nodes]);

        TrioNode leader = await trio.ElectAsync();

        Assert.NotSame(stale, leader);
        Assert.Equal(new Offset(3), leader.Replica.Log.HighWatermark);
    }

    [Fact]
    public async Task Follower_KeepsCommittedRecordsThatItsLeaderLacks_UntilAnOperatorAcceptsTheirLoss()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 1);
        TrioNode stale = await RollBackLastInSyncReplicaAsync(trio);
        Assert.Same(stale, await trio.ElectAsync());
        await stale.AppendAsync("instead");
        TrioNode follower = await trio.RestartAsync(trio.Nodes[1]);
        trio.Heal();
        trio.SetAlive([.. trio.Nodes]);

        await trio.UntilAsync(() => follower.Replica.Leadership.IsContesting, tick: true);
        await trio.LiveAsync(ReplicaTrio.LeaseMs);

        Assert.Equal(new Offset(3), follower.Replica.Log.EndOffset);
        Assert.Equal([stale.Id], stale.Replica.InSync.Members);
        await ElectUncleanAsync(stale, acceptLoss: true);
        Assert.Same(stale, await trio.ElectAsync());
        await trio.UntilAsync(() => stale.Replica.InSync.Contains(follower.Id), tick: true);
        Assert.Equal(new Offset(2), follower.Replica.Log.EndOffset);
    }

    [Fact]
    public async Task Leader_WhoseFilesAreReplacedWhileItRuns_AppendsNothingAndHandsOver()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync(inSyncMin: 2);
        TrioNode former = trio.Nodes[0];
        SimulatedDisk snapshot = await WriteAroundSnapshotAsync(trio, former);
        await former.Replica.Log.Files.CloseAsync();
        string segment = Assert.Single(former.Disk.Find(".log"));
        former.Disk.Overwrite(segment, snapshot.Read(segment));

        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await former.AppendAsync("in the same epoch")).Error);
        await Assert.ThrowsAsync<LeadershipRefusedException>(() => former.Replica.Leadership.LeadAsync(isNewTerm: false));

        Assert.Equal(new Offset(3), (await trio.ElectAsync()).Replica.Log.HighWatermark);
    }

    // Commits one record, copies the node's disk, and commits two more.
    private static async Task<SimulatedDisk> WriteAroundSnapshotAsync(ReplicaTrio trio, TrioNode node)
    {
        await trio.Nodes[0].AppendAsync("before");
        SimulatedDisk snapshot = node.CopyDisk();
        await trio.Nodes[0].AppendAsync("after");
        await trio.Nodes[0].AppendAsync("last");
        await trio.UntilAsync(() => trio.Nodes.All(each => each.Replica.Committed.Offset == new Offset(3)), tick: true);
        return snapshot;
    }

    private static async Task<TrioNode> RollBackLastInSyncReplicaAsync(ReplicaTrio trio)
    {
        TrioNode last = trio.Nodes[0];
        SimulatedDisk snapshot = await WriteAroundSnapshotAsync(trio, last);
        Isolate(trio, last);
        await trio.UntilAsync(() => last.Replica.Row.InSync.Members.Count == 1, tick: true);
        return await trio.RestartAsync(last, snapshot);
    }

    private static void Isolate(ReplicaTrio trio, TrioNode node)
    {
        foreach (TrioNode other in trio.Nodes.Where(other => other != node))
        {
            trio.Cut(node, other);
        }
        trio.SetAlive(node);
    }

    private static async Task<UncleanElectionReply> ElectUncleanAsync(TrioNode node, bool acceptLoss)
    {
        // The trio has no registry, which would pass the row on.
        node.Rows.Changed += node.Replica.See;
        var election = new UncleanElection(node.Context, NullLogger<UncleanElection>.Instance);
        UncleanElectionReply reply = await election.ElectAsync(node.Replica.TopicId, 0, acceptLoss);
        Assert.Equal((ErrorCode.None, node.Id.Node), (reply.Error, reply.Leader));
        return reply;
    }
}
