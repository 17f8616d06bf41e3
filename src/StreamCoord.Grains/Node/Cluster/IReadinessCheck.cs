namespace StreamCoord.Grains.Cluster;

/// <summary>
/// A condition that a running silo needs in order to serve. While any registered check has a problem, the silo is neither ready nor in
/// sync, and lists the problem. Thread-safe.
/// </summary>
internal interface IReadinessCheck
{
    /// <summary>Sentences that say why the silo cannot serve and what to do; null if it can. Does not block.</summary>
    string? Problem { get; }
}
