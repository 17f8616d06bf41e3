using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using StreamCoord.Events;
using StreamCoord.Grains.Brokers;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Topics;
using StreamCoord.Grains.ZNodes;
using StreamCoord.Problems;
using StreamCoord.ZNodes;

namespace StreamCoord.Grains.Apps;

/// <summary>
/// Serves all stored watches while this silo leads the znode tree, and saves how far they have come. One per silo.
/// </summary>
/// <remarks>
/// A former leader may continue for a moment. That needs no fence: it only repeats events, and what it saves is true, however old.
/// </remarks>
internal sealed class WatcherJob(
    ZNodeGrains leader,
    ServiceTree tree,
    MetadataWatch changes,
    WatcherStore store,
    WatchServices parts,
    ClusterIdentity identity,
    TreeMetrics metrics,
    ILogger<WatcherJob> logger,
    IEventLog? events = null
) : BackgroundJob(new(IntervalMs: 500), parts.Time, logger), IProblemSource
{
    private const int ProblemsMax = 10;

    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(5);

    /// <summary>Longer than a ping takes to show that an observer has gone, which is no problem.</summary>
    private static readonly TimeSpan FailurePatience = TimeSpan.FromMinutes(2);

    private static readonly ProblemKind Failing = new("watcher-failing", SubjectKinds.Cluster, "It gets no later changes until this ends.")
    {
        HasNames = true,
    };

    private readonly ProgressNode<WatchProgress> _node = new(tree, WatchProgress.Path, identity.ClusterId);

    // One step at a time. It guards the fields below; the dictionaries are also read for the problems.
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly ConcurrentDictionary<string, RunningWatch> _running = new();
    private readonly ConcurrentDictionary<string, (long Position, string Reason)> _unreadable = new();
    private bool _isServing;
    private WatchProgress _saved = WatchProgress.None;

    // The folder's last change when it was listed.
    private Zxid _listed;

    // When the watches were last marked, and a transaction at which all were known by then.
    private (long At, Zxid Zxid) _marked;

    private volatile bool _hasWatches;

    // 1 while a step for a change waits for its turn. Changed with Interlocked.
    private int _isDue;

    public IEnumerable<ClusterProblem> Problems =>
        _running
            .Select(each => (Name: each.Key, Trouble: DescribeFailure(each.Value)))
            .Concat(_unreadable.Select(each => (Name: each.Key, Trouble: (string?)$"A stored watch cannot be read: {each.Value.Reason}")))
            .Where(each => each.Trouble is not null)
            .Take(ProblemsMax)
            .Select(each =>
                Failing.Of(
                    identity.ClusterId,
                    $"{each.Trouble} Mend its app, or delete the watch if the app no longer needs it.",
                    $"znodes delete {ProblemKind.Escape(store.AbsolutePathOf(each.Name))}"
                )
            );

    protected override bool IsIdle => !_hasWatches;

    protected override Task StartAsync()
    {
        metrics.Meter.CreateObservableGauge(
            "streamcoord.znodes.stored_watches",
            () => _running.Count,
            "{watch}",
            "Watches of grains and observers that this silo serves."
        );
        Task started = base.StartAsync();
        changes.Changed += OnChanged;
        return started;
    }

    protected override async Task StopAsync(CancellationToken limit)
    {
        changes.Changed -= OnChanged;
        await base.StopAsync(limit);
        StopAll();
    }

    protected override async Task RunRoundAsync(CancellationToken stopping)
    {
        await _turn.WaitAsync(stopping);
        try
        {
            _isDue = 0;
            await StepAsync(stopping);
        }
        finally
        {
            // The silo has begun to stop, and this step may have started watches since.
            if (Interval is null)
            {
                StopAll();
            }
            _turn.Release();
        }
    }

    private string? DescribeFailure(RunningWatch watch) =>
        watch is { IsAbsent: false, Delivery.Failure: { } failure } && Time.GetElapsedTime(failure.Since) > FailurePatience
            ? $"A watcher of {watch.Stored.Path} keeps failing: {failure.Reason}"
            : null;

    // A new watch should not wait for the timer. If this step fails, the next round repeats it.
    private void OnChanged(WatchEvent change)
    {
        if (change.Path.StartsWith(BrokerPaths.Watchers, StringComparison.Ordinal) && Interlocked.Exchange(ref _isDue, 1) == 0)
        {
            Wake();
            Task.Run(() => RunRoundAsync(CancellationToken.None)).Ignore();
        }
    }

    private async Task StepAsync(CancellationToken stopping)
    {
        ZNodeReply folder = await tree.RequestAsync(ZNodeCaller.Service, new ExistsOperation(BrokerPaths.Watchers));
        _hasWatches = folder.Stat?.ChildCount > 0;
        bool serves = _hasWatches && leader.SequencerNode == identity.NodeId;
        if (serves != _isServing)
        {
            StopAll();
            (_isServing, _listed, _marked) = (false, Zxid.Zero, (Time.GetTimestamp(), Zxid.Zero));
            _saved = (serves ? await _node.ReadAsync() : null) ?? WatchProgress.None;
            _isServing = serves;
        }
        if (!serves)
        {
            return;
        }
        if (folder.Stat!.Value.Pzxid != _listed)
        {
            await ListAsync();
            _listed = folder.Stat.Value.Pzxid;
        }
        if (Time.GetElapsedTime(_marked.At) >= SaveInterval)
        {
            await SaveAsync(folder.Zxid);
            await RemoveGoneAsync(stopping);
        }
    }

    private async Task ListAsync()
    {
        HashSet<string> names = [.. await tree.ListAsync(BrokerPaths.Watchers)];
        foreach (string name in _running.Keys.Concat(_unreadable.Keys).Where(name => !names.Remove(name)))
        {
            _running.TryRemove(name, out RunningWatch? removed);
            _unreadable.TryRemove(name, out _);
            removed?.Dispose();
        }
        foreach (string name in names.Order(StringComparer.Ordinal))
        {
            ZNodeReply reply = await tree.RequestAsync(ZNodeCaller.Service, new GetDataOperation(WatcherStore.PathOf(name)));
            if (reply.Error != ZNodeError.NoNode)
            {
                Start(name, reply.IsOk ? reply : throw new TreeRefusedException($"The watch {name} could not be read: {reply.Message}"));
            }
        }
    }

    private void Start(string name, ZNodeReply znode)
    {
        long after = _saved.ResumeOf(name, znode.Stat!.Value.Czxid.Value);
        try
        {
            _running[name] = new RunningWatch(StoredWatcher.Read(znode.Data.GetValueOrDefault().Span), after, parts);
        }
        catch (Exception invalid) when (invalid is JsonException or ArgumentException)
        {
            _unreadable[name] = (after, invalid.Message);
        }
    }

    // The marks of the last time have passed through every watch that keeps up, so those need no entry of their own.
    private async Task SaveAsync(Zxid listedAt)
    {
        WatchProgress progress = WatchProgress.Of(
            _marked.Zxid.Value,
            _running
                .Select(each => KeyValuePair.Create(each.Key, each.Value.Delivery.Position))
                .Concat(_unreadable.Select(each => KeyValuePair.Create(each.Key, each.Value.Position)))
        );
        bool isKnown = _marked.Zxid != Zxid.Zero;
        _marked = (Time.GetTimestamp(), listedAt);
        foreach (RunningWatch watch in _running.Values.Where(watch => watch.Delivery.Position < listedAt.Value))
        {
            watch.Delivery.Mark();
        }
        if (isKnown && progress.IsNewerThan(_saved))
        {
            // For the version, which a write without a response or a former leader may have raised.
            await _node.ReadAsync();
            await _node.WriteAsync(progress);
            _saved = progress;
        }
    }

    private async Task RemoveGoneAsync(CancellationToken stopping)
    {
        foreach ((string name, RunningWatch watch) in _running.Where(each => each.Value.IsGone))
        {
            events?.Decided(SubjectKinds.ZNode, watch.Stored.Path, "Removed the watch of an observer that has not answered for an hour.");
            await store.RemoveAsync(name, stopping);
        }
    }

    private void StopAll()
    {
        foreach (RunningWatch watch in _running.Values)
        {
            watch.Dispose();
        }
        _running.Clear();
        _unreadable.Clear();
    }
}
