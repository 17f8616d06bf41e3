using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Brokers;

/// <summary>
/// Maintains this silo's session, its ephemeral broker znode and its candidacy for controller. Checks all three when one is lost, and
/// several times per session timeout. One per silo.
/// </summary>
internal sealed partial class BrokerRegistration : IAsyncDisposable
{
    /// <summary>Kafka's zookeeper.session.timeout.ms. Milliseconds.</summary>
    private const int SessionTimeoutMs = 18_000;

    private const int RoundsPerTimeout = 4;

    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// A joining silo can raise the number of replicas that the tree needs, which stops writes until they are in sync. The wait is short,
    /// because a cluster that cannot write at all, for example with full disks, must still serve reads.
    /// </summary>
    private static readonly TimeSpan StartLimit = TimeSpan.FromSeconds(10);

    private readonly ServiceTree _tree;
    private readonly MetadataStart _start;
    private readonly ControllerElection _election;
    private readonly NodeId _node;
    private readonly TimeProvider _time;
    private readonly Attempts _attempts;
    private readonly ILogger<BrokerRegistration> _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _wake = new(0, 1);
    private Task _running = Task.CompletedTask;

    // The current session, or null. Used only by the rounds, which never overlap, and by disposal after the last round.
    private SessionGrant? _session;

    public BrokerRegistration(
        ServiceTree tree,
        MetadataStart start,
        MetadataWatch watch,
        ControllerElection election,
        ClusterIdentity identity,
        TimeProvider time,
        Attempts attempts,
        ILogger<BrokerRegistration> logger
    )
    {
        _attempts = attempts;
        (_tree, _start, _election, _node, _time, _logger) = (tree, start, election, identity.NodeId, time, logger);
        watch.Changed += change =>
        {
            if (change.Type == WatchEventType.Deleted && change.Path is BrokerPaths.Controller || change.Path == BrokerPaths.Of(_node))
            {
                Wake();
            }
        };
        watch.Interrupted += Wake;
    }

    private ZNodeCaller Caller => ZNodeCaller.Service with { Session = _session!.Session };

    /// <summary>
    /// Registers the silo and keeps it registered until disposal. Completes when it is registered, or when the first attempts
    /// have failed. Later rounds then retry.
    /// </summary>
    public Task StartAsync(BrokerEndpoints endpoints)
    {
        Task first = TryAsync(() => _start.RetryAsync(() => RunRoundAsync(endpoints), StartLimit, _stopping.Token));
        // A silo may stop while it starts. Disposal then waits for the first round too, so that it can close that round's session.
        _running = Task.Run(async () =>
        {
            await first;
            await RunAsync(endpoints);
        });
        return first;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _election.Resign();
        if (_session is { } session)
        {
            _session = null;
            try
            {
                await _tree.RequestAsync(ZNodeCaller.Service, new CloseSessionOperation(session.Session)).WaitAsync(StopTimeout, _time);
            }
            catch (TimeoutException failure)
            {
                // The session will expire, and shutdown must continue.
                LogNotClosed(_logger, _node, session.Session, failure.Message);
            }
        }
    }

    private void Wake()
    {
        lock (_wake)
        {
            if (_wake.CurrentCount == 0)
            {
                _wake.Release();
            }
        }
    }

    private async Task RunAsync(BrokerEndpoints endpoints)
    {
        while (!_stopping.IsCancellationRequested)
        {
            using var round = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
            Task due = Task.Delay(
                TimeSpan.FromMilliseconds((_session?.TimeoutMs ?? SessionTimeoutMs) / RoundsPerTimeout),
                _time,
                round.Token
            );
            await Task.WhenAny(due, _wake.WaitAsync(round.Token));
            await round.CancelAsync();
            if (!_stopping.IsCancellationRequested)
            {
                await TryAsync(() => RunRoundAsync(endpoints));
            }
        }
    }

    private async Task TryAsync(Func<Task> round)
    {
        if (await _attempts.TryAsync(round) is { } reason && !_stopping.IsCancellationRequested)
        {
            LogFailed(_logger, _node, reason);
        }
    }

    private async Task RunRoundAsync(BrokerEndpoints endpoints)
    {
        await EnsureSessionAsync();
        await EnsureRegisteredAsync(endpoints);
        await _election.StandAsync(Caller);
    }

    private async Task EnsureSessionAsync()
    {
        if (_session is { } present)
        {
            if ((await _tree.ResumeSessionAsync(present.Session, present.Password, timeoutMs: null)).Error != ZNodeError.SessionExpired)
            {
                return;
            }
            LogLost(_logger, _node, present.Session);
            _session = null;
        }
        await EndLastLifeAsync();
        _session = Require(await _tree.RequestAsync(ZNodeCaller.Service, new OpenSessionOperation(SessionTimeoutMs, _node))).Session;
    }

    /// <summary>
    /// Closes the session of this silo's previous run. Only one process can hold the node's data directory, so any other session registered
    /// under this node id is stale.
    /// </summary>
    private async Task EndLastLifeAsync()
    {
        ZNodeReply left = await _tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(BrokerPaths.Of(_node)));
        if (left.IsOk && left.Stat!.Value.EphemeralOwner != SessionId.None)
        {
            await _tree.RequestAsync(ZNodeCaller.Service, new CloseSessionOperation(left.Stat.Value.EphemeralOwner));
        }
    }

    private async Task EnsureRegisteredAsync(BrokerEndpoints endpoints)
    {
        string path = BrokerPaths.Of(_node);
        if (!(await _tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(path))).IsOk)
        {
            byte[] data = BrokerNode.Write(endpoints, _time.GetUtcNow().ToUnixTimeMilliseconds());
            Require(await _tree.RequestAsync(Caller, new CreateOperation(path, data, AclEntry.ReadOnly, CreateMode.Ephemeral)));
            LogRegistered(_logger, _node, _session!.Session);
        }
    }

    private static ZNodeReply Require(ZNodeReply reply) =>
        reply.IsOk ? reply : throw new TreeRefusedException($"{reply.Error}: {reply.Message}");

    [LoggerMessage(2541, LogLevel.Information, "Node {Node} is registered in the znode tree, with session {Session}.")]
    private static partial void LogRegistered(ILogger logger, NodeId node, SessionId session);

    [LoggerMessage(2544, LogLevel.Information, "The session {Session} of node {Node} could not be closed and will expire: {Reason}")]
    private static partial void LogNotClosed(ILogger logger, NodeId node, SessionId session, string reason);

    [LoggerMessage(2542, LogLevel.Warning, "Node {Node} has lost its session {Session} and is opening a new one.")]
    private static partial void LogLost(ILogger logger, NodeId node, SessionId session);

    [LoggerMessage(2543, LogLevel.Warning, "Node {Node} could not be registered in the znode tree; retrying: {Reason}")]
    private static partial void LogFailed(ILogger logger, NodeId node, string reason);
}
