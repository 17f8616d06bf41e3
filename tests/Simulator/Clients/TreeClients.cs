using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.ZNodes;
using StreamCoord.ZNodes;

namespace StreamCoord.Simulator.Clients;

/// <summary>Writes and reads one znode through random silos, and checks that the results are linearizable.</summary>
/// <remarks>
/// Each write raises the znode's version by one, so the versions give the only possible order. It remains to check that each version has
/// one write, and that no call sees an earlier version than one that was seen before it began.
/// </remarks>
internal sealed class TreeClients(Cluster cluster)
{
    private const string Path = "/register";

    private readonly World _world = cluster.World;
    private readonly Dictionary<int, (Zxid Zxid, int DataLength)> _versions = [];
    private readonly HashSet<int> _acknowledged = [];

    // The newest version that a completed call has returned; -1 until the znode is known to exist.
    private int _seen = -1;
    private int _startedCount;

    public bool AreWriting { get; set; } = true;

    /// <summary>When the last write was acknowledged.</summary>
    public double AcknowledgedMs { get; private set; }

    public int WriteCount => _acknowledged.Count;

    public void Start() => _world.Every(150, () =>
        {
            if (cluster.Serving is [_, ..] silos && _world.Pick(silos) is var silo && silo.Get<TreeFeed>().Loaded.IsCompletedSuccessfully)
            {
                _world.Spawn(() =>
                    !AreWriting || _world.Chance(30) ? ReadAsync(silo)
                    : _seen < 0 ? CreateAsync(silo)
                    : WriteAsync(silo)
                );
            }
        });

    private async Task CreateAsync(SimulatedSilo silo)
    {
        ZNodeReply reply = await silo.Get<WriteBatcher>().WriteAsync(ZNodeCaller.Service, new CreateOperation(Path, null, AclEntry.Open));
        _seen = Math.Max(_seen, reply.Error is ZNodeError.Ok or ZNodeError.NodeExists ? 0 : -1);
    }

    private async Task WriteAsync(SimulatedSilo silo)
    {
        (int before, int expected) = (_seen, _world.Chance(30) ? _seen : WriteOperation.AnyVersion);
        // The length identifies the write, as far as a znode's stat can show it.
        var write = new SetDataOperation(Path, new byte[++_startedCount % 200], expected);
        ZNodeReply reply = await silo.Get<WriteBatcher>().WriteAsync(ZNodeCaller.Service, write);
        if (!silo.Process.IsAlive)
        {
            return;
        }
        Require(reply.Error != ZNodeError.NoNode, "The znode has disappeared.");
        if (reply is { IsOk: true, Stat: { } stat })
        {
            AcknowledgedMs = _world.NowMs;
            Require(_acknowledged.Add(stat.Version), $"Two writes got version {stat.Version}.");
            Require(
                expected == WriteOperation.AnyVersion || stat.Version == expected + 1,
                $"A write for version {expected} got {stat.Version}."
            );
            See(stat, atLeast: before + 1);
        }
    }

    private async Task ReadAsync(SimulatedSilo silo)
    {
        int before = _seen;
        TreeFeed feed = silo.Get<TreeFeed>();
        try
        {
            await feed.WaitAppliedAsync(await silo.Get<ZNodeGrains>().Sequencer.Sync());
        }
        catch (Exception failure)
            when (failure
                    is CoordinationUnavailableException
                        or TimeoutException
                        or OrleansException
                        or OperationCanceledException
                        or IOException
            )
        {
            return;
        }
        ZNodeReply reply;
        lock (feed.Tree.Gate)
        {
            reply = ReadRules.TryRead(feed.Tree, ZNodeCaller.Service, new ExistsOperation(Path), out _)!;
        }
        Require(reply.IsOk || before < 0 || !silo.Process.IsAlive, $"Node {silo.Replica} does not have the znode after a sync.");
        if (reply is { IsOk: true, Stat: { } stat } && silo.Process.IsAlive)
        {
            See(stat, atLeast: before);
        }
    }

    private void See(ZNodeStat stat, int atLeast)
    {
        Require(stat.Version >= atLeast, $"A call got version {stat.Version}, but an earlier one had made it at least {atLeast}.");
        Require(stat.Version <= _startedCount, $"Version {stat.Version} needs more writes than were made.");
        _versions.TryAdd(stat.Version, (stat.Mzxid, stat.DataLength));
        Require(_versions[stat.Version] == (stat.Mzxid, stat.DataLength), $"Version {stat.Version} was seen with two contents.");
        _seen = Math.Max(_seen, stat.Version);
    }

    private void Require(bool condition, string failure)
    {
        if (!condition)
        {
            _world.Fail($"The tree is not linearizable: {failure}");
        }
    }
}
