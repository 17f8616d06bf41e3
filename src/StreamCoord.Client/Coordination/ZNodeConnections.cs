using System.Collections.Concurrent;
using StreamCoord.Client.Calls;
using StreamCoord.ZNodes;

namespace StreamCoord.Client.Coordination;

/// <summary>
/// The connections of a client's sessions. Owns the observer reference that receives all their events. Safe for concurrent use.
/// </summary>
internal sealed class ZNodeConnections(GrainCalls calls) : IConnectionsObserver
{
    private readonly ConcurrentDictionary<Guid, ZNodeConnection> _connections = [];

    // Guards the lazy creation of _reference.
    private readonly Lock _lock = new();
    private IConnectionsObserver? _reference;

    /// <summary>Makes grain calls to the cluster.</summary>
    public GrainCalls Calls => calls;

    /// <summary>The observer reference to which silos send events.</summary>
    public IConnectionsObserver Reference
    {
        get
        {
            lock (_lock)
            {
                return _reference ??= calls.Grains.CreateObjectReference<IConnectionsObserver>(this);
            }
        }
    }

    /// <summary>Creates a connection, which receives events until it is disposed.</summary>
    public ZNodeConnection Open(WatchTable watches)
    {
        var connection = new ZNodeConnection(this, calls.NewId(), watches);
        _connections[connection.Id] = connection;
        return connection;
    }

    /// <summary>Stops routing events to a connection.</summary>
    public void Remove(ZNodeConnection connection) => _connections.TryRemove(connection.Id, out _);

    Task IConnectionsObserver.OnEvents(IReadOnlyList<ConnectionEvents> events)
    {
        foreach (ConnectionEvents batch in events)
        {
            if (_connections.TryGetValue(batch.Connection, out ZNodeConnection? connection))
            {
                connection.Deliver(batch.Events);
            }
        }
        return Task.CompletedTask;
    }
}
