using StreamCoord.Partitions;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>Tests replicas on disks that are full or have lost data.</summary>
public sealed class ImpairmentTests
{
    private const int Records = 3;

    /// <summary>The position of the first record's value in its batch.</summary>
    private const int FirstValue = 67;

    [Fact]
    public async Task DamagedFollower_GetsFromItsLeaderWhatItHasLost()
    {
        await using ReplicaTrio trio = await StartAsync();
        TrioNode follower = trio.Nodes[1];
        await DamageAsync(trio, follower);

        await trio.UntilAsync(
            () =>
            {
                bool isCountedOn = follower.Replica.Row.InSync.Contains(follower.Id);
                bool isWhole = follower.Replica.Log.EndOffset == new Offset(Records);
                Assert.True(
                    isWhole || !isCountedOn || !follower.Replica.Row.InSync.Contains(follower.Id),
                    "It was cut while it could be the last one."
                );
                return isWhole && follower.Replica.Log.Health.DamagedFrom is null;
            },
            tick: true
        );

        using RecordData data = (await follower.Replica.Log.Reads.ReadForReplicaAsync(Offset.Zero, 1_000)).Data;
        Assert.NotEqual(0, data.Bytes.Length);
        await trio.UntilAsync(() => trio.Nodes[0].Replica.InSync.Members.Count == 3, tick: true);
        Assert.Equal(ErrorCode.None, (await trio.Nodes[0].AppendAsync("after")).Error);
    }

    [Fact]
    public async Task FollowerWhoseLogIsShorterAfterAFailedWrite_GetsNoHole()
    {
        await using ReplicaTrio trio = await StartAsync();
        (TrioNode leader, TrioNode follower) = (trio.Nodes[0], trio.Nodes[1]);
        string path = Assert.Single(follower.Disk.Find(".log"));
        int lastBatch = follower.Disk.Read(path).Length / Records * (Records - 1);
        byte[] next = follower.Disk.Read(path)[lastBatch..];
        next[7] = Records;
        // The leader does not see this write fail, so its next push has records for the old end.
        follower.Disk.FlushFailures = int.MaxValue;
        await Assert.ThrowsAnyAsync<IOException>(() =>
            follower.Replica.Log.Follower.FollowAsync(new() { Batches = next, MustFlush = true })
        );
        // No checksum covers a batch's first offset. The log drops the batch when it opens again.
        follower.Disk.FlipBit(path, lastBatch + 7, 4);
        follower.Disk.FlushFailures = 0;

        Task<AppendReply> append = leader.AppendAsync("after");
        await trio.UntilAsync(() => append.IsCompleted && follower.Replica.Log.EndOffset == new Offset(Records + 1), tick: true);

        using RecordData expected = (await leader.Replica.Log.Reads.ReadForReplicaAsync(Offset.Zero, 1_000)).Data;
        using RecordData actual = (await follower.Replica.Log.Reads.ReadForReplicaAsync(Offset.Zero, 1_000)).Data;
        Assert.Equal(expected.Bytes.ToArray(), actual.Bytes.ToArray());
    }

    [Fact]
    public async Task DamagedLeader_MustHandOverLeadership_AndTruncatesNothing()
    {
        await using ReplicaTrio trio = await StartAsync();
        TrioNode leader = trio.Nodes[0];
        Assert.False(leader.Replica.Impairment.IsMoveDue());
        await DamageAsync(trio, leader);

        Assert.True(leader.Replica.Impairment.IsMoveDue());
        Assert.False(leader.Replica.Impairment.IsMoveDue(), "Appends would wait again and again.");
        await trio.LiveAsync(1_000);
        Assert.Equal(new Offset(Records), leader.Replica.Log.EndOffset);
    }

    [Fact]
    public async Task LeaderOnAFullDisk_MustHandOverLeadership_UntilThereIsRoom()
    {
        await using ReplicaTrio trio = await StartAsync();
        TrioNode leader = trio.Nodes[0];
        leader.Disk.CapacityBytes = leader.Disk.UsedBytes;
        Assert.Equal(ErrorCode.KafkaStorageError, (await leader.AppendAsync("refused")).Error);
        Assert.True(leader.Replica.Impairment.IsMoveDue());

        leader.Disk.CapacityBytes = long.MaxValue;
        await Assert.ThrowsAsync<LeadershipRefusedException>(() => leader.Replica.Leadership.LeadAsync(isNewTerm: false));
        await trio.LiveAsync(5_000);
        await leader.Replica.Leadership.LeadAsync(isNewTerm: false);
        Task<AppendReply> after = leader.AppendAsync("after");
        await trio.UntilAsync(() => after.IsCompleted, tick: true);
        Assert.Equal(ErrorCode.None, (await after).Error);
        await trio.LiveAsync(10_000);
        Assert.False(leader.Replica.Impairment.IsMoveDue());
    }

    [Fact]
    public async Task LeaderWhoseFlushHasFailed_KnowsThatFollowersMayCommitMore()
    {
        await using ReplicaTrio trio = await StartAsync();
        TrioNode leader = trio.Nodes[0];
        Assert.True(leader.Replica.Admission.HasAllThatMayCommit());

        leader.Disk.FlushFailures = 1;
        Assert.Equal(ErrorCode.KafkaStorageError, (await leader.AppendAsync("pushed, but not flushed")).Error);

        Assert.Equal((new Offset(Records), false), (leader.Replica.Log.EndOffset, leader.Replica.Admission.HasAllThatMayCommit()));
    }

    [Fact]
    public async Task FollowerOnAFullDisk_IsNotWaitedFor_AndComesBackWhenThereIsRoom()
    {
        await using ReplicaTrio trio = await StartAsync();
        (TrioNode leader, TrioNode follower) = (trio.Nodes[0], trio.Nodes[1]);
        follower.Disk.CapacityBytes = follower.Disk.UsedBytes;

        // The clock is stopped, so the follower cannot leave because of its lag.
        Task<AppendReply> append = leader.AppendAsync("goes on");
        await trio.UntilAsync(() =>
        {
            trio.Tick();
            return append.IsCompleted;
        });

        Assert.Equal(ErrorCode.None, (await append).Error);
        Assert.DoesNotContain(follower.Id, leader.Replica.InSync.Members);

        follower.Disk.CapacityBytes = long.MaxValue;
        await trio.UntilAsync(() => leader.Replica.InSync.Contains(follower.Id), tick: true);
        Assert.Equal(leader.Replica.Log.EndOffset, follower.Replica.Log.EndOffset);
    }

    private static async Task<ReplicaTrio> StartAsync()
    {
        ReplicaTrio trio = await ReplicaTrio.StartAsync();
        for (int i = 0; i < Records; i++)
        {
            Assert.Equal(ErrorCode.None, (await trio.Nodes[0].AppendAsync($"{i}")).Error);
        }
        await trio.UntilAsync(() => trio.Nodes.All(node => node.Replica.Log.EndOffset == new Offset(Records)), tick: true);
        return trio;
    }

    // Once the partition is idle, flips a bit in the node's first record, then reads the record.
    private static async Task DamageAsync(ReplicaTrio trio, TrioNode node)
    {
        await node.Replica.Log.Files.CloseAsync();
        string path = Assert.Single(node.Disk.Find(".log"));
        byte[] content = node.Disk.Read(path);
        content[FirstValue] ^= 1;
        node.Disk.Overwrite(path, content);
        await trio.BecomeIdleAsync();
        Assert.Equal(ErrorCode.CorruptMessage, (await node.Replica.Log.Reads.ReadForReplicaAsync(Offset.Zero, 1_000)).Error);
    }
}
