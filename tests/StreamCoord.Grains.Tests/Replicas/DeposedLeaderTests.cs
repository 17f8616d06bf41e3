using StreamCoord.Grains.Mirrors;
using StreamCoord.Grains.Partitions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Mirrors;
using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>What a leader has concluded from its log counts only while it still leads.</summary>
public sealed class DeposedLeaderTests
{
    [Fact]
    public async Task WithoutItsLease_ItDoesNotJudgeSequenceNumbers()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync();
        PartitionReplica leader = trio.Nodes[0].Replica;
        await trio.Nodes[0].AppendAsync("a");
        Task<AppendReply> gap = Task.FromResult(AppendReply.Refused(ErrorCode.OutOfOrderSequenceNumber, "A gap."));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, (await LeaderAppends.ConfirmRefusalAsync(leader, gap)).Error);

        trio.Cut(trio.Nodes[0], trio.Nodes[1]);
        trio.Cut(trio.Nodes[0], trio.Nodes[2]);
        trio.Time.Advance(TimeSpan.FromMilliseconds(2 * ReplicaTrio.LeaseMs));

        Assert.Equal(ErrorCode.NotLeaderOrFollower, (await LeaderAppends.ConfirmRefusalAsync(leader, gap)).Error);
    }

    [Fact]
    public async Task ItsMirror_DeletesNoRecordOfTheNextTerm()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync();
        PartitionReplica leader = trio.Nodes[0].Replica;
        var former = new MirroredLog(new("t", 0), await leader.EnsureTermAsync());
        await leader.Leadership.LeadAsync(isNewTerm: true);
        Assert.Null((await trio.Nodes[0].AppendAsync("a")).Message);

        await Assert.ThrowsAsync<MirrorException>(() => former.SkipToAsync(new Offset(100), nowMs: 0));

        Assert.Equal(Offset.Zero, leader.Log.StartOffset);
    }
}
