using System.Collections.Concurrent;

namespace StreamCoord.Grains.ZNodes;

/// <summary>The open coordination connections on this silo. Thread-safe.</summary>
internal sealed class ConnectionSet
{
    private readonly ConcurrentDictionary<CoordinationConnection, bool> _connections = new();

    public void Add(CoordinationConnection connection) => _connections.TryAdd(connection, true);

    public void Remove(CoordinationConnection connection) => _connections.TryRemove(connection, out _);

    /// <summary>Breaks the connections that the silo's lease no longer covers, and returns their count.</summary>
    public int BreakLapsed()
    {
        int count = 0;
        foreach (CoordinationConnection connection in _connections.Keys.Where(connection => connection.BreakIfLapsed()))
        {
            Remove(connection);
            count++;
        }
        return count;
    }
}
