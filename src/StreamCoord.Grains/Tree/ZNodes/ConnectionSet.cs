using System.Collections.Concurrent;

namespace StreamCoord.Grains.ZNodes;

/// <summary>The open coordination connections on this silo. Thread-safe.</summary>
internal sealed class ConnectionSet
{
    private readonly ConcurrentDictionary<CoordinationConnection, bool> _connections = new();

    public void Add(CoordinationConnection connection) => _connections.TryAdd(connection, true);

    public void Remove(CoordinationConnection connection) => _connections.TryRemove(connection, out _);

    /// <summary>Breaks all connections and returns their count.</summary>
    public int BreakAll(string reason)
    {
        int count = 0;
        foreach (CoordinationConnection connection in _connections.Keys)
        {
            connection.Break(reason);
            Remove(connection);
            count++;
        }
        return count;
    }
}
