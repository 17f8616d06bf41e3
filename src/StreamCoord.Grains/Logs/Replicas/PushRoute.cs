using Microsoft.Extensions.Logging;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// Carries pushes to one node: over a <see cref="PushLink"/> once the node has offered one, and otherwise through Orleans. Thread-safe.
/// </summary>
internal sealed partial class PushRoute(
    Func<SiloAddress, IReplicaService> serviceOf,
    IPushConnections? connections,
    ReplicaMetrics metrics,
    TimeProvider time,
    ILogger logger
)
{
    private const int WindowMax = 8;

    /// <summary>Roughly what a follower takes for a push. Pushes that follow each other faster would only wait there.</summary>
    private static readonly TimeSpan PushTime = TimeSpan.FromMilliseconds(2);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    // True while LinkAsync runs. Interlocked.
    private bool _isLinking;
    private volatile OpenLink? _open;

    /// <summary>
    /// How many pushes of a partition may be in flight. Each costs the follower a flush, so there are only as many as the network's delay
    /// needs. Orleans may reorder calls, so it gets one.
    /// </summary>
    public int Window => Math.Max(_open?.Window ?? 0, 1);

    /// <inheritdoc cref="IReplicaService.Push"/>
    public async Task<IReadOnlyList<PushReply?>> PushAsync(SiloAddress silo, ReplicaPush[] pushes)
    {
        IReadOnlyList<PushReply?> replies;
        if (_open is { } open && open.Silo.Equals(silo))
        {
            long sent = time.GetTimestamp();
            replies = await open.Link.PushAsync(pushes).ConfigureAwait(false);
            // The fastest call, such as a heartbeat, shows the delay. If two threads race, a later call corrects the result.
            open.Window = Math.Min(open.Window == 0 ? WindowMax : open.Window, 1 + (int)Math.Round(time.GetElapsedTime(sent) / PushTime));
            return replies;
        }
        replies = await serviceOf(silo).Push(pushes).ConfigureAwait(false);
        if (connections is not null && replies[0]?.LinkKey is { } key && !Interlocked.Exchange(ref _isLinking, true))
        {
            _ = LinkAsync(connections, silo, key);
        }
        return replies;
    }

    /// <summary>Closes the link, and so fails its calls, unless it leads to this silo.</summary>
    public void CloseUnlessTo(SiloAddress? silo)
    {
        if (_open is { } open && !open.Silo.Equals(silo))
        {
            open.Link.Close();
        }
    }

    private async Task LinkAsync(IPushConnections connector, SiloAddress silo, Guid key)
    {
        try
        {
            var link = new PushLink(await connector.ConnectAsync(silo, key).ConfigureAwait(false), time);
            _open = new OpenLink(silo, link);
            LogLinked(logger, silo);
            metrics.Linked(silo);
            await link.RunAsync().ConfigureAwait(false);
            metrics.Unlinked(silo);
        }
#pragma warning disable CA1031 // The pushes continue through Orleans.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            LogNotLinked(logger, silo, failure.Message);
        }
        _open = null;
        await Task.Delay(RetryDelay, time).ConfigureAwait(false);
        Volatile.Write(ref _isLinking, false);
    }

    [LoggerMessage(2812, LogLevel.Debug, "No connection for pushes could be opened to {Silo}, so they go through Orleans: {Reason}")]
    private static partial void LogNotLinked(ILogger logger, SiloAddress silo, string reason);

    [LoggerMessage(2813, LogLevel.Information, "Opened a connection for pushes to {Silo}.")]
    private static partial void LogLinked(ILogger logger, SiloAddress silo);

    private sealed record OpenLink(SiloAddress Silo, PushLink Link)
    {
        /// <summary>0 until a call has returned.</summary>
        public int Window { get; set; }
    }
}
