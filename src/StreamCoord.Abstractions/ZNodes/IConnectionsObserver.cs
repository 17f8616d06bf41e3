namespace StreamCoord.ZNodes;

/// <summary>
/// Receives the watch events of all connections in a process, so that a change watched by thousands of sessions takes one call. Implemented
/// by the client.
/// </summary>
[Alias("StreamCoord.IConnectionsObserver")]
internal interface IConnectionsObserver : IGrainObserver
{
    /// <summary>
    /// Delivers events for several connections. Their next events and replies wait until this completes. A failure closes them.
    /// </summary>
    [Alias("OnEvents")]
    Task OnEvents(IReadOnlyList<ConnectionEvents> events);
}

/// <summary>The events for one connection.</summary>
/// <param name="Connection">The key of its <see cref="IZNodeClientGrain"/>.</param>
/// <param name="Events">The events, in order.</param>
[GenerateSerializer, Immutable, Alias("StreamCoord.ConnectionEvents")]
public sealed record ConnectionEvents([property: Id(0)] Guid Connection, [property: Id(1)] IReadOnlyList<WatchEvent> Events);
