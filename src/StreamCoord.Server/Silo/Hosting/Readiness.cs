using StreamCoord.Partitions;

namespace StreamCoord.Silo.Hosting;

/// <summary>Tracks readiness: the silo is ready from when all listeners are serving until shutdown begins. Thread-safe.</summary>
internal sealed class Readiness
{
    // Written by the host at startup and shutdown; read by health checks without a lock.
    private volatile bool _isReady;

    // Set by the first health check that finds no lagging replica. Never cleared, so it needs no lock.
    private volatile bool _wasInSync;

    public bool IsReady => _isReady;

    public void Set(bool isReady) => _isReady = isReady;

    /// <summary>
    /// True if the silo is ready and all its replicas have been in sync once, so that another silo may stop. A replica that lags later does
    /// not reset it.
    /// </summary>
    public bool IsInSync(ILocalReplicas replicas)
    {
        if (_isReady && !_wasInSync && replicas.CountBehind() == 0)
        {
            _wasInSync = true;
        }
        return _isReady && _wasInSync;
    }
}
