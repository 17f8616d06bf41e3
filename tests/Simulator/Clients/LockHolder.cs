using StreamCoord.Grains.ZNodes;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Clients;

/// <summary>
/// Holds an ephemeral znode through one connection, as a ZooKeeper client does: it pings after a third of its timeout, and relies on the
/// znode until the connection is closed or has been silent for two thirds.
/// </summary>
internal sealed class LockHolder(SimulatedSilo silo, int timeoutMs) : IConnectionSink
{
    private readonly World _world = silo.Cluster.World;
    private readonly ICoordination _tree = silo.Get<ICoordination>();
    private double _heardMs;
    private bool _isClosed;
    private Zxid _created;

    public static ZNodeCaller Stranger { get; } = ZNodeCaller.Anonymous.Through("zookeeper");

    public SimulatedSilo Silo => silo;

    public int TimeoutMs => timeoutMs;

    public string Path => $"/lock-{silo.Machine.Number}-{timeoutMs}";

    public SessionGrant Grant { get; private set; } = null!;

    /// <summary>Set it to drop everything between the client and its silo.</summary>
    public bool IsCutOff { get; set; }

    public bool ReliesOnLock => !_isClosed && _world.NowMs < _heardMs + (timeoutMs * 2.0 / 3);

    public override string ToString() => $"The holder of {Path}";

    public async Task AcquireAsync()
    {
        Grant = (await WriteAsync(Stranger, new OpenSessionOperation(timeoutMs, silo.Machine.Node))).Session!;
        ZNodeCaller caller = Stranger.In(Grant);
        _created = (await WriteAsync(caller, new CreateOperation(Path, null, AclEntry.Open, CreateMode.Ephemeral))).Zxid;
        _heardMs = _world.NowMs;
        _world.Spawn(() => PingAsync(_tree.Connect(caller, this)));
    }

    /// <summary>Returns true if a client of that silo could take the lock.</summary>
    public bool IsFreeOn(SimulatedSilo other) =>
        other.Get<TreeFeed>().Tree.Applied >= _created && !other.Get<ICoordination>().IsAlive(Grant.Session);

    public void Reply(long tag, ZNodeReply reply) => _heardMs = ReliesOnLock && !IsCutOff ? _world.NowMs : _heardMs;

    public void Broken(string reason) => _isClosed |= !IsCutOff;

    public void Event(WatchEvent watchEvent, bool replayed) { }

    public void Flush() { }

    private async Task<ZNodeReply> WriteAsync(ZNodeCaller caller, WriteOperation write)
    {
        ZNodeReply reply = await _tree.RequestAsync(caller, write);
        if (!reply.IsOk)
        {
            _world.Fail($"{this} is refused by a healthy cluster: {reply.Message}");
        }
        return reply;
    }

    private async Task PingAsync(ICoordinationConnection connection)
    {
        for (; ReliesOnLock && !IsCutOff; await _world.DelayAsync(_world.Between(0.5, 1) * timeoutMs / 3))
        {
            silo.Process.Run(() =>
            {
                _tree.Touch(Grant.Session);
                connection.Pass(tag: 0);
            });
        }
    }
}
