using System.Collections.Concurrent;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Tracks service znodes with unreadable data, so that each is logged once instead of on every read. Each reader has its own instance.
/// Thread-safe.
/// </summary>
internal sealed class ZNodeDamage
{
    private const int PathsMax = 10_000;

    private readonly ConcurrentDictionary<string, Zxid> _reported = new();

    /// <summary>Whether damage must be logged: true once for each write of a znode.</summary>
    /// <param name="path">The znode.</param>
    /// <param name="written">The transaction that wrote its data.</param>
    public bool IsNew(string path, Zxid written)
    {
        if (_reported.TryGetValue(path, out Zxid reported) && reported == written)
        {
            return false;
        }
        if (_reported.Count >= PathsMax)
        {
            _reported.Clear();
        }
        _reported[path] = written;
        return true;
    }
}
