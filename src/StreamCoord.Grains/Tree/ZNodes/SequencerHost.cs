using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Coordination.Sessions;
using StreamCoord.Grains.Cluster;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.ZNodes.Inspection;
using StreamCoord.Partitions;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes;

/// <summary>Starts a term of the sequencer when one is needed, and passes calls to it. Contains no znode logic.</summary>
/// <remarks>
/// Runs on the leader of the tree's log; a term can start only there. Called one turn at a time, so fields need no lock. Interleaved calls
/// share <c>_term</c> and <c>_beginning</c>, which change only between awaits. A second instance is harmless: its term has a different
/// epoch, the log accepts only the newest, and a response that needs no append waits for the leader's lease.
/// </remarks>
internal sealed partial class SequencerHost(
    IGrainFactory grains,
    TreeFeed feed,
    TreeLog treeLog,
    IClusterNodes nodes,
    ZNodeOptions options,
    TreeMetrics metrics,
    ServiceZNodeGuard guard,
    IHostApplicationLifetime host,
    TimeProvider time,
    ILogger<ZNodeTreeGrain> logger,
    SessionClients? clients = null
)
{
    private const int ReapedMax = 10_000;

    /// <summary>Long enough for live replicas to catch up.</summary>
    private static readonly TimeSpan CatchUpLimit = TimeSpan.FromSeconds(5);

    // The latest term, which may have ended. Null before the first one.
    private SequencerTerm? _term;

    // The leadership of _term, and the reports that it has received. Set together with it.
    private LeaderTerm? _leader;
    private SiloReports? _reports;

    // The term start in progress, shared by concurrent callers; otherwise null.
    private Task<SequencerTerm>? _beginning;

    /// <summary>
    /// A granted epoch that is still unused because too few replicas are in sync. The next attempt reuses it, because each new epoch would
    /// interrupt the replicas that are catching up.
    /// </summary>
    private TermReply? _waiting;

    // The removal of abandoned imports. It runs beside the timer, which must keep ticking.
    private Task _discarding = Task.CompletedTask;

    private IPartitionGrain Partition => grains.GetGrain<IPartitionGrain>(new TopicPartition(IZNodeTreeGrain.TreeName, 0).ToString());

    public async Task<LeaderEpoch> GetTermAsync()
    {
        // A term learns that it was fenced only when it writes, and no silo sends writes to a term that its tree has left behind.
        if (_term is { HasEnded: false } term && feed.Tree.Applied >= Zxid.FirstOf(new LeaderEpoch(term.Epoch.Value + 1)))
        {
            term.Dispose();
        }
        return (await EnsureTermAsync()).Epoch;
    }

    public Task<WriteBatchReply> SubmitAsync(WriteBatch batch)
    {
        return _term is { HasEnded: false } term && _leader!.HoldsLease ? term.SubmitAsync(batch) : SubmitUnconfirmedAsync(batch);
    }

    /// <inheritdoc cref="IZNodeTreeGrain.Sync"/>
    /// <remarks>
    /// Waits for all sequenced transactions, as ZooKeeper does. Silos may apply a transaction before this class receives its
    /// acknowledgement, so a client may already have read it.
    /// </remarks>
    public async Task<Zxid> SyncAsync()
    {
        while (true)
        {
            SequencerTerm term = await ConfirmAsync(term => term);
            if (await term.CommitAsync())
            {
                return term.CommittedZxid;
            }
        }
    }

    public Task<IReadOnlyList<SessionId>> TouchAsync(IReadOnlyList<SessionId> sessions) => ConfirmAsync(term => term.Touch(sessions));

    /// <inheritdoc cref="ITreeLeaseGrain.Report"/>
    public async Task<ReportReply> ReportAsync(Guid series, IReadOnlyList<SessionId> sessions)
    {
        try
        {
            return await ConfirmAsync(term =>
            {
                _reports!.Record(series, time.Read().SteadyMs);
                return new ReportReply(term.CommittedZxid, term.Touch(sessions));
            });
        }
        catch (CoordinationUnavailableException) when (_term is not { HasEnded: false } && treeLog.HoldsLease)
        {
            // No term can begin, for example because the disks are full. Reads are current, and no session expires before the next term.
            return new ReportReply(feed.Tree.Applied, []);
        }
    }

    public Task<IReadOnlyList<SessionExpiry>> ListExpiriesAsync() => ConfirmAsync(term => term.ListExpiries());

    // A resumption fences the session's other connections, so it must not run before the lease shows that it can succeed.
    public async Task<ZNodeReply> ResumeSessionAsync(SessionId session, ReadOnlyMemory<byte> password, int? timeoutMs) =>
        await (await ConfirmAsync(term => term)).ResumeAsync(session, password, timeoutMs);

    public async Task<ZNodeReply> CopyAsync(string copy, CopyStep[] steps) =>
        await (await ConfirmAsync(term => term)).CopyAsync(copy, steps);

    public async Task RaiseEpochAsync(LeaderEpoch above)
    {
        while (await EnsureTermAsync() is var term && term.Epoch <= above)
        {
            await treeLog.RaiseEpochAsync(above);
            term.Dispose();
        }
    }

    /// <summary>
    /// Closes expired sessions. Call it twice per tick, also while idle: the tracker detects a pause by the calls that it misses.
    /// </summary>
    public Task TickAsync() => RunTimerAsync(ExpireAsync);

    /// <summary>Deletes the containers and TTL znodes that are due.</summary>
    public Task CheckContainersAsync() => RunTimerAsync(ReapAsync);

    public void EndTerm() => _term?.Dispose();

    // A refused write appends nothing, so only the lease shows that it was checked against the current tree.
    private async Task<WriteBatchReply> SubmitUnconfirmedAsync(WriteBatch batch)
    {
        SequencerTerm term = await EnsureTermAsync();
        LeaderTerm leader = _leader!;
        WriteBatchReply reply = await term.SubmitAsync(batch);
        bool isConfirmed =
            reply.Replies is [{ Error: ZNodeError.ConnectionLoss }, ..]
            || (leader.Epoch == term.Epoch && await leader.AwaitLeaseAsync(time));
        return isConfirmed ? reply : SequencerTerm.Lost(batch.Requests.Count);
    }

    // Returns a result of the term once the lease shows that no other silo was the sequencer then. A lapsed lease does not end the term:
    // usually only a follower has failed, and a new term would fail the writes in flight.
    private async Task<T> ConfirmAsync<T>(Func<SequencerTerm, T> ask)
    {
        while (true)
        {
            SequencerTerm term = await EnsureTermAsync();
            if (term.HasEnded)
            {
                continue;
            }
            (LeaderTerm leader, T result) = (_leader!, ask(term));
            if (await leader.AwaitLeaseAsync(time))
            {
                return result;
            }
            if (!leader.HasEnded)
            {
                throw new CoordinationUnavailableException(
                    $"Node {nodes.Self} cannot reach the other replicas of the znode tree, so another node may be its leader. Retry."
                );
            }
            term.Dispose();
        }
    }

    private async Task<SequencerTerm> EnsureTermAsync()
    {
        if (_term is { HasEnded: false } term)
        {
            return term;
        }
        Task<SequencerTerm> beginning = _beginning ??= BeginTermAsync();
        try
        {
            return await beginning;
        }
        finally
        {
            if (ReferenceEquals(_beginning, beginning))
            {
                _beginning = null;
            }
        }
    }

    private async Task<SequencerTerm> BeginTermAsync()
    {
        _term?.Dispose();
        // A leader does not describe its log until enough replicas are in sync, which is what the unused epoch waits for.
        if (
            _waiting is { } waiting
            && await Partition.Describe() is { Error: not ErrorCode.OffsetNotAvailable } log
            && log.LeaderEpoch != waiting.Epoch
        )
        {
            // Another silo has been leader since, and may have truncated the log below the offset this epoch waits for.
            _waiting = null;
        }
        TermReply granted = _waiting ?? await Partition.BeginTerm();
        _waiting = null;
        if (granted.Error != ErrorCode.None)
        {
            throw new CoordinationUnavailableException($"The znode log cannot accept writes: {granted.Message}");
        }
        await feed.Loaded;
        await AwaitCommittedAsync(granted);
        if (treeLog.FindTerm() is not { } leader || leader.Epoch != granted.Epoch)
        {
            throw new CoordinationUnavailableException("The znode tree cannot accept writes: the leader of its log is changing. Retry.");
        }
        var context = new TermContext(leader, options, time, metrics, logger, _term?.Sessions) { Guard = guard };
        (SequencerTerm? term, ErrorCode error, string? message) = await SequencerTerm.BeginAsync(context, feed);
        _waiting = error == ErrorCode.NotEnoughReplicas ? granted : null;
        _term = term ?? throw new CoordinationUnavailableException($"The znode tree cannot accept writes: {message} Retry.");
        (_leader, _reports) = (leader, new SiloReports(time.Read().SteadyMs, options.SessionTimeoutMsMax));
        term.Sessions.DelaysExpiry = nodes is LoneNode ? null : MayBeServed;
        LogBegun(logger, granted.Epoch);
        return _term;
    }

    private bool MayBeServed(SessionId session, long dueMs)
    {
        if (!_reports!.MayBeServed(_term!.Sessions.TimeoutMsOf(session), dueMs, time.Read().SteadyMs))
        {
            return false;
        }
        // A silo renews its own session here, and not through reports. Keeping it would only delay the next controller.
        string brokers = $"{options.ServiceRoot.ToAbsolute("/brokers/ids")}/";
        lock (feed.Tree.Gate)
        {
            return !feed.Tree.EphemeralPathsOf(session).Any(path => path.StartsWith(brokers, StringComparison.Ordinal));
        }
    }

    // Too few replicas may be in sync to commit the log end. Stop waiting at shutdown, because pending calls would block it.
    private async Task AwaitCommittedAsync(TermReply granted)
    {
        using var limit = new CancellationTokenSource(CatchUpLimit, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, host.ApplicationStopping);
        try
        {
            await feed.WaitOffsetAsync(granted.EndOffset).WaitAsync(ended.Token);
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            _waiting = granted;
            throw new CoordinationUnavailableException(
                "The znode tree cannot accept writes: too few replicas of its log are in sync. Start the missing silos and retry."
            );
        }
    }

    private async Task ExpireAsync()
    {
        SequencerTerm term = await EnsureTermAsync();
        if (!_leader!.HoldsLease)
        {
            // Silos refuse their clients meanwhile, so each session gets its full timeout afterwards.
            term.Sessions.RestartAll();
            return;
        }
        await term.ExpireAsync(clients);
        if (_discarding.IsCompleted && term.FindAbandonedImport() is { } import)
        {
            LogDiscarding(logger, import);
            _discarding = RunTimerAsync(() => DiscardAsync(term, import));
        }
    }

    private async Task DiscardAsync(SequencerTerm term, string import)
    {
        while (await term.CopyAsync(import, [new DiscardImport()]) is { IsOk: true } reply)
        {
            await feed.WaitAppliedAsync(reply.Zxid);
        }
    }

    private async Task ReapAsync()
    {
        IReadOnlyList<string> due;
        lock (feed.Tree.Gate)
        {
            due = feed.Tree.FindReapable(time.Read(), ReapedMax);
        }
        if (due.Count > 0)
        {
            SequencerTerm term = await EnsureTermAsync();
            await term.ReapAsync(due);
        }
    }

    private static async Task RunTimerAsync(Func<Task> action)
    {
        try
        {
            await action();
        }
        catch (Exception exception) when (exception is CoordinationUnavailableException or OperationCanceledException)
        {
            // The next tick retries. The log failure was already reported at its source.
        }
    }

    [LoggerMessage(2421, LogLevel.Information, "Sequencer epoch {Epoch} started.")]
    private static partial void LogBegun(ILogger logger, LeaderEpoch epoch);

    [LoggerMessage(2422, LogLevel.Warning, "The import {Import} did not finish. Its znodes were never visible, and are being deleted.")]
    private static partial void LogDiscarding(ILogger logger, string import);
}
