using System.Reflection;
using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log.Scheduling;
using StreamCoord.Partitions;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Tests.Replicas;

public sealed class PushClassTests
{
    [Fact]
    public async Task ALivePush_OvertakesTheBulkOnesThatWait_InACallOfItsOwn()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync();
        TrioNode leader = trio.Nodes[0];
        IReplicaService follower = DispatchProxy.Create<IReplicaService, SilentFollower>();
        var route = new PushRoute(_ => follower, connections: null, leader.Metrics, trio.Time, NullLogger.Instance);
        var batcher = new PeerBatcher(trio.Nodes[1].Id.Node, leader.Membership, route);
        for (int i = 0; i < 10; i++)
        {
            Send(DiskClass.Bulk, 200_000);
        }
        for (int i = 0; i < 4; i++)
        {
            Assert.Equal(200_000, await ReceiveAsync());
        }

        Send(DiskClass.Live, 100);

        Assert.Equal(100, await ReceiveAsync());

        void Send(DiskClass kind, int sizeBytes) =>
            batcher.Send(new OutgoingPush(leader.Replica, null!, null!, null!, new RecordData(new byte[sizeBytes])) { Class = kind });

        ValueTask<int> ReceiveAsync() => ((SilentFollower)follower).CallSizes.Reader.ReadAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task ASmallAppend_Commits_WhileTheMemoryForBulkPushesIsUsedUp()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync();
        TrioNode leader = trio.Nodes[0];
        Memory.ByteBudget bulk = leader.Context.PushMemory.Of(trio.Nodes[1].Id.Node, DiskClass.Bulk);
        await bulk.TakeAsync(PushMemory.BytesPerNodeMax);

        Assert.Equal(ErrorCode.None, (await leader.AppendAsync("small")).Error);
        Task<AppendReply> large = leader.AppendAsync(new string('v', 200_000));
        await trio.UntilAsync(() => trio.Nodes[2].Replica.Log.FlushedOffset == new Offset(2));
        Assert.Equal(new Offset(1), trio.Nodes[1].Replica.Log.EndOffset);
        bulk.Return(PushMemory.BytesPerNodeMax);

        Assert.Equal(ErrorCode.None, (await large).Error);
    }

    [Fact]
    public void APartition_DoesNotOvertakeItsOwnBulkPush()
    {
        var lane = new PushLane();
        lane.Begin(isInternal: false, isLarge: true);

        Assert.Equal(DiskClass.Bulk, lane.Begin(isInternal: false, isLarge: false));
        lane.End();
        lane.End();
        Assert.Equal(DiskClass.Live, lane.Begin(isInternal: false, isLarge: false));
    }

#pragma warning disable CA1852 // The proxy derives from it.
    private class SilentFollower : DispatchProxy
#pragma warning restore CA1852
    {
        public Channel<int> CallSizes { get; } = Channel.CreateUnbounded<int>();

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            CallSizes.Writer.TryWrite(((ReplicaPush[])args![0]!).Sum(push => push.Data.Bytes.Length));
            return new TaskCompletionSource<IReadOnlyList<PushReply?>>().Task;
        }
    }
}
