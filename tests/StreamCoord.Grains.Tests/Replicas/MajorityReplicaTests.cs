using StreamCoord.Grains.Replicas;
using StreamCoord.Log.Scheduling;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>Tests three replicas that commit on a majority (ADR 0046).</summary>
public sealed class MajorityReplicaTests
{
    [Fact]
    public async Task TheNextInLine_PassesTheLeadershipToTheFollowerThatHasTheRecords()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartWithMajorityAsync();
        (TrioNode leader, TrioNode behind, TrioNode ahead) = (trio.Nodes[0], trio.Nodes[1], trio.Nodes[2]);
        trio.Cut(leader, behind);
        Assert.Equal(ErrorCode.None, (await leader.AppendAsync("by two")).Error);

        trio.Cut(leader, ahead);
        trio.SetAlive(behind, ahead);

        Assert.Same(ahead, await trio.ElectAsync());
        Assert.Equal(new Offset(1), ahead.Replica.Log.HighWatermark);
        Assert.Equal(new Offset(1), behind.Replica.Log.EndOffset);
    }

    [Fact]
    public async Task ALoneFollower_WaitsForEitherOther_UntilAnOperatorElectsIt()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartWithMajorityAsync();
        TrioNode last = trio.Nodes[1];
        trio.Cut(last, trio.Nodes[0]);
        trio.Cut(last, trio.Nodes[2]);
        last.Membership.Set([last.Id]);
        trio.Advance(ReplicaTrio.LeaseMs + 100);

        Assert.False(last.Replica.Leadership.IsTakeOverDue());
        Assert.Equal([trio.Nodes[0].Id.Node, trio.Nodes[2].Id.Node], last.Replica.Leadership.FindAwaited());

        var election = new UncleanElection(last.Context, Microsoft.Extensions.Logging.Abstractions.NullLogger<UncleanElection>.Instance);
        Assert.Equal(ErrorCode.None, (await election.ElectAsync(last.Replica.TopicId, 0, acceptLoss: true)).Error);
        last.Replica.See(last.Rows.Find(last.Replica.TopicId, 0)!);
        await last.Replica.Leadership.LeadAsync(isNewTerm: false);

        Assert.True(last.Replica.IsLeading);
    }

    [Fact]
    public async Task ALeaderThatPutsOffItsFlushes_IsNotTakenForSlow()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartWithMajorityAsync();
        TrioNode leader = trio.Nodes[0];

        for (int count = 1; count <= 8; count++)
        {
            Assert.Equal(ErrorCode.None, (await leader.AppendAsync("unawaited", RequiredAcks.Leader)).Error);
            await trio.LiveAsync(1_100);
            await trio.UntilAsync(() => leader.Replica.Log.HighWatermark == new Offset(count), tick: true);
        }

        Assert.False(leader.Replica.TakeIsSlow());
    }

    [Fact]
    public async Task PushesToAFollowerWhoseMemoryIsUsedUp_Wait_AndThoseToTheOtherDoNot()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartWithMajorityAsync();
        (TrioNode leader, TrioNode slow) = (trio.Nodes[0], trio.Nodes[1]);
        await leader.Context.PushMemory.Of(slow.Id.Node, DiskClass.Live).TakeAsync(PushMemory.BytesPerNodeMax);

        Assert.Equal(ErrorCode.None, (await leader.AppendAsync("by two")).Error);
        Assert.Equal(Offset.Zero, slow.Replica.Log.EndOffset);
        leader.Context.PushMemory.Of(slow.Id.Node, DiskClass.Live).Return(PushMemory.BytesPerNodeMax);

        await trio.UntilAsync(() => slow.Replica.Log.EndOffset == new Offset(1), tick: true);
        // Everything is returned, or this would never be granted.
        await leader.Context.PushMemory.Of(slow.Id.Node, DiskClass.Live).TakeAsync(PushMemory.BytesPerNodeMax);
    }
}
