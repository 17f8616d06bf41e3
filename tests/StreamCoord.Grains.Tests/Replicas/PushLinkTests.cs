using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Reflection;
using System.Threading.Channels;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization;
using StreamCoord.Grains.Replicas;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.TestSupport;

namespace StreamCoord.Grains.Tests.Replicas;

/// <summary>Tests a route and its links on real sockets. The test is the follower.</summary>
public sealed class PushLinkTests : IPushConnections, IDisposable
{
    private static readonly SiloAddress Follower = SiloAddress.New(IPAddress.Loopback, 1, 1);
    private static readonly PushReply Reply = new(PushOutcome.Accepted, default, default, 0, 0, default, default, default, default);

    private readonly ServiceProvider _services = PooledPushCodec.Register(new ServiceCollection().AddSerializer()).BuildServiceProvider();
    private readonly Channel<(ReplicaPush Push, TaskCompletionSource<PushReply?> Reply)> _received = Channel.CreateUnbounded<(
        ReplicaPush,
        TaskCompletionSource<PushReply?>
    )>();
    private readonly IReplicaService _orleans = DispatchProxy.Create<IReplicaService, OrleansPath>();
    private readonly FakeTimeProvider _time = new();
    private readonly ReplicaMetrics _metrics = new();
    private readonly PushRoute _route;

    // The leader's end of each link so far, and the follower's loop.
    private readonly List<(NetworkStream Leader, Task Serving)> _links = [];

    public PushLinkTests() => _route = new PushRoute(_ => _orleans, this, _metrics, _time, NullLogger.Instance);

    public Guid Key { get; } = Guid.NewGuid();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Calls_ArriveWholeAndInOrder_AndASlowOneDelaysNoOther()
    {
        await LinkAsync();
        var random = new Random(TestSeed.Next());
        byte[][] sent = [.. Enumerable.Range(0, 200).Select(_ => new byte[random.Next(1 << random.Next(23))])];
        Array.ForEach(sent, random.NextBytes);

        Task<IReadOnlyList<PushReply?>>[] calls = Array.ConvertAll(sent, PushAsync);

        for (int i = 0; i < sent.Length; i++)
        {
            (ReplicaPush push, TaskCompletionSource<PushReply?> reply) = await _received.Reader.ReadAsync(Stop);
            Assert.True(push.Data.Bytes.Span.SequenceEqual(sent[i]));
            if (i > 0)
            {
                reply.SetResult(Reply with { Number = i });
                Assert.Equal(i, Assert.Single(await calls[i])!.Number);
            }
        }
        Assert.False(calls[0].IsCompleted);
    }

    [Fact]
    public async Task ASiloThatOffersNoLink_GetsOnePushAtATime_ThroughOrleans()
    {
        Assert.Equal([Reply], await PushAsync([]));

        Assert.Empty(_links);
        Assert.Equal(1, _route.Window);
    }

    [Fact]
    public async Task TheWindow_FollowsTheFastestCall()
    {
        await LinkAsync();
        foreach ((double callMs, int window) in ((double, int)[])[(40, 8), (2, 2), (40, 2), (0.3, 1)])
        {
            Task call = PushAsync([]);
            _time.Advance(TimeSpan.FromMilliseconds(callMs));
            (await _received.Reader.ReadAsync(Stop)).Reply.SetResult(Reply);
            await call;

            Assert.Equal(window, _route.Window);
        }
    }

    [Theory]
    [InlineData("silence")]
    [InlineData("failure")]
    [InlineData("restart")]
    public async Task AfterAFault_TheCallFails_AndANewLinkIsOpened(string fault)
    {
        await LinkAsync();
        Task call = PushAsync([1]);
        (_, TaskCompletionSource<PushReply?> reply) = await _received.Reader.ReadAsync(Stop);

        Action cause = fault switch
        {
            "silence" => () => _time.Advance(PushLink.Timeout),
            "failure" => () => reply.SetException(new InvalidOperationException()),
            _ => () => _route.CloseUnlessTo(SiloAddress.New(Follower.Endpoint, 2)),
        };
        cause();

        await Assert.ThrowsAsync(fault == "silence" ? typeof(TimeoutException) : typeof(IOException), () => call);
        await Poll.UntilAsync(async () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await ((Task)PushAsync([])).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
            return _links.Count == 2;
        });
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(FrameChannel.MessageBytesMax + 1)]
    public async Task AFrameOfAnInvalidSize_EndsTheLink(int sizeBytes)
    {
        await LinkAsync();
        byte[] head = new byte[8];
        BinaryPrimitives.WriteInt32BigEndian(head, sizeBytes);

        await _links[0].Leader.WriteAsync(head, Stop);

        await Assert.ThrowsAsync<InvalidDataException>(() => _links[0].Serving);
    }

    public void Dispose()
    {
        _route.CloseUnlessTo(null);
        _metrics.Dispose();
        _services.Dispose();
    }

    Task<FrameChannel> IPushConnections.ConnectAsync(SiloAddress silo, Guid key) => Task.FromResult(Connect(key));

    private FrameChannel Connect(Guid key)
    {
        Assert.Equal(Key, key);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Connect(listener.LocalEndpoint);
        NetworkStream leader = StreamOf(socket);
        _links.Add((leader, PushLink.ServeAsync(ChannelOf(StreamOf(listener.AcceptSocket())), FollowAsync)));
        return ChannelOf(leader);

        static NetworkStream StreamOf(Socket end) => new(end, ownsSocket: true) { Socket = { NoDelay = true } };

        FrameChannel ChannelOf(Stream end) => new(end, end, end.Dispose, _services.GetRequiredService<Serializer>());
    }

    private Task<PushReply?> FollowAsync(ReplicaPush push)
    {
        var reply = new TaskCompletionSource<PushReply?>();
        _received.Writer.TryWrite((push, reply));
        return reply.Task;
    }

    private async Task LinkAsync()
    {
        ((OrleansPath)_orleans).Key = Key;
        await PushAsync([]);
        Assert.Single(_links);
    }

    private Task<IReadOnlyList<PushReply?>> PushAsync(byte[] batches)
    {
        var push = new Push
        {
            Epoch = default,
            Number = 0,
            SentAtMs = 0,
            From = default,
            EpochBefore = default,
        };
        return _route.PushAsync(Follower, [new ReplicaPush(default, 0, push, new RecordData(batches))]);
    }

#pragma warning disable CA1852 // The proxy derives from it.
    private class OrleansPath : DispatchProxy
#pragma warning restore CA1852
    {
        public Guid? Key { get; set; }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) =>
            Task.FromResult<IReadOnlyList<PushReply?>>([Reply with { LinkKey = Key }]);
    }
}
