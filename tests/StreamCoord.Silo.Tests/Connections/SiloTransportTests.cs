using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Networking.Shared;
using Orleans.Serialization.Serializers;
using StreamCoord.Server;
using StreamCoord.Silo.Connections;
using StreamCoord.TestSupport;

namespace StreamCoord.Silo.Tests.Connections;

/// <summary>Checks what Orleans expects of a transport.</summary>
public sealed class SiloTransportTests : IAsyncLifetime
{
    private static readonly IPEndPoint AnyPort = new(IPAddress.Loopback, 0);

    private readonly SiloTransport _transport = new(AnyPort, NullLoggerFactory.Instance);
    private IConnectionListener _listener = null!;
    private ConnectionContext _outbound = null!;
    private ConnectionContext _inbound = null!;

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems use Orleans' and Kestrel's sockets.");
        _listener = await _transport.BindAsync(AnyPort, Cancelled);
        _outbound = await _transport.ConnectAsync(_listener.EndPoint, Cancelled);
        _inbound = (await _listener.AcceptAsync(Cancelled))!;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable each in new IAsyncDisposable?[] { _outbound, _inbound, _listener }.OfType<IAsyncDisposable>())
        {
            await each.DisposeAsync();
        }
    }

    [Fact]
    public async Task MessagesLargerThanTheBuffers_ArriveWhole_InBothDirections()
    {
        byte[] sent = new byte[8 << 20];
        new Random(TestSeed.Next()).NextBytes(sent);
        foreach ((ConnectionContext from, ConnectionContext to) in new[] { (_outbound, _inbound), (_inbound, _outbound) })
        {
            ValueTask<FlushResult> writing = from.Transport.Output.WriteAsync(sent, Cancelled);
            ReadResult read = await to.Transport.Input.ReadAtLeastAsync(sent.Length, Cancelled);
            await writing;

            Assert.True(sent.AsSpan().SequenceEqual(read.Buffer.ToArray()));
        }
    }

    [Fact]
    public async Task Closing_EndsWaitingCalls_SignalsTheAbort_AndEndsThePeersRead()
    {
        ValueTask<ReadResult> reading = _inbound.Transport.Input.ReadAsync(Cancelled);
        _inbound.Transport.Output.Write(new byte[32 << 20]);
        ValueTask<FlushResult> writing = _inbound.Transport.Output.FlushAsync(Cancelled);

        _inbound.Transport.Input.CancelPendingRead();
        _inbound.Transport.Output.CancelPendingFlush();
        Assert.True((await reading).IsCanceled);
        Assert.True((await writing).IsCanceled);
        _inbound.Abort();

        Assert.True(_inbound.ConnectionClosed.IsCancellationRequested);
        await _outbound.Transport.Input.CopyToAsync(Stream.Null, Cancelled);
    }

    // Orleans' loops complete their pipes on other threads, so they may do it before the closing thread cancels them.
    [Fact]
    public async Task Closing_AfterThePipesAreComplete_StillEndsThePeersRead()
    {
        await _inbound.Transport.Output.WriteAsync("sent"u8.ToArray(), Cancelled);
        await _outbound.Transport.Output.WriteAsync("read"u8.ToArray(), Cancelled);
        await _inbound.Transport.Input.ReadAtLeastAsync(4, Cancelled);

        await CloseInboundAsync();

        Assert.Equal("sent"u8.ToArray(), await ReadOutboundToEndAsync());
    }

    [Fact]
    public async Task Closing_AfterAFailedFlush_SignalsTheAbort()
    {
        _outbound.Abort();
        _inbound.Transport.Output.Write(new byte[32 << 20]);
        await Assert.ThrowsAsync<IOException>(async () => await _inbound.Transport.Output.FlushAsync(Cancelled));

        await CloseInboundAsync();

        Assert.True(_inbound.ConnectionClosed.IsCancellationRequested);
    }

    [Fact]
    public async Task Closing_AfterACancelledFlush_SendsNoByteTwice()
    {
        byte[] sent = new byte[32 << 20];
        new Random(TestSeed.Next()).NextBytes(sent);
        _inbound.Transport.Output.Write(sent);
        ValueTask<FlushResult> writing = _inbound.Transport.Output.FlushAsync(Cancelled);
        _inbound.Transport.Output.CancelPendingFlush();
        Assert.True((await writing).IsCanceled);
        Task<byte[]> reading = ReadOutboundToEndAsync();

        await CloseInboundAsync();

        byte[] received = await reading;
        Assert.InRange(received.Length, 1, sent.Length - 1);
        Assert.True(sent.AsSpan().StartsWith(received));
    }

    // Without them a cluster still works, only slower, so no other test would fail.
    [Fact]
    public async Task ASilo_UsesThisTransport_AndThePooledCodecForPushes()
    {
        await using StreamCoordServer server = await StreamCoordServer.StartAsync(cancellationToken: Cancelled);
        Type push = Type.GetType("StreamCoord.Grains.Replicas.ReplicaPush, StreamCoord.Grains", throwOnError: true)!;

        Assert.IsType<SiloTransport>(server.Services.GetKeyedServices<IConnectionFactory>(KeyedService.AnyKey).Last());
        Assert.Equal("PooledPushCodec", server.Services.GetRequiredService<CodecProvider>().GetCodec(push).GetType().Name);
    }

    [Fact]
    public async Task APortInUse_CannotBeShared() =>
        await Assert.ThrowsAsync<AddressInUseException>(async () =>
            await new SiloTransport((IPEndPoint)_listener.EndPoint, NullLoggerFactory.Instance).BindAsync(_listener.EndPoint, Cancelled)
        );

    [Fact]
    public async Task ARefusedConnection_NamesTheSilo()
    {
        using Socket bound = Bind();

        SocketConnectionException failure = await Assert.ThrowsAsync<SocketConnectionException>(async () =>
            await _transport.ConnectAsync(bound.LocalEndPoint!, Cancelled)
        );

        Assert.Equal($"Could not connect to the silo at {bound.LocalEndPoint}: ConnectionRefused.", failure.Message);
    }

    [Fact]
    public async Task AConnectThatGetsNoResponse_CanBeCancelled()
    {
        // Linux ignores connection attempts while the backlog is full.
        using Socket full = Bind();
        full.Listen(backlog: 0);
        await using ConnectionContext queued = await _transport.ConnectAsync(full.LocalEndPoint!, Cancelled);
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
            await _transport.ConnectAsync(full.LocalEndPoint!, limit.Token)
        );
    }

    private async Task CloseInboundAsync()
    {
        await _inbound.Transport.Input.CompleteAsync();
        await _inbound.Transport.Output.CompleteAsync();
        _inbound.Transport.Input.CancelPendingRead();
        _inbound.Transport.Output.CancelPendingFlush();
        _inbound.Abort();
    }

    private async Task<byte[]> ReadOutboundToEndAsync()
    {
        using var received = new MemoryStream();
        await _outbound.Transport.Input.CopyToAsync(received, Cancelled);
        return received.ToArray();
    }

    private static Socket Bind()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(AnyPort);
        return socket;
    }
}
