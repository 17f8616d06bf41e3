using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using StreamCoord.Memory;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Raft;
using StreamCoord.Sockets;

namespace StreamCoord.Quorum.Network;

/// <summary>
/// A silo's quorum listener and connections. It answers probes from the start, and carries messages once a member is attached. Each
/// connection carries messages in one direction. Thread-safe.
/// </summary>
internal sealed class QuorumNetwork : IQuorumNetwork, IAsyncDisposable
{
    private const int ConnectionsMax = 1_024;
    private const int HandshakesMax = 100;
    private const int PeersMax = 512;

    private static readonly TimeSpan UnacknowledgedMax = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(3);

    // Incoming messages do not wait for a busy thread pool, and heartbeats do not wake an idle one.
    private static readonly NetworkThreads Threads = new("quorum-net", 2);

    private readonly Socket _listener;
    private readonly IConnectionSecurity? _security;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _accepting;
    private readonly ConcurrentDictionary<Guid, Lazy<PeerLink>> _links = new();

    // The last greeting from each node. It is newer than the member list when all silos restart at new addresses.
    private readonly ConcurrentDictionary<int, Hello> _seen = new();

    private volatile Hello _self;
    private volatile IReceiver? _receiver;

    /// <summary>Listens at the silo's address. Port 0 selects a free port.</summary>
    /// <exception cref="SocketException">The address cannot be bound.</exception>
    public QuorumNetwork(Hello self, IConnectionSecurity? security, TimeProvider time)
    {
        var listener = new TcpListener(IPEndPoint.Parse(self.Address));
        listener.Start();
        (_listener, _security, _time) = (listener.Server, security, time);
        _self = self with { Address = $"{listener.LocalEndpoint}" };
        _accepting = Task.Run(AcceptAllAsync);
    }

    /// <summary>The member that uses the network.</summary>
    internal interface IReceiver
    {
        IReadOnlyList<Member> Members { get; }

        bool HasLeader { get; }

        void Receive(Envelope envelope, Hello lastHop);

        void Disconnected(Guid member);

        /// <summary>Reports an unexpected error, after which messages are no longer sent.</summary>
        void Fail(Exception cause);
    }

    public Hello Self
    {
        get =>
            _self with
            {
                HasLeader = _receiver?.HasLeader == true,
                Peers = _receiver?.Members is [_, ..] members
                    ? [.. members.Select(member => member.Address)]
                    : [.. _seen.Values.Select(peer => peer.Address)],
            };
        set => _self = value;
    }

    public void Attach(IReceiver receiver) => _receiver = receiver;

    public void Send(Guid hop, Envelope envelope) => _links.GetOrAdd(hop, id => new(() => StartLink(id))).Value.Send(envelope);

    public async Task<Probe> ProbeAsync(string address)
    {
        try
        {
            (Stream stream, Hello peer) = await GreetAsync(address);
            await stream.DisposeAsync();
            return new Probe(address, peer, null);
        }
        catch (Exception failure) when (Frames.IsConnectionFailure(failure))
        {
            return new Probe(
                address,
                null,
                failure switch
                {
                    OperationCanceledException or TimeoutException => "no response",
                    IOException => "it closed the connection; check the port and StreamCoord:Orleans:Security",
                    _ => failure.Message.TrimEnd('.'),
                }
            );
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await Task.WhenAll([_accepting, .. _links.Values.Select(link => link.Value.Stopped)])
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static Socket Tune(Socket socket)
    {
        socket.NoDelay = true;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 30);
        return socket.LimitUnacknowledged(UnacknowledgedMax);
    }

    private PeerLink StartLink(Guid id)
    {
        var link = new PeerLink(attempt => ConnectAsync(id, attempt), _time, _stop.Token);
        _ = link.Stopped.ContinueWith(
            ended => _receiver!.Fail(ended.Exception!.InnerException!),
            CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default
        );
        return link;
    }

    private async Task<Stream> ConnectAsync(Guid id, int attempt)
    {
        string[] addresses =
        [
            .. _seen.Values.Where(peer => peer.MemberId == id).Select(peer => peer.Address),
            .. _receiver!.Members.Where(member => member.Id == id).Select(member => member.Address),
        ];
        if (addresses.Length > 0)
        {
            (Stream stream, Hello peer) = await GreetAsync(addresses[attempt % addresses.Length]);
            if (peer.MemberId == id && peer.SharesStoreWith(_self))
            {
                return stream;
            }
            await stream.DisposeAsync();
        }
        throw new IOException($"Member {id} is not at a known address.");
    }

    private async Task<(Stream, Hello)> GreetAsync(string address)
    {
        IPEndPoint endpoint = IPEndPoint.TryParse(address, out IPEndPoint? parsed)
            ? parsed
            : throw new InvalidDataException("invalid address");
        using var timeout = new CancellationTokenSource(HandshakeTimeout, _time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stop.Token);
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(endpoint, limit.Token).AsTask().WaitAsync(ConnectTimeout, _time);
            var plain = new NetworkStream(Tune(socket), ownsSocket: true);
            Stream stream = _security is null ? plain : await _security.ConnectAsync(plain, limit.Token);
            await stream.WriteAsync(Frames.Encode(Self, QuorumJson.Default.Hello), limit.Token);
            return (stream, Remember(await Frames.ReadHelloAsync(stream, limit.Token)));
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private Hello Remember(Hello peer)
    {
        if (!peer.IsForeignTo(_self) && (_seen.Count < PeersMax || _seen.ContainsKey(peer.Node)))
        {
            _seen[peer.Node] = peer;
        }
        return peer;
    }

    private async Task AcceptAllAsync()
    {
        List<Task> connections = [];
        var handshakes = new ClientLimit("handshakes", HandshakesMax, "keep it away from the quorum's port", _time);
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                connections.RemoveAll(connection => connection.IsCompleted);
                await (connections.Count < ConnectionsMax ? Task.CompletedTask : Task.WhenAny(connections));
                connections.Add(ServeAsync(await _listener.AcceptAsync(_stop.Token), handshakes));
            }
            catch (Exception failure) when (Frames.IsConnectionFailure(failure))
            {
                await Task.Delay(ConnectTimeout, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        await Task.WhenAll(connections);
    }

    private async Task ServeAsync(Socket accepted, ClientLimit handshakes)
    {
        using Socket socket = accepted;
        // Idle connections from one address must neither use up the file descriptors nor keep members out.
        string address = $"{(socket.RemoteEndPoint as IPEndPoint)?.Address}";
        if (handshakes.TryAdd(address) is not null)
        {
            return;
        }
        bool isGreeted = false;
        // Null for a probe, whose end says nothing about the peer.
        Guid? sender = null;
        try
        {
            using var timeout = new CancellationTokenSource(HandshakeTimeout, _time);
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stop.Token);
            await using NetworkStream plain = Threads.Adopt(Tune(socket));
            await using Stream stream = _security is null ? plain : await _security.AcceptAsync(plain, limit.Token);
            Hello peer = Remember(await Frames.ReadHelloAsync(stream, limit.Token));
            await stream.WriteAsync(Frames.Encode(Self, QuorumJson.Default.Hello), limit.Token);
            isGreeted = true;
            handshakes.Release(address);
            while (peer.SharesStoreWith(_self))
            {
                byte[] body = await Frames.ReadAsync(stream, Frames.EnvelopeBytesMax, _stop.Token);
                sender = peer.MemberId;
                _receiver?.Receive(Frames.Decode(body, QuorumJson.Default.Envelope), peer);
            }
        }
        catch (Exception failure) when (Frames.IsConnectionFailure(failure))
        {
            if (sender is { } member)
            {
                _receiver?.Disconnected(member);
            }
        }
        finally
        {
            if (!isGreeted)
            {
                handshakes.Release(address);
            }
        }
    }
}
