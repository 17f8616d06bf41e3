using System.Net;
using System.Net.Sockets;
using StreamCoord.TestSupport;
using StreamCoord.Threads;

namespace StreamCoord.Sockets.Tests;

public sealed class PolledStreamTests : IDisposable
{
    private static readonly NetworkThreads Threads = new("test-net", 2);
    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 60);

    private readonly NetworkStream _client;
    private readonly NetworkStream _server;

    public PolledStreamTests() => (_client, _server) = Connect(Threads);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _client.Dispose();
        _server.Dispose();
    }

    [Fact]
    public async Task ReadsAndWrites_ThatWaitAtTheSameTime_TransferEverything()
    {
        int seed = TestSeed.Next();
        byte[] sent = new byte[16 << 20];
        new Random(seed).NextBytes(sent);
        byte[] echoed = new byte[sent.Length];
        _ = _client.CopyToAsync(_client, Cancelled);

        await Task.WhenAll(_server.WriteAsync(sent, Cancelled).AsTask(), _server.ReadExactlyAsync(echoed, Cancelled).AsTask())
            .WaitAsync(Limit, Cancelled);

        Assert.True(sent.AsSpan().SequenceEqual(echoed));
    }

    [Fact]
    public async Task ALargeRead_ThatBeginsOnThePool_GetsItsBytesOnANetworkThread()
    {
        byte[] sent = new byte[20_000];
        var threads = new NetworkThreads("held-net", 1);
        (NetworkStream otherClient, NetworkStream other) = Connect(threads);
        (NetworkStream client, NetworkStream server) = Connect(threads);
        using IDisposable first = otherClient,
            second = other,
            third = client,
            fourth = server;
        using var released = new ManualResetEventSlim();
        var held = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task holding = AfterReadAsync(other, () => held.TrySetResult() && released.Wait(Limit));
        otherClient.WriteByte(1);
        await held.Task;
        await client.WriteAsync(sent, Cancelled);
        Assert.True(server.Socket.Poll(Limit, SelectMode.SelectRead));

        Task<int> reading = await Task.Factory.StartNew(
            () => server.ReadAsync(new byte[sent.Length]).AsTask(),
            Cancelled,
            TaskCreationOptions.None,
            TaskScheduler.Default
        );
        bool hasReadOnThePool = reading.IsCompleted;
        released.Set();

        Assert.False(hasReadOnThePool);
        Assert.InRange(await reading.WaitAsync(Limit, Cancelled), 1, sent.Length);
        await holding;
    }

    [Fact]
    public async Task ReadsOfAnySize_GetWhatWasReadAhead_InOrder_AndThenTheEnd()
    {
        var random = new Random(TestSeed.Next());
        byte[] sent = new byte[1 << 20];
        random.NextBytes(sent);
        byte[] received = new byte[sent.Length];
        Task writing = _client.WriteAsync(sent, Cancelled).AsTask();

        for (int at = 0; at < sent.Length; )
        {
            int size = Math.Min(sent.Length - at, random.Next(1 << random.Next(15)));
            at += await _server.ReadAsync(received.AsMemory(at, size), Cancelled);
            Assert.True(size > 0 || ((PolledStream)_server).Peek() == sent[at]);
        }
        await writing;
        _client.Socket.Shutdown(SocketShutdown.Send);

        Assert.True(sent.AsSpan().SequenceEqual(received));
        Assert.Equal(0, await _server.ReadAsync(new byte[4], Cancelled));
    }

    [Fact]
    public async Task ThreadsOnStandby_Join_EachTimeThatAllOthersAreHeldUp()
    {
        var threads = new NetworkThreads("test-standby", threadCount: 1, standbyCount: 3);
        for (int round = 0; round < 5; round++)
        {
            (NetworkStream Client, NetworkStream Server)[] pairs = [.. Enumerable.Range(0, 4).Select(_ => Connect(threads))];
            using var all = new Barrier(pairs.Length);
            Task<bool>[] meeting = Array.ConvertAll(pairs, pair => AfterReadAsync(pair.Server, () => all.SignalAndWait(Limit)));

            Array.ForEach(pairs, pair => pair.Client.Dispose());

            Assert.All(await Task.WhenAll(meeting), Assert.True);
            Array.ForEach(pairs, pair => pair.Server.Dispose());
        }
    }

    [Fact]
    public async Task AGatheredWrite_ThatDoesNotFitTheSocket_ArrivesWhole()
    {
        var random = new Random(TestSeed.Next());
        byte[] sent = new byte[16 << 20];
        random.NextBytes(sent);
        int[] cuts = [0, .. Enumerable.Range(0, 30).Select(_ => random.Next(sent.Length)).Order(), sent.Length, sent.Length];
        List<ArraySegment<byte>> pieces = [.. cuts.Zip(cuts[1..], (from, to) => new ArraySegment<byte>(sent, from, to - from))];
        byte[] received = new byte[sent.Length];

        Task writing = ((PolledStream)_server).WriteAsync(pieces).AsTask();
        await Task.WhenAll(writing, _client.ReadExactlyAsync(received, Cancelled).AsTask()).WaitAsync(Limit, Cancelled);

        Assert.True(sent.AsSpan().SequenceEqual(received));
    }

    [Fact]
    public async Task EmptyRead_WaitsForData_AndResumesOnANetworkThread()
    {
        Task<string?> thread = AfterReadAsync(_server, () => Thread.CurrentThread.Name);
        Assert.False(thread.IsCompleted);

        _client.WriteByte(7);

        Assert.StartsWith("test-net", await thread.WaitAsync(Limit, Cancelled), StringComparison.Ordinal);
        Assert.Equal(7, await ReadByteAsync());
    }

    [Fact]
    public async Task CancelledRead_LosesNothing()
    {
        using var stop = new CancellationTokenSource();
        Task reading = _server.ReadAsync(new byte[1], stop.Token).AsTask();
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);

        Task<int> next = ReadByteAsync();
        _client.WriteByte(7);

        Assert.Equal(7, await next);
    }

    [Fact]
    public async Task PeersClose_EndsAWaitingRead()
    {
        Task<int> reading = ReadByteAsync();
        await _client.DisposeAsync();

        Assert.Equal(-1, await reading);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ResetOrDisposal_FailsAWaitingWrite_AndEndsAWaitingRead(bool isReset)
    {
        Task writing = _server.WriteAsync(new byte[64 << 20], Cancelled).AsTask();
        Task reading = _server.ReadExactlyAsync(new byte[1], Cancelled).AsTask();

        ((IDisposable)(isReset ? _client.Socket : _server)).Dispose();

        await Assert.ThrowsAsync<IOException>(() => writing.WaitAsync(Limit, Cancelled));
        await Assert.ThrowsAnyAsync<IOException>(() => reading.WaitAsync(Limit, Cancelled));
    }

    [Fact]
    public async Task SlowReader_DelaysNoOtherConnection()
    {
        using var released = new ManualResetEventSlim();
        (NetworkStream client, NetworkStream server) = Connect(Threads);
        await using (client)
        await using (server)
        {
            Task<bool> slow = AfterReadAsync(server, () => released.Wait(Limit));
            Task other = AfterReadAsync(_server, () =>
            {
                released.Set();
                return true;
            });

            client.WriteByte(1);
            _client.WriteByte(1);

            Assert.True(await slow);
            await other;
        }
    }

    [Fact]
    public async Task ReaderThatAlwaysHasData_LetsOthersUseItsThread()
    {
        var one = new NetworkThreads("test-one", 1);
        (NetworkStream busyClient, NetworkStream busy) = Connect(one);
        (NetworkStream client, NetworkStream server) = Connect(one);
        await using (busyClient)
        await using (busy)
        await using (client)
        await using (server)
        {
            int readCount = 0;
            Task<int> readBefore = AfterReadAsync(server, () => readCount);
            Task<Task> reading = AfterReadAsync(busy, () =>
            {
                client.WriteByte(1);
                _ = server.Socket.Poll(Limit, SelectMode.SelectRead);
                return ReadBytewiseAsync(busy, 1_000, () => readCount++);
            });

            await busyClient.WriteAsync(new byte[1_000], Cancelled);

            Assert.InRange(await readBefore.WaitAsync(Limit, Cancelled), 1, 64);
            await await reading;
        }
    }

    [Fact]
    public async Task HalfOfTheThreads_CannotBeBorrowed_AndKeepServing()
    {
        (NetworkStream client, NetworkStream server) = Connect(new NetworkThreads("test-two", 2));
        var release = new TaskCompletionSource();
        var blocked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using (client)
        await using (server)
        {
            Task<bool> first = AfterReadAsync(server, () => SpareThreads.TryBorrow(new Borrower(Block)));
            client.WriteByte(1);
            await blocked.Task.WaitAsync(Limit, Cancelled);
            await server.ReadExactlyAsync(new byte[1], Cancelled);

            Task<(bool, bool)> second = AfterReadAsync(server, () => (SpareThreads.IsOffered, SpareThreads.TryBorrow(new Borrower(Block))));
            client.WriteByte(1);

            Assert.Equal((true, (true, false)), (await first, await second.WaitAsync(Limit, Cancelled)));
            release.SetResult();
        }

        void Block()
        {
            blocked.SetResult();
            SpinWait.SpinUntil(() => release.Task.IsCompleted, Limit);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task ABorrowedThread_KeepsReading_WhileItsWorkExpectsMore(bool arrivesInTime)
    {
        (NetworkStream client, NetworkStream server) = Connect(new NetworkThreads("test-borrowed", 2));
        int checkCount = 0;
        await using (client)
        await using (server)
        {
            Task<(bool IsRead, Task Reading)> borrowed = AfterReadAsync(server, () =>
            {
                Assert.True(SpareThreads.TryBorrow(new Borrower(() => { }, ExpectsMore)));
                Task reading = ReadBytewiseAsync(server, 2);
                return (reading.IsCompleted, reading);
            });
            client.WriteByte(1);

            (bool isRead, Task reading) = await borrowed.WaitAsync(Limit, Cancelled);
            client.WriteByte(2);
            await reading.WaitAsync(Limit, Cancelled);

            Assert.Equal((arrivesInTime, 3), (isRead, checkCount));
        }

        bool ExpectsMore()
        {
            if (++checkCount == 3 && arrivesInTime)
            {
                client.WriteByte(2);
                return server.Socket.Poll(Limit, SelectMode.SelectRead);
            }
            return checkCount < 3;
        }
    }

    private static (NetworkStream Client, NetworkStream Server) Connect(NetworkThreads threads)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.Connect(listener.LocalEndpoint);
        return (new NetworkStream(client, ownsSocket: true), threads.Adopt(listener.AcceptSocket()));
    }

    private static async Task<T> AfterReadAsync<T>(Stream stream, Func<T> next)
    {
        _ = await stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false);
        return next();
    }

    private static async Task ReadBytewiseAsync(Stream stream, int count, Action? read = null)
    {
        for (int i = 0; i < count; i++)
        {
            await stream.ReadExactlyAsync(new byte[1]).ConfigureAwait(false);
            read?.Invoke();
        }
    }

    private async Task<int> ReadByteAsync()
    {
        byte[] one = new byte[1];
        return await _server.ReadAsync(one).AsTask().WaitAsync(Limit) == 0 ? -1 : one[0];
    }

    private sealed class Borrower(Action run, Func<bool>? expectsMore = null) : IBorrower
    {
        public bool ExpectsMore() => expectsMore?.Invoke() == true;

        public void RunHere() => run();
    }
}
