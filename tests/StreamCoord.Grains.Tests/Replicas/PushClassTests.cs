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
        bulk.Return(-PushMemory.BytesPerNodeMax);

        Assert.Equal(ErrorCode.None, (await leader.AppendAsync("small")).Error);
        Task<AppendReply> large = leader.AppendAsync(new string('v', 200_000));
        await trio.UntilAsync(() => trio.Nodes[2].Replica.Log.FlushedOffset == new Offset(2));
        Assert.Equal(new Offset(1), trio.Nodes[1].Replica.Log.EndOffset);
        bulk.Return(PushMemory.BytesPerNodeMax);

        Assert.Equal(ErrorCode.None, (await large).Error);
    }

    [Fact]
    public async Task ALeader_KeepsItsLease_WhileItsPushWaitsForOtherBulkPushes()
    {
        await using ReplicaTrio trio = await ReplicaTrio.StartAsync();
        TrioNode leader = trio.Nodes[0];
        Memory.ByteBudget bulk = leader.Context.PushMemory.Of(trio.Nodes[1].Id.Node, DiskClass.Bulk);
        bulk.Return(-PushMemory.BytesPerNodeMax);
        Task<AppendReply> large = leader.AppendAsync(new string('v', 200_000));
        await trio.UntilAsync(() => trio.Nodes[2].Replica.Log.FlushedOffset == new Offset(1));

        trio.Advance(ReplicaTrio.LeaseMs);

        await trio.UntilAsync(() => leader.Replica.Admission.CheckRead() is null, tick: true);
        Assert.Equal(3, leader.Replica.Row.InSync.Members.Count);
        Assert.Equal(Offset.Zero, trio.Nodes[1].Replica.Log.EndOffset);
        bulk.Return(PushMemory.BytesPerNodeMax);
        Assert.Equal(ErrorCode.None, (await large).Error);
    }

    [Theory]
    [InlineData(2, 3, 20, BulkPushWindow.BytesMax)]
    [InlineData(100, 120, 150, BulkPushWindow.BytesMax)]
    [InlineData(2, 30, 20, BulkPushWindow.BytesMin)]
    [InlineData(2, 3, 700, BulkPushWindow.BytesMin)]
    public void TheWindowOfBulkPushes_Grows_UnlessPushesAreDelayed(int aloneMs, int besideBulkMs, int bulkMs, int expectedBytes)
    {
        var window = new BulkPushWindow(new ReplicationOptions());
        window.SmallEnded(sentMs: 0, aloneMs);

        for (long nowMs = 1_000; nowMs < 10_000; nowMs += 20)
        {
            window.BulkEnded(1_000_000, nowMs - bulkMs, nowMs, wasLimit: true);
            window.SmallEnded(nowMs - besideBulkMs, nowMs);
        }

        Assert.Equal(expectedBytes, window.SizeBytes);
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
