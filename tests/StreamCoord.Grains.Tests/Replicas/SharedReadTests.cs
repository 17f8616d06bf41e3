using System.Buffers;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Tests.Replicas;

public sealed class SharedReadTests
{
    [Fact]
    public async Task BothFollowers_GetTheBatchesOfOneRead()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync();
        TrioNode leader = await trio.ElectAsync();

        await leader.AppendAsync("record");

        Assert.Equal(2, leader.Pushed.Count);
        Assert.Single(leader.Pushed.Distinct());
    }

    [Fact]
    public async Task TheMemory_IsReturnedWithTheLastShare_AndThenSharedNoMore()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync();
        LeaderReplica term = (await trio.ElectAsync()).Replica.Decide((leader, _) => leader!);
        var data = new RecordData(MemoryPool<byte>.Shared.Rent(100), 100);
        var first = new ReplicaRead(data, []);
        var shared = SharedRead.Begin(term, Offset.Zero, ref first);
        Assert.Null(shared.TryShare(term, new Offset(1), bytesMax: 100));
        Assert.Null(shared.TryShare(term, Offset.Zero, bytesMax: 99));
        ReplicaRead second = shared.TryShare(term, Offset.Zero, bytesMax: 100)!;

        first.Data.Dispose();
        first.Data.Dispose();
        Assert.Equal(100, data.Bytes.Length);
        second.Data.Dispose();

        Assert.Equal(0, data.Bytes.Length);
        Assert.Null(shared.TryShare(term, Offset.Zero, bytesMax: 100));
    }
}
