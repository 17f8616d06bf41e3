using StreamCoord.Partitions;

namespace StreamCoord.Grains.Cluster;

/// <summary>
/// Tracks readiness: the silo is ready from when all listeners are serving until shutdown begins, except while a check has a problem.
/// Thread-safe.
/// </summary>
internal sealed class Readiness(IEnumerable<IReadinessCheck> checks)
{
    // Written by the host at startup and shutdown; read by health checks without a lock.
    private volatile bool _isServing;

    // Set by the first health check that finds no lagging replica, and cleared by one that finds the silo not ready.
    private volatile bool _wasInSync;

    public bool IsReady => _isServing && !Problems.Any();

    /// <summary>Why the silo cannot serve although its listeners do.</summary>
    public IEnumerable<string> Problems => checks.Select(check => check.Problem).OfType<string>();

    public void Set(bool isServing) => _isServing = isServing;

    /// <summary>
    /// True if the silo is ready and all its replicas have been in sync since it became ready, so that another silo may stop. A replica
    /// that lags later does not reset it, unless all do, as with a disk that has become read-only.
    /// </summary>
    public bool IsInSync(ILocalReplicas replicas) =>
        _wasInSync = IsReady && (_wasInSync ? !replicas.IsBehindEverywhere() : replicas.CountBehind() == 0);
}
