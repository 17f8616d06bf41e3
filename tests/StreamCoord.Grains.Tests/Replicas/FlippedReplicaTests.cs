using StreamCoord.Records;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>All replicas restart, and one has a flipped bit where no CRC covers a batch's header.</summary>
public sealed class FlippedReplicaTests
{
    private const int Batches = 3;

    public static MatrixTheoryData<bool, int> Places => new([true, false], [0, 1, 2]);

    [Theory]
    [InlineData(true, 21)]
    [InlineData(true, 4)]
    [InlineData(true, 0)]
    [InlineData(false, 21)]
    public Task AWrongLastEpoch_IsRepaired_AndTruncatesNoIntactReplica(bool isMajority, int bit) =>
        CheckAsync(isMajority, batch: Batches - 1, position: BatchLayout.MagicAt - 1 - (bit / 8), bit % 8);

    [Theory, MemberData(nameof(Places)), RunsIn(TestTier.Soak)]
    public Task AnyBit_IsRepaired_AndTruncatesNoIntactReplica(bool isMajority, int batch) =>
        Parallel.ForAsync(0, 8 * (BatchLayout.MagicAt + 1), new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (bit, _) =>
        {
            Exception? failure = await Record.ExceptionAsync(() => CheckAsync(isMajority, batch, bit / 8, bit % 8));
            Assert.True(failure is null, $"Bit {bit % 8} of byte {bit / 8}: {failure}");
        });

    // With a majority, the damaged replica lacks acknowledged records. Otherwise it was the leader.
    private static async Task CheckAsync(bool isMajority, int batch, int position, int bit)
    {
        await using ReplicaTrio trio = await (isMajority ? ReplicaTrio.StartWithMajorityAsync() : ReplicaTrio.StartAsync(inSyncMin: 2));
        int damaged = isMajority ? 2 : 0;
        await AppendAsync(trio.Nodes[0]);
        await trio.UntilAsync(() => trio.Nodes.All(node => node.Replica.Log.FlushedOffset.Value == Batches));
        trio.Cut(trio.Nodes[0], trio.Nodes[2]);
        await (isMajority ? AppendAsync(trio.Nodes[0]) : Task.CompletedTask);
        (byte[] whole, Offset end) = (Read(trio.Nodes[0].Disk), trio.Nodes[0].Replica.Log.EndOffset);
        SimulatedDisk[] disks = [.. trio.Nodes.Select(node => node.Disk.Copy())];
        disks[damaged].FlipBit(disks[damaged].Find(".log")[0], (batch * whole.Length / (int)end.Value) + position, bit);

        foreach ((TrioNode node, SimulatedDisk disk) in trio.Nodes.Zip(disks))
        {
            await trio.RestartAsync(node, disk);
        }
        trio.Heal();
        TrioNode leader = await trio.ElectAsync();

        Assert.Equal(end, leader.Replica.Log.HighWatermark);
        if (leader.Replica.Impairment.IsMoveDue())
        {
            Task<(NodeId, LeaderEpoch)?> resigning = leader.Replica.Leadership.ResignAsync(TimeSpan.FromMinutes(10));
            await trio.UntilAsync(() => resigning.IsCompleted, tick: true);
            (NodeId successor, LeaderEpoch epoch) = (await resigning)!.Value;
            trio.Nodes[successor.Value - 1].Replica.Leadership.Released(epoch);
            leader = await trio.ElectAsync();
        }
        await trio.UntilAsync(() => disks.All(disk => Read(disk).SequenceEqual(whole)), tick: true);
        Assert.DoesNotContain(trio.Nodes.Where((_, index) => index != damaged).SelectMany(node => node.Logged), line =>
            line.Contains("Truncating", StringComparison.Ordinal)
        );
        Assert.InRange(leader.Replica.Row.LeaderEpoch.Value, 1, 1_000);
    }

    private static byte[] Read(SimulatedDisk disk) => disk.Read(disk.Find(".log")[0]);

    private static async Task AppendAsync(TrioNode leader)
    {
        for (int i = 0; i < Batches; i++)
        {
            Assert.Equal(ErrorCode.None, (await leader.AppendAsync($"record {i}")).Error);
        }
    }
}
