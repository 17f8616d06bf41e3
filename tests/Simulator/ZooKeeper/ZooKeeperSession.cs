using StreamCoord.Gateway.ZooKeeper.Connections;
using StreamCoord.Protocol.ZooKeeper;
using StreamCoord.Protocol.ZooKeeper.Messages;
using StreamCoord.Simulator.Networks;
using StreamCoord.TestSupport.Histories;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.ZooKeeper;

/// <summary>
/// One session of a client that behaves as ZooKeeper's for Java does. It pings after a third of its timeout, gives up a connection that is
/// silent for two thirds, and resumes on any silo. It records everything, and leaves the judging to <see cref="ZooKeeperChecks"/>.
/// </summary>
internal sealed class ZooKeeperSession
{
    private readonly World _world;
    private readonly string _name;
    private readonly List<SessionHistory> _histories;
    private readonly Queue<(int Xid, Call Call, TaskCompletionSource<Reply?> Reply)> _pending = [];
    private ConnectRequest _request;
    private ClientConnection? _connection;
    private double _heardMs;
    private int _xid;

    /// <param name="cluster">The cluster.</param>
    /// <param name="name">Names the client.</param>
    /// <param name="histories">Receives the session's history once it is granted.</param>
    public ZooKeeperSession(Cluster cluster, string name, List<SessionHistory> histories)
    {
        (Cluster, _world, _name, _histories) = (cluster, cluster.World, name, histories);
        _request = new ConnectRequest(0, Zxid.Zero, _world.Pick(10_000, 10_000, 20_000), SessionId.None, new byte[16], ReadOnly: false);
        Connect();
    }

    /// <summary>The cluster at the client's addresses. A restored one can take its place.</summary>
    public Cluster Cluster { get; set; }

    /// <summary>Null until the session is granted.</summary>
    public SessionHistory? History { get; private set; }

    public ClientWatches Watches { get; } = new();

    /// <summary>Null while the client is not connected.</summary>
    public Period? Connected { get; private set; }

    public bool HasEnded { get; private set; }

    /// <summary>Waits for a connection. Returns false if the session has ended.</summary>
    public async Task<bool> AwaitConnectedAsync()
    {
        while (Connected is null && !HasEnded)
        {
            await _world.DelayAsync(50);
        }
        return !HasEnded;
    }

    /// <summary>Sends an operation or a multi. Returns null if there is no connection, or if it is lost before the reply.</summary>
    public Task<Reply?> CallAsync(params Step[] steps)
    {
        if (Connected is null)
        {
            return Task.FromResult<Reply?>(null);
        }
        var call = new Call(History!, History!.Connections.Count - 1, _world.NowMs, steps);
        var reply = new TaskCompletionSource<Reply?>(TaskCreationOptions.RunContinuationsAsynchronously);
        History.Calls.Add(call);
        _pending.Enqueue((++_xid, call, reply));
        _connection!.Send(Frames.Of(_xid, steps));
        return reply.Task;
    }

    /// <summary>Drops the connection, and resumes the session on another.</summary>
    public void Reconnect() => _connection?.Close();

    /// <summary>Leaves the session to expire, as a client that is killed does.</summary>
    public void Abandon()
    {
        HasEnded = true;
        _connection?.Close();
    }

    public async Task CloseAsync()
    {
        HasEnded = true;
        await CallAsync(new Step(StepKind.Close, "/"));
        Abandon();
    }

    private void Connect()
    {
        if (HasEnded)
        {
            return;
        }
        if (_world.Pick(Cluster.Machines).Silo is not BrokerSilo { IsListening: true } silo)
        {
            Disconnected();
            return;
        }
        _world.Note($"{_name} connects to {silo.Machine}");
        _connection = new ClientConnection(silo, silo.Get<ZooKeeperConnectionHandler>(), Receive, Disconnected);
        _connection.Send(Frames.Of(_request));
        _heardMs = _world.NowMs;
        KeepAlive(_connection);
    }

    private void KeepAlive(ClientConnection connection)
    {
        double leftMs = _heardMs + (_request.TimeoutMs * (Connected is null ? 1 : 2) / 3.0) - _world.NowMs;
        if (leftMs <= 0 || connection.IsClosed)
        {
            connection.Close();
            return;
        }
        if (Connected is not null)
        {
            connection.Send(Frames.Of(Xids.Ping, OpCode.Ping, new EmptyRecord()));
        }
        _world.After(Math.Min(leftMs, _request.TimeoutMs / 3.0), () => KeepAlive(connection));
    }

    private void Disconnected()
    {
        if (Connected is not null)
        {
            _world.Note($"{_name} is disconnected");
            Connected.UntilMs = _world.NowMs;
            History!.Locks.ForEach(hold => hold.Period.UntilMs = Math.Min(hold.Period.UntilMs, _world.NowMs));
        }
        (Connected, _connection) = (null, null);
        while (_pending.TryDequeue(out (int, Call, TaskCompletionSource<Reply?> Reply) lost))
        {
            lost.Reply.SetResult(null);
        }
        _world.After(_world.Between(0, _world.Pick(5, 1_000)), Connect);
    }

    private void Receive(byte[] frame)
    {
        _heardMs = _world.NowMs;
        var reader = new JuteReader(frame);
        if (Connected is null)
        {
            Take(ConnectResponse.Read(ref reader));
            return;
        }
        var header = ReplyHeader.Read(ref reader);
        if (header.Xid == Xids.Event)
        {
            Take(WatcherEvent.Read(ref reader), header.Zxid);
        }
        else if (header.Xid > 0)
        {
            TakeReply(header, ref reader);
        }
    }

    private void Take(ConnectResponse response)
    {
        if (response.TimeoutMs <= 0)
        {
            _world.Note($"the session of {_name} has expired");
            Abandon();
            return;
        }
        if (History is null)
        {
            _histories.Add(History = new SessionHistory(_name, response.Session));
        }
        _request = _request with { Session = response.Session, Password = response.Password, TimeoutMs = response.TimeoutMs };
        History.Connections.Add(Connected = new Period(_world.NowMs));
        _connection!.Send(Frames.Of(Xids.SetWatches, OpCode.SetWatches2, Watches.ToRequest(_request.SeenZxid)));
    }

    private void Take(WatcherEvent fired, Zxid zxid)
    {
        var notification = new Notification(
            History!.Connections.Count - 1,
            _world.NowMs,
            (WatchEventType)fired.Type,
            fired.Path!,
            zxid > Zxid.Zero ? zxid : null
        );
        _world.Trace($"{_name} gets {notification} with zxid {zxid}");
        History.Received.Add(notification);
        Watches.Take(notification);
    }

    private void TakeReply(ReplyHeader header, ref JuteReader body)
    {
        if (!_pending.TryDequeue(out (int Xid, Call Call, TaskCompletionSource<Reply?> Reply) request) || request.Xid != header.Xid)
        {
            _world.Fail($"{_name} got the reply to request {header.Xid} out of order.");
            return;
        }
        Reply reply = request.Call.Reply = Frames.ReadReply(request.Call, _world.NowMs, header, ref body);
        _world.Trace($"{reply}");
        _request = _request with { SeenZxid = Zxid.Max(_request.SeenZxid, header.Zxid) };
        History!.Received.Add(reply);
        Watches.Take(reply);
        request.Reply.SetResult(reply);
    }
}
