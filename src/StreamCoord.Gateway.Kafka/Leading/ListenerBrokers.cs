using StreamCoord.Brokers;

namespace StreamCoord.Gateway.Kafka.Leading;

/// <summary>
/// The brokers as the clients of one listener see them: with that listener's addresses, and without those that lack it. A snapshot for
/// one response. Immutable.
/// </summary>
internal sealed class ListenerBrokers : IBrokers
{
    private readonly IBrokers _all;
    private readonly string _listener;
    private readonly bool _namesMatter;
    private readonly Dictionary<NodeId, LiveBroker> _alive;

    public ListenerBrokers(IBrokers all, string listener)
    {
        // A silo's only listener is named after its security protocol. While a cluster is being secured, these names differ.
        (_all, _listener, _namesMatter) = (all, listener, all.Listed.Any(broker => broker.Addresses.Count > 1));
        Alive = Reach(all.Alive);
        _alive = Alive.ToDictionary(broker => broker.NodeId);
    }

    /// <inheritdoc/>
    public IReadOnlyList<LiveBroker> Alive { get; }

    /// <inheritdoc/>
    public IReadOnlyList<LiveBroker> Listed => Reach(_all.Listed);

    /// <inheritdoc/>
    public NodeId? Controller => _all.Controller is { } node && _alive.ContainsKey(node) ? node : null;

    /// <inheritdoc/>
    public LiveBroker? Find(NodeId node) => _alive.GetValueOrDefault(node);

    /// <summary>Whether a broker is alive, but does not have the listener.</summary>
    public bool LacksListener(NodeId node) => _all.Find(node) is { } broker && Reach(broker) is null;

    private LiveBroker[] Reach(IReadOnlyList<LiveBroker> brokers) => [.. brokers.Select(Reach).OfType<LiveBroker>()];

    private LiveBroker? Reach(LiveBroker broker) =>
        !_namesMatter ? broker
        : broker.Addresses.FirstOrDefault(address => address.Listener == _listener) is { } found
            ? broker with
            {
                Host = found.Host,
                Port = found.Port,
            }
        : null;
}
