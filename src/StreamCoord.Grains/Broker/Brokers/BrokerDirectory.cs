using Microsoft.Extensions.Logging;
using StreamCoord.Brokers;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Replicas;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// The live brokers. Their registrations, kept current by a watch, only supply the addresses: membership decides who is alive, as it does
/// for leadership. So a dead silo leads nothing, although it is listed until its session expires, and one that has lost only its session
/// stays alive. One per silo; thread-safe.
/// </summary>
/// <remarks>If this silo has a gateway that knows its listen address, the silo is listed even before it registers.</remarks>
internal sealed partial class BrokerDirectory : IBrokers, ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    /// <summary>The cache's only name: every change leads to a full read.</summary>
    private const string Everything = BrokerPaths.Ids;

    private static readonly Registered Nothing = new([], null);

    private readonly ServiceTree _tree;
    private readonly ZNodeDamage _damage = new();
    private readonly IClusterNodes _nodes;
    private readonly WorkingNodes _working;
    private readonly NodeId _self;
    private readonly Lazy<LiveBroker?> _own;
    private readonly ILogger<BrokerDirectory> _logger;
    private readonly ZNodeCache<Registered> _cache;

    // Guards writes to _view, the snapshot that readers use without locking.
    private readonly Lock _gate = new();
    private volatile View? _view;

    // The last registration of each other node, and the process that it was seen with. Guarded by _gate.
    private readonly Dictionary<NodeId, (LiveBroker Broker, SiloAddress Silo)> _known = [];

    public BrokerDirectory(
        TreeFollowing parts,
        IClusterNodes nodes,
        WorkingNodes working,
        Lazy<IEnumerable<IBroker>> own,
        ILogger<BrokerDirectory> logger
    )
    {
        (_tree, _nodes, _self, _logger) = (parts.Tree, nodes, nodes.Self, logger);
        _own = new Lazy<LiveBroker?>(() =>
            own
                .Value.Select(broker => new LiveBroker(broker.NodeId, broker.Host, broker.Port, broker.Rack, null)
                {
                    Addresses = broker.Addresses,
                })
                .FirstOrDefault()
        );
        _cache = new(parts, logger, NameOf, () => Task.FromResult<IEnumerable<string>>([Everything]), _ => ReadAllAsync());
        _cache.Refreshed += _ => Show();
        _working = working;
        working.Changed += () => Show();
    }

    /// <inheritdoc/>
    public IReadOnlyList<LiveBroker> Alive => Current.Alive;

    /// <inheritdoc/>
    public IReadOnlyList<LiveBroker> Listed => Current.Listed;

    /// <inheritdoc/>
    public NodeId? Controller => Current.Controller;

    private View Current => _view ?? Show();

    /// <inheritdoc/>
    public LiveBroker? Find(NodeId node) => Current.ByNode.GetValueOrDefault(node);

    /// <inheritdoc/>
    public void Participate(ISiloLifecycle lifecycle) => _cache.Participate(lifecycle, nameof(BrokerDirectory));

    /// <inheritdoc/>
    public void Dispose() => _cache.Dispose();

    private static string? NameOf(WatchEvent change) =>
        change.Path == BrokerPaths.Controller || change.Path.StartsWith(BrokerPaths.Ids, StringComparison.Ordinal) ? Everything : null;

    private async Task<Registered?> ReadAllAsync()
    {
        List<LiveBroker> brokers = [];
        foreach (string child in await _tree.ListAsync(BrokerPaths.Ids))
        {
            if (await ReadAsync($"{BrokerPaths.Ids}/{child}", data => BrokerNode.TryRead(child, data)) is { } broker)
            {
                brokers.Add(broker);
            }
        }
        return new Registered(brokers, await ReadAsync(BrokerPaths.Controller, data => ControllerNode.TryRead(data)));
    }

    private async Task<T?> ReadAsync<T>(string path, Func<ReadOnlyMemory<byte>, T?> read)
    {
        ZNodeReply node = await _tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(path));
        T? value = read(node.Data ?? default);
        if (node.IsOk && value is null && _damage.IsNew(path, node.Stat!.Value.Mzxid))
        {
            LogDamaged(_logger, path);
        }
        return value;
    }

    private View Show()
    {
        lock (_gate)
        {
            // Clients ask again for a broker that is not listed.
            Registered registered = _cache.Find(Everything, absent: Nothing, unknown: Nothing);
            foreach (LiveBroker broker in registered.Brokers.Where(broker => broker.NodeId != _self))
            {
                if (_nodes.Find(broker.NodeId) is { } silo)
                {
                    _known[broker.NodeId] = (broker, silo);
                }
            }
            IEnumerable<LiveBroker> running = _known
                .Values.Where(known => known.Silo.Equals(_working.Find(known.Broker.NodeId)))
                .Select(known => known.Broker);
            Registered all = registered with { Brokers = [.. registered.Brokers.UnionBy(running, broker => broker.NodeId)] };
            return _view = View.Of(all, [.. _nodes.Alive.Select(replica => replica.Node)], _self, _own.Value);
        }
    }

    [LoggerMessage(
        2553,
        LogLevel.Warning,
        "The znode {Path} is not a valid broker registration and is ignored. A znode super user can delete it."
    )]
    private static partial void LogDamaged(ILogger logger, string path);

    /// <summary>The brokers and the controller registered in the tree.</summary>
    private sealed record Registered(IReadOnlyList<LiveBroker> Brokers, NodeId? Controller);

    private sealed record View(
        IReadOnlyList<LiveBroker> Alive,
        IReadOnlyList<LiveBroker> Listed,
        IReadOnlyDictionary<NodeId, LiveBroker> ByNode,
        NodeId? Controller
    )
    {
        public static View Of(Registered registered, HashSet<NodeId> nodes, NodeId self, LiveBroker? own)
        {
            Dictionary<NodeId, LiveBroker> alive = registered
                .Brokers.Where(broker => nodes.Contains(broker.NodeId))
                .ToDictionary(broker => broker.NodeId);
            if (own is not null)
            {
                // A registration left by a previous run of this silo may be stale.
                alive[self] = own with { HttpAddress = alive.GetValueOrDefault(self)?.HttpAddress };
            }
            return new View(
                [.. alive.Values.OrderBy(broker => broker.NodeId.Value)],
                [.. alive.Values.UnionBy(registered.Brokers, broker => broker.NodeId).OrderBy(broker => broker.NodeId.Value)],
                alive,
                registered.Controller is { } controller && alive.ContainsKey(controller) ? controller : null
            );
        }
    }
}
