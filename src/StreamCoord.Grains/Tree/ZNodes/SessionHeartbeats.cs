using System.Collections.Concurrent;
using System.Threading.Channels;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Leadership;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// Collects this silo's session heartbeats and reports them to the sequencer, several times per tick. Each confirmed report renews the
/// <see cref="TreeLease"/>, and connections that it no longer covers are closed. A standalone silo sleeps while it has no heartbeats.
/// </summary>
internal sealed partial class SessionHeartbeats(
    ZNodeGrains grains,
    IGrainFactory factory,
    TreeFeed feed,
    TreeLease lease,
    IClusterNodes nodes,
    LeadershipCache rows,
    ZNodeOptions options,
    IHostApplicationLifetime host,
    TimeProvider time,
    ILogger<SessionHeartbeats> logger
) : BackgroundService
{
    private const int RoundsPerTick = 4;
    private const int RoundsPerTimeoutMin = 8;
    private const int IntervalMsMax = 500;

    /// <summary>After this, the next report is sent. A later response still renews the lease.</summary>
    private static readonly TimeSpan ResponseWaitMax = TimeSpan.FromSeconds(1);

    /// <summary>How often a persistent failure is logged.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(30);

    // Longer than a failover takes.
    private static readonly TimeSpan OutagePatience = TimeSpan.FromSeconds(20);

    // The sessions with a heartbeat not yet reported, and the heartbeats whose callers wait. Any thread may add to them.
    private readonly ConcurrentDictionary<SessionId, bool> _touched = new();
    private readonly ConcurrentQueue<AwaitedHeartbeat> _awaited = new();

    // Holds an item after a session was added to _touched.
    private readonly Channel<bool> _added = Channel.CreateBounded<bool>(1);

    // Holds an item when a round is due.
    private readonly Channel<bool> _due = Channel.CreateBounded<bool>(1);

    // See ITreeLeaseGrain.Report. Accessed only by the background loop, like the next four fields.
    private Guid _series = Guid.NewGuid();
    private long _contactTimestamp = time.GetTimestamp();
    private bool _hadContact;

    // The last failure logged, and when; null after a success.
    private string? _loggedReason;
    private long _loggedAt;

    // The node that the last report was for.
    private volatile int _reportedTo;
    private volatile bool _isOutage;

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

    /// <summary>
    /// Reports a heartbeat at once, and waits for the sequencer, also through a failover. After a success, the session lasts for its
    /// timeout from the time of this call.
    /// </summary>
    public Task<ZNodeReply> ConfirmAsync(ZNodeCaller caller)
    {
        var heartbeat = new AwaitedHeartbeat(caller);
        _awaited.Enqueue(heartbeat);
        _added.Writer.TryWrite(true);
        ReportNow();
        return heartbeat.Task;
    }

    /// <summary>Starts the next round without waiting for the timer.</summary>
    public void ReportNow() => _due.Writer.TryWrite(true);

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        int intervalMs = Math.Min(options.TickTimeMs / RoundsPerTick, options.SessionTimeoutMsMin / RoundsPerTimeoutMin);
        var interval = TimeSpan.FromMilliseconds(Math.Clamp(intervalMs, 2, IntervalMsMax));
        using ITimer timer = time.CreateTimer(_ => OnTimer(), null, interval, interval);
        rows.Changed += OnRowChanged;
        try
        {
            while (await _due.Reader.ReadAsync(stoppingToken))
            {
                while (nodes is LoneNode && _touched.IsEmpty && _awaited.IsEmpty)
                {
                    timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                    await _added.Reader.ReadAsync(stoppingToken);
                    timer.Change(interval, interval);
                }
                await RunRoundAsync(stoppingToken);
            }
        }
        catch (OperationCanceledException)
        {
            // The silo is stopping.
        }
    }

    // Connections are closed here, because a round may be waiting for a sequencer that does not respond.
    private void OnTimer()
    {
        ReportNow();
        if (!(lease.IsServing && lease.Covers(options.SessionTimeoutMsMin)) && Connections.BreakLapsed() is > 0 and int count)
        {
            LogCutOff(logger, count);
        }
    }

    private void OnRowChanged(LeadershipRow row)
    {
        if (row.TopicId == TreePartition.TopicId && row.LeaderNode is { } leader && leader.Value != _reportedTo)
        {
            ReportNow();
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
        // Read first, so that the report has every heartbeat up to this time.
        long sent = time.GetTimestamp();
        List<AwaitedHeartbeat> awaited = [];
        while (_awaited.TryDequeue(out AwaitedHeartbeat? heartbeat))
        {
            awaited.Add(heartbeat);
            Touch(heartbeat.Caller.Session);
        }
        SessionId[] sessions = [.. _touched.Keys.Where(session => _touched.TryRemove(session, out _))];
        Task reporting = ReportAsync(sessions, awaited, sent);
        try
        {
            await reporting.WaitAsync(ResponseWaitMax, time, stoppingToken);
            (_contactTimestamp, _hadContact, _loggedReason, _isOutage) = (time.GetTimestamp(), true, null, false);
        }
#pragma warning disable CA1031 // A failed round or a cancelled call must not stop the loop. Every round fails during shutdown.
        catch (Exception exception) when (exception is not OperationCanceledException || !stoppingToken.IsCancellationRequested)
#pragma warning restore CA1031
        {
            reporting.Ignore();
            _series = Guid.NewGuid();
            _isOutage = !lease.IsServing && time.GetElapsedTime(_contactTimestamp) > OutagePatience;
            // The first silo of a cluster to start waits for the others, which MetadataStart reports.
            if (_hadContact || _isOutage || lease.IsServing)
            {
                Log(exception.Message);
            }
            Array.ForEach(sessions, Touch);
            bool isLost = host.ApplicationStopping.IsCancellationRequested || (nodes is LoneNode && reporting.IsFaulted);
            foreach (AwaitedHeartbeat heartbeat in awaited.Where(heartbeat => !heartbeat.Task.IsCompleted))
            {
                if (isLost || !lease.Covers(heartbeat.Caller.SessionTimeoutMs))
                {
                    heartbeat.TrySetResult(ZNodeReply.Refused(ZNodeError.ConnectionLoss, exception.Message));
                }
                else
                {
                    _awaited.Enqueue(heartbeat);
                }
            }
        }
    }

    private async Task ReportAsync(SessionId[] sessions, List<AwaitedHeartbeat> awaited, long sent)
    {
        ReportReply reply = await CallSequencerAsync(sessions);
        lease.Confirm(sent, reply.Committed);
        foreach (AwaitedHeartbeat heartbeat in awaited)
        {
            SessionId session = heartbeat.Caller.Session;
            heartbeat.TrySetResult(
                reply.Ended.Contains(session)
                    ? ZNodeReply.Refused(ZNodeError.SessionExpired, $"The session {session} has ended.", feed.Tree.Applied)
                    : new ZNodeReply()
            );
        }
    }

    private async Task<ReportReply> CallSequencerAsync(SessionId[] sessions)
    {
        NodeId node = grains.SequencerNode;
        _reportedTo = node.Value;
        if (nodes.Find(node) is null)
        {
            // Orleans would report each of these calls as an error.
            throw new SiloUnavailableException($"Node {node}, which led the znode tree, is not running.");
        }
        // A standalone silo needs no lease, because no other silo can become the sequencer.
        return nodes is LoneNode
            ? new ReportReply(Zxid.Zero, await grains.Sequencer.Touch(sessions))
            : await factory.GetGrain<ITreeLeaseGrain>(NodeKey.Of(node, IZNodeTreeGrain.TreeName)).Report(_series, sessions);
    }

    private void Log(string reason)
    {
        if (reason != _loggedReason || time.GetElapsedTime(_loggedAt) >= LogInterval)
        {
            (_loggedReason, _loggedAt) = (reason, time.GetTimestamp());
            LogFailed(logger, reason);
        }
    }

    [LoggerMessage(
        2432,
        LogLevel.Warning,
        "Closed {Count} znode connections, because this silo has lost contact with the leader of the znode tree. Their clients reconnect."
    )]
    private static partial void LogCutOff(ILogger logger, int count);

    [LoggerMessage(2431, LogLevel.Warning, "Session heartbeats did not reach the leader of the znode tree; retrying: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);

    private sealed class AwaitedHeartbeat(ZNodeCaller caller)
        : TaskCompletionSource<ZNodeReply>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public ZNodeCaller Caller => caller;
    }
}
