using System.Buffers;
using System.IO.Pipelines;
using Microsoft.Extensions.Time.Testing;
using StreamCoord.Coordination.Connections;
using StreamCoord.Gateway.ZooKeeper.Connections;
using StreamCoord.Gateway.ZooKeeper.Dispatch;
using StreamCoord.Gateway.ZooKeeper.Handlers;
using StreamCoord.Memory;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.ZNodes;

namespace StreamCoord.Gateway.ZooKeeper.Tests;

/// <summary>Tests a connection's output, from the outbox to the pipe. Every flush waits until the test reads.</summary>
public sealed class ReplyWriterTests : IDisposable
{
    private const int LargeBytes = 500_000;

    private readonly Pipe _pipe = new(new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1, useSynchronizationContext: false));
    private readonly RequestMemory _memory = new(RequestMemory.DefaultBytesMax, RequestMemory.DefaultPatience);
    private readonly FakeTimeProvider _time = new();
    private readonly LargeMessages _large;
    private readonly RequestWindow _window;
    private readonly ReplyWriter _writer;
    private readonly Outbox _outbox;

    public ReplyWriterTests()
    {
        var options = new ZooKeeperGatewayOptions
        {
            UnsentEventsMax = 3,
            OutstandingRequestsMax = 3,
            OutstandingBytesMax = 1_000,
        };
        _large = new LargeMessages(_memory, _time);
        _window = new RequestWindow(options, _large);
        _writer = new ReplyWriter(_pipe.Writer, _window, options, new ConnectionStatistics(TimeProvider.System), _large);
        _outbox = new Outbox(_writer, work => work(), eventsMax: 100);
    }

    public void Dispose()
    {
        _window.Dispose();
        _large.Dispose();
    }

    [Fact]
    public async Task AMessageThatCannotBeMade_IsReportedAsAFailure()
    {
        _writer.Begin(new RequestTicket(new BrokenHandler(), 1, 10, 0), null, ZNodeError.Ok, endsConnection: false);
        _outbox.Complete(_outbox.Begin(0), new ZNodeReply());

        await Assert.ThrowsAsync<InvalidOperationException>(EndedAsync);
    }

    [Fact]
    public async Task AClientThatHasGone_IsNotAFailure()
    {
        await _pipe.Reader.CompleteAsync();
        Notify(1);

        Assert.Null(await EndedAsync());
    }

    [Fact]
    public async Task OutputForAStalledClient_KeepsItsOrder()
    {
        Notify(1);
        OutboxSlot[] slots = [Begin(1), Begin(2), Begin(3)];
        Notify(2, 3, 4);
        foreach (int i in new[] { 2, 0, 1 })
        {
            _outbox.Complete(slots[i], new ZNodeReply { Zxid = new Zxid(i + 1) });
        }
        Task room = _window.WaitForRoomAsync();
        Task idle = _window.WaitForIdleAsync();
        Assert.False(room.IsCompleted || idle.IsCompleted);

        Assert.Equal([Xids.Event, 1, Xids.Event, 2, Xids.Event, 3, Xids.Event], await ReadXidsAsync(7));
        await Task.WhenAll(room, idle).WaitAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public void RepliesForAStalledClient_CountAgainstTheByteLimit()
    {
        Notify(1);
        OutboxSlot slot = Begin(1);
        Assert.True(_window.WaitForRoomAsync().IsCompleted);

        _outbox.Complete(slot, new ZNodeReply { Data = new byte[1_000] });

        Assert.False(_window.WaitForRoomAsync().IsCompleted);
    }

    [Fact]
    public async Task TooManyEventsForAStalledClient_EndTheConnection()
    {
        Notify(1, 2, 3, 4);
        Assert.False(_writer.Ended.IsCompleted);

        Notify(5);

        Assert.Contains("ZooKeeper:UnsentEventsMax", await EndedAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task EventsThatWaitForAReply_DoNotCountAsUnread()
    {
        OutboxSlot slot = Begin(1);
        Notify(1, 2, 3, 4, 5);
        _outbox.Complete(slot, new ZNodeReply { Zxid = new Zxid(5) });

        Assert.Equal(1, (await ReadXidsAsync(6))[^1]);
    }

    [Fact]
    public async Task ABreakDuringAFlush_IsReportedAfterIt()
    {
        Notify(1);
        _outbox.Break("reason");
        await ReadXidsAsync(1);

        Assert.Equal("reason", await EndedAsync());
    }

    [Fact]
    public void LargeRequests_ReleaseTheirMemoryOnce_EvenIfTheClientIsStalled()
    {
        Notify(1);
        _large.Take(2 * LargeBytes);
        OutboxSlot[] slots = [Begin(1, LargeBytes), Begin(2, LargeBytes)];

        _outbox.Complete(slots[0], new ZNodeReply());
        Assert.Equal(LargeBytes, _memory.TakenBytes);
        _window.Dispose();
        Assert.Equal(0, _memory.TakenBytes);
        _outbox.Complete(slots[1], new ZNodeReply());
        Assert.Equal(0, _memory.TakenBytes);
    }

    [Fact]
    public async Task ALargeReplyThatGetsNoMemory_EndsTheConnection_WithTheReason()
    {
        _memory.Take(_memory.BytesMax);
        _outbox.Complete(Begin(1), new ZNodeReply { Data = new byte[LargeMessages.AnswerBytes] });

        _time.Advance(_memory.Patience);

        Assert.Contains("Memory:RequestBytesMax", await EndedAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task AnUnreadLargeReply_EndsTheConnection_WithTheReason_IfOthersNeedItsMemory()
    {
        _outbox.Complete(Begin(1), new ZNodeReply { Data = new byte[LargeMessages.AnswerBytes] });
        Task other = _memory.TakeAsync(_memory.LargeBytesMax, TestContext.Current.CancellationToken);

        _time.Advance(_memory.Patience);

        Assert.Contains("stopped reading", await EndedAsync(), StringComparison.Ordinal);
        await other;
    }

    [Theory]
    [InlineData(10)]
    [InlineData(200)]
    public void ALongListOfNames_ReservesItsRealSize(int nameBytes)
    {
        const int NameCount = 20_000;
        _writer.Begin(new RequestTicket(new GetChildrenHandler(), 1, 10, 0), null, ZNodeError.Ok, endsConnection: false);

        _outbox.Complete(_outbox.Begin(0), new ZNodeReply { Names = [.. Enumerable.Repeat(new string('n', nameBytes), NameCount)] });

        long expected = (NameCount * (JuteSize.Int + nameBytes)) + LargeMessages.PieceBytes;
        Assert.InRange(_memory.TakenBytes, expected, expected + 100);
    }

    private Task<string?> EndedAsync() => _writer.Ended.WaitAsync(TestContext.Current.CancellationToken);

    private OutboxSlot Begin(int xid, int sizeBytes = 10)
    {
        _writer.Begin(new RequestTicket(new DeleteHandler(), xid, sizeBytes, 0), null, ZNodeError.Ok, endsConnection: false);
        return _outbox.Begin(0);
    }

    private void Notify(params int[] zxids) =>
        Array.ForEach(zxids, zxid => _outbox.Event(new WatchEvent(WatchEventType.Created, "/a", new Zxid(zxid))));

    private async Task<List<int>> ReadXidsAsync(int count)
    {
        List<int> xids = [];
        while (xids.Count < count)
        {
            ReadOnlySequence<byte> bytes = (await _pipe.Reader.ReadAsync(TestContext.Current.CancellationToken)).Buffer;
            while (FrameCutter.TryCut(ref bytes, LargeBytes, out ReadOnlySequence<byte> frame))
            {
                xids.Add(FrameCutter.PeekInt(frame));
            }
            _pipe.Reader.AdvanceTo(bytes.Start, bytes.End);
        }
        return xids;
    }

    private sealed class BrokenHandler : IOperationHandler
    {
        public OpCode OpCode => OpCode.GetData;

        public void Begin(ref JuteReader body, in RequestTicket ticket, RequestDispatcher line) => throw new NotSupportedException();

        public ZNodeError ErrorOf(ZNodeReply reply) => reply.Error;

        public Zxid ZxidOf(ZNodeReply reply) => reply.Zxid;

        public int WriteReply(IBufferWriter<byte> output, in ReplyHeader header, ZNodeReply reply, object? note) =>
            throw new InvalidOperationException("The reply has no Stat.");

        public int WriteRefusal(IBufferWriter<byte> output, in ReplyHeader header) => throw new NotSupportedException();
    }
}
