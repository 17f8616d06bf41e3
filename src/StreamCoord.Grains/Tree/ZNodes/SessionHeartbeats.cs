using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Collects this silo's session heartbeats and forwards them to the sequencer in batches, several times per tick. A standalone silo
/// sleeps while it has no heartbeats.
/// </summary>
/// <remarks>
/// A clustered silo that cannot reach the sequencer for a third of the minimum session timeout closes its connections, like a ZooKeeper
/// server that has lost its leader. Clients of an isolated silo then stop relying on their locks, and move to another silo before their
/// sessions expire.
/// </remarks>
internal sealed partial class SessionHeartbeats(
    ZNodeGrains grains,
    TreeFeed feed,
    IClusterNodes nodes,
    ZNodeOptions options,
    TimeProvider time,
    ILogger<SessionHeartbeats> logger
) : BackgroundService
{
    private const int RoundsPerTick = 4;

    /// <summary>How often a persistent failure is logged.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(30);

    // Longer than a failover takes.
    private static readonly TimeSpan OutagePatience = TimeSpan.FromSeconds(20);

    private readonly TimeSpan _contactMax = TimeSpan.FromMilliseconds(options.SessionTimeoutMsMin / 3);

    // The last contact with the sequencer. Accessed only by the background loop.
    private long _contactTimestamp = time.GetTimestamp();

    // The last failure logged, and when; null after a success. Accessed only by the background loop.
    private string? _loggedReason;
    private long _loggedAt;

    private volatile bool _isOutage;

    // The sessions with a heartbeat not yet forwarded. Any thread may add to it.
    private readonly ConcurrentDictionary<SessionId, bool> _touched = new();

    // Holds an item after a session was added to _touched.
    private readonly Channel<bool> _added = Channel.CreateBounded<bool>(1);

    /// <summary>The open coordination connections on this silo.</summary>
    public ConnectionSet Connections { get; } = new();

    /// <summary>True while the sequencer of a cluster has not responded for a long time.</summary>
    public bool IsOutage => _isOutage;

    /// <summary>Records a heartbeat.</summary>
    public void Touch(SessionId session)
    {
        if (_touched.TryAdd(session, true))
        {
            _added.Writer.TryWrite(true);
        }
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var interval = TimeSpan.FromMilliseconds(Math.Max(1, options.TickTimeMs / RoundsPerTick));
        using var timer = new PeriodicTimer(interval, time);
        try
        {
            while (await timer.WaitForNextTickAsync(stoppingToken))
            {
                while (nodes is LoneNode && _touched.IsEmpty)
                {
                    timer.Period = Timeout.InfiniteTimeSpan;
                    await _added.Reader.ReadAsync(stoppingToken);
                    timer.Period = interval;
                }
                await RunRoundAsync(stoppingToken);
            }
        }
        catch (OperationCanceledException)
        {
            // The silo is stopping.
        }
    }

    private async Task RunRoundAsync(CancellationToken stoppingToken)
    {
        if (!feed.Loaded.IsCompletedSuccessfully)
        {
            // This silo has no sessions until the tree is loaded.
            _contactTimestamp = time.GetTimestamp();
            return;
        }
        try
        {
            await SendAsync().WaitAsync(_contactMax, time, stoppingToken);
            (_contactTimestamp, _loggedReason, _isOutage) = (time.GetTimestamp(), null, false);
        }
#pragma warning disable CA1031 // A failed round or a cancelled call must not stop the loop. Every round fails during shutdown.
        catch (Exception exception) when (exception is not OperationCanceledException || !stoppingToken.IsCancellationRequested)
#pragma warning restore CA1031
        {
            _isOutage = nodes is not LoneNode && time.GetElapsedTime(_contactTimestamp) > OutagePatience;
            Log(exception.Message);
            BreakIfCutOff();
        }
    }

    private void Log(string reason)
    {
        if (reason != _loggedReason || time.GetElapsedTime(_loggedAt) >= LogInterval)
        {
            (_loggedReason, _loggedAt) = (reason, time.GetTimestamp());
            LogFailed(logger, reason);
        }
    }

    private void BreakIfCutOff()
    {
        if (
            nodes is not LoneNode
            && feed.Loaded.IsCompletedSuccessfully
            && time.GetElapsedTime(_contactTimestamp) > _contactMax
            && Connections.BreakAll("This server cannot reach the sequencer of the znode tree.") is > 0 and int count
        )
        {
            LogCutOff(logger, count, _contactMax.TotalMilliseconds);
        }
    }

    private async Task SendAsync()
    {
        SessionId[] sessions = [.. _touched.Keys];
        if (nodes.Find(grains.SequencerNode) is null)
        {
            // Orleans would report each of these calls as an error.
            throw new SiloUnavailableException($"Node {grains.SequencerNode}, which led the znode tree, is not running.");
        }
        foreach (SessionId session in sessions)
        {
            _touched.TryRemove(session, out _);
        }
        try
        {
            await grains.Sequencer.Touch(sessions);
        }
        catch
        {
            foreach (SessionId session in sessions)
            {
                Touch(session);
            }
            throw;
        }
    }

    [LoggerMessage(2432, LogLevel.Warning, "Closed {Count} znode connections: the sequencer was unreachable for {ContactMs} ms.")]
    private static partial void LogCutOff(ILogger logger, int count, double contactMs);

    [LoggerMessage(2431, LogLevel.Warning, "Session heartbeats did not reach the leader of the znode tree; retrying: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);
}
