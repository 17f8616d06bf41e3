using System.Threading.Channels;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Unpins the grains of znodes that are no longer watched. Sleeps until a watch fires or is removed. One per silo.</summary>
internal sealed partial class UnwatchedZNodes(
    ZNodeGrains grains,
    TreeFeed feed,
    ZNodeOptions options,
    TimeProvider time,
    ILogger<UnwatchedZNodes> logger
) : BackgroundService
{
    // Limits how often all watches are scanned, and gives clients time to set a fired watch again.
    private readonly TimeSpan _delay = TimeSpan.FromMilliseconds(Math.Max(1, options.TickTimeMs / 4));

    // Holds an item while a scan is due.
    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(1);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await feed.Loaded.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!feed.Loaded.IsCompletedSuccessfully)
        {
            return;
        }
        lock (feed.Tree.Gate)
        {
            feed.Tree.WatchesRemoved = () => _due.Writer.TryWrite(true);
        }
        try
        {
            while (true)
            {
                await UnpinAsync().WaitAsync(stoppingToken);
                await _due.Reader.ReadAsync(stoppingToken);
                await Task.Delay(_delay, time, stoppingToken);
            }
        }
        catch (OperationCanceledException)
        {
            // The silo is stopping.
        }
    }

    private async Task UnpinAsync()
    {
        IReadOnlyList<string> unwatched;
        lock (feed.Tree.Gate)
        {
            unwatched = feed.Tree.TakeUnwatched();
        }
        try
        {
            foreach (string path in unwatched)
            {
                await grains.Find(path).Unpin();
            }
        }
#pragma warning disable CA1031 // Local calls fail during shutdown. A grain that stays pinned only keeps its data cached.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            LogFailed(logger, exception.Message);
        }
    }

    [LoggerMessage(2433, LogLevel.Debug, "Failed to unpin znodes that are no longer watched: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);
}
