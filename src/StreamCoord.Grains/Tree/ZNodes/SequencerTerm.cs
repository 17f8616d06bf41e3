using Microsoft.Extensions.Logging;
using StreamCoord.Clocks;
using StreamCoord.Coordination.Sessions;
using StreamCoord.Coordination.Tree;
using StreamCoord.Grains.Recovery;
using StreamCoord.Grains.Replicas;
using StreamCoord.Grains.ZNodes.Inspection;
using StreamCoord.Partitions;
using StreamCoord.ZNodes;
using StreamCoord.ZNodes.Copies;

namespace StreamCoord.Grains.ZNodes;

/// <summary>
/// The sequencer's state for one leader epoch: in-flight transactions, sender sequence numbers and the session tracker. Transactions are
/// validated immediately and written by the <see cref="TermAppender"/>.
/// </summary>
/// <remarks>
/// Owns its batches and the tracker. Called only by the sequencer's grain, one turn at a time, so fields need no lock; methods may
/// interleave at awaits. A successful <see cref="SubmitAsync"/> is durable on the in-sync replicas. A failed append ends the term:
/// in-flight writes fail with <see cref="ZNodeError.ConnectionLoss"/>, and the log's epoch fences late writes.
/// </remarks>
internal sealed partial class SequencerTerm : IDisposable
{
    private readonly TransactionBatches _batches;
    private readonly Sequencer _sequencer;
    private readonly SessionTracker _tracker;
    private readonly SessionOwners _owners;
    private readonly SessionPassword _password;
    private readonly TermAppender _appender;
    private readonly TimeProvider _time;
    private readonly TreeMetrics _metrics;
    private readonly ILogger _logger;

    // The ordering state of each sender. Entries are kept until the term ends.
    private readonly Dictionary<Guid, SenderOrder> _senders = [];

    private SequencerTerm(Sequencer sequencer, TransactionBatches batches, ZNodeTree tree, TermContext context)
    {
        (_sequencer, _batches, _time) = (sequencer, batches, context.Time);
        _appender = new TermAppender(sequencer, batches, context.Leader, End);
        (_metrics, _logger) = (context.Metrics, context.Logger);
        _tracker = new SessionTracker(context.Options.TickTimeMs, _time.Read().SteadyMs);
        _owners = new SessionOwners(sequencer.Epoch);
        _password = new SessionPassword(tree.Secret!);
        lock (tree.Gate)
        {
            foreach ((SessionId session, int timeoutMs) in tree.Sessions)
            {
                _tracker.Add(
                    session,
                    context.SessionsBefore?.Contains(session) == true ? context.SessionsBefore.TimeoutMsOf(session) : timeoutMs
                );
            }
        }
    }

    /// <summary>The leader epoch.</summary>
    public LeaderEpoch Epoch => _sequencer.Epoch;

    /// <summary>True once the term no longer accepts writes.</summary>
    public bool HasEnded => _appender.HasEnded;

    /// <summary>The sessions and their current timeouts, for handover to the next term.</summary>
    public SessionTracker Sessions => _tracker;

    /// <summary>The newest transaction that is durable.</summary>
    public Zxid CommittedZxid => _appender.CommittedZxid;

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>
    /// Starts a term on a tree that has applied the whole log. The epoch record is durable on completion. If the log rejects the record,
    /// returns a null term and the error.
    /// </summary>
    public static async Task<(SequencerTerm? Term, ErrorCode Error, string? Message)> BeginAsync(TermContext context, TreeFeed feed)
    {
        LeaderEpoch epoch = context.Leader.Epoch;
        TransactionBatches batches;
        Sequencer sequencer;
        Zxid kept = feed.Tree.Applied;
        long? skipped = feed.HasLostHistoryBefore(epoch) ? LostHistory.SkippedSequenceNumbers(kept.Epoch, epoch) : null;
        // A newer epoch must not be applied between the check and the sequencer's creation.
        lock (feed.Tree.Gate)
        {
            if (feed.Tree.Applied >= Zxid.FirstOf(epoch))
            {
                return (null, ErrorCode.FencedLeaderEpoch, $"epoch {epoch} was fenced by a newer epoch.");
            }
            batches = new TransactionBatches();
            sequencer = new Sequencer(feed.Tree, context.Options, epoch, batches) { Guard = context.Guard };
        }
        sequencer.WriteEpochRecord(context.Time.GetUtcNow().ToUnixTimeMilliseconds(), SessionPassword.NewSecret(), skipped);
        using RecordData record = batches.Take();
        AppendReply reply = await context.Leader.AppendAsync(record);
        if (reply.Error != ErrorCode.None)
        {
            batches.Dispose();
            return (null, reply.Error, reply.Message);
        }
        if (skipped is not null)
        {
            LogGaveUp(context.Logger, kept, epoch);
        }
        await feed.WaitAppliedAsync(sequencer.LastZxid);
        return (new SequencerTerm(sequencer, batches, feed.Tree, context), ErrorCode.None, null);
    }

    /// <summary>Executes a batch of writes, in order with its sender's other batches.</summary>
    public async Task<WriteBatchReply> SubmitAsync(WriteBatch batch)
    {
        if (batch.Sender == Guid.Empty)
        {
            return await ExecuteAsync(batch);
        }
        if (batch.Term != Epoch || HasEnded)
        {
            return Lost(batch.Requests.Count);
        }
        Guid series = batch.Series == Guid.Empty ? batch.Sender : batch.Series;
        if (!_senders.TryGetValue(series, out SenderOrder? sender))
        {
            _senders.Add(series, sender = new SenderOrder());
        }
        await sender.WaitAsync(batch.Generation, batch.Number);
        return sender.TryTakeTurn(batch.Generation, batch.Number) ? await ExecuteAsync(batch) : Lost(batch.Requests.Count);
    }

    /// <inheritdoc cref="TermAppender.CommitAsync"/>
    public Task<bool> CommitAsync() => _appender.CommitAsync();

    /// <summary>Records heartbeats. Returns the sessions that no longer exist.</summary>
    public IReadOnlyList<SessionId> Touch(IReadOnlyList<SessionId> sessions) => [.. sessions.Where(session => !_tracker.Touch(session))];

    /// <summary>Lists the live sessions and their expiry times.</summary>
    public IReadOnlyList<SessionExpiry> ListExpiries()
    {
        DateTimeOffset now = _time.GetUtcNow();
        return [.. _tracker.List().Select(session => new SessionExpiry(session.Session, now.AddMilliseconds(session.LeftMs)))];
    }

    /// <summary>See <see cref="ICoordination.ResumeSessionAsync"/>.</summary>
    /// <remarks>
    /// A renegotiated timeout is not written to the log, but the next term on this silo inherits it. After a restart, a session has its
    /// original timeout until the client reconnects and renegotiates.
    /// </remarks>
    public async Task<ZNodeReply> ResumeAsync(SessionId session, ReadOnlyMemory<byte> password, int? timeoutMs)
    {
        if (!_password.IsOf(session, password.Span))
        {
            return ZNodeReply.Refused(ZNodeError.AuthFailed, $"Wrong password for session {session}.", CommittedZxid);
        }
        if (!_sequencer.IsAlive(session) || !_tracker.Touch(session))
        {
            return ZNodeReply.Refused(ZNodeError.SessionExpired, $"Session {session} has ended.", CommittedZxid);
        }
        if (timeoutMs is not { } asked)
        {
            return new ZNodeReply { Zxid = CommittedZxid, Session = Grant(session, _tracker.TimeoutMsOf(session), SessionOwners.Nobody) };
        }
        EndIfExhausted();
        if (HasEnded)
        {
            return Lost(1).Replies[0];
        }
        ZNodeReply moved = _sequencer.Move(session, _tracker.TimeoutMsOf(session), NowMs);
        if (!moved.IsOk)
        {
            End(moved.Message);
            return moved;
        }
        _tracker.Add(session, _sequencer.NegotiateTimeoutMs(asked));
        SessionGrant grant = Grant(session, _tracker.TimeoutMsOf(session), _owners.Take(session, moved.Zxid));
        return await CommitAsync() ? moved with { Session = grant } : Lost(1).Replies[0];
    }

    /// <summary>Closes expired sessions.</summary>
    public Task ExpireAsync(SessionClients? clients = null)
    {
        List<SessionId> expired = [];
        foreach (SessionId session in _tracker.Advance(_time.Read().SteadyMs))
        {
            ZNodeReply reply = _sequencer.Execute(ZNodeCaller.Service, new CloseSessionOperation(session), NowMs);
            if (reply.IsOk)
            {
                _owners.Forget(session);
                _metrics.Expired();
                LogExpired(_logger, session, reply.Zxid);
                expired.Add(session);
            }
        }
        if (expired.Count > 0)
        {
            clients?.RecordExpiryAsync(expired, CommitAsync).Ignore();
        }
        return CommitAsync();
    }

    /// <summary>Executes the steps of a copy up to the first that fails, and returns the last reply.</summary>
    public async Task<ZNodeReply> CopyAsync(string copy, IReadOnlyList<CopyStep> steps)
    {
        EndIfExhausted();
        var reply = new ZNodeReply { Zxid = _sequencer.LastZxid };
        for (int i = 0; i < steps.Count && reply.IsOk && !HasEnded; i++)
        {
            reply = _sequencer.Copy(copy, steps[i], _time.Read());
        }
        if (reply.Error == ZNodeError.ConnectionLoss)
        {
            End(reply.Message);
        }
        return await CommitAsync() ? reply : Lost(1).Replies[0];
    }

    /// <inheritdoc cref="Sequencer.FindAbandonedImport"/>
    public string? FindAbandonedImport() => _sequencer.FindAbandonedImport(_time.Read());

    /// <summary>Deletes expired container and TTL znodes.</summary>
    public Task ReapAsync(IReadOnlyList<string> paths)
    {
        foreach (string path in paths)
        {
            _sequencer.Reap(path, _time.Read());
        }
        return CommitAsync();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        End(null);
        _batches.Dispose();
    }

    private async Task<WriteBatchReply> ExecuteAsync(WriteBatch batch)
    {
        EndIfExhausted();
        if (HasEnded)
        {
            return Lost(batch.Requests.Count);
        }
        var replies = new ZNodeReply[batch.Requests.Count];
        long nowMs = NowMs;
        int refused = 0;
        for (int i = 0; i < replies.Length; i++)
        {
            WriteRequest request = batch.Requests[i];
            replies[i] = _owners.Admits(request.Caller.Session, request.Caller.Owner)
                ? Finish(_sequencer.Execute(request.Caller, request.Operation, nowMs), request)
                : Moved(request.Caller.Session, _sequencer.LastZxid);
            if (replies[i].Error == ZNodeError.ConnectionLoss)
            {
                End(replies[i].Message);
                return Lost(replies.Length);
            }
            refused += replies[i].IsOk ? 0 : 1;
        }
        _metrics.Decided(replies.Length, refused);
        WarnOfQuotas();
        return await CommitAsync() ? new WriteBatchReply(replies) : Lost(replies.Length);
    }

    private ZNodeReply Finish(ZNodeReply reply, WriteRequest request)
    {
        if (request.Caller.Session != SessionId.None)
        {
            _tracker.Touch(request.Caller.Session);
        }
        if (!reply.IsOk)
        {
            if (reply.Error == ZNodeError.SessionExpired)
            {
                _owners.Forget(request.Caller.Session);
            }
            return reply;
        }
        if (request.Operation is CloseSessionOperation close)
        {
            _tracker.Remove(close.Session);
            _owners.Forget(close.Session);
        }
        if (reply.Session is { } opened)
        {
            _tracker.Add(opened.Session, opened.TimeoutMs);
            return reply with { Session = Grant(opened.Session, opened.TimeoutMs, _owners.Take(opened.Session, reply.Zxid)) };
        }
        return reply;
    }

    private void EndIfExhausted()
    {
        if (_sequencer.IsExhausted)
        {
            End("The epoch's zxid counter is exhausted.");
        }
    }

    private void WarnOfQuotas()
    {
        foreach (string warning in _sequencer.TakeQuotaWarnings())
        {
            LogQuota(_logger, warning);
        }
    }

    private SessionGrant Grant(SessionId session, int timeoutMs, long owner) =>
        new(session, _password.Of(session), timeoutMs) { Owner = owner };

    internal static ZNodeReply Moved(SessionId session, Zxid zxid) =>
        ZNodeReply.Refused(ZNodeError.SessionMoved, $"Session {session} has moved to another connection.", zxid);

    // The reason is null when the grain disposes the term.
    private void End(string? reason)
    {
        if (!HasEnded)
        {
            _appender.End();
            if (reason is not null)
            {
                LogEnded(_logger, Epoch, reason);
            }
            foreach (SenderOrder sender in _senders.Values)
            {
                sender.ReleaseAll();
            }
        }
    }

    internal static WriteBatchReply Lost(int count)
    {
        ZNodeReply lost = ZNodeReply.Refused(
            ZNodeError.ConnectionLoss,
            "The outcome is not known: the znode log could not be written. Check the state before retrying."
        );
        return new WriteBatchReply([.. Enumerable.Repeat(lost, count)]);
    }

    [LoggerMessage(2411, LogLevel.Information, "Session {Session} has expired at zxid {Zxid}.")]
    private static partial void LogExpired(ILogger logger, SessionId session, Zxid zxid);

    [LoggerMessage(
        2419,
        LogLevel.Warning,
        "The znode tree has given up any changes after zxid {Kept}, and continues in epoch {Epoch}. All sessions have ended."
    )]
    private static partial void LogGaveUp(ILogger logger, Zxid kept, LeaderEpoch epoch);

    [LoggerMessage(2413, LogLevel.Warning, "Quota exceeded: {Warning}")]
    private static partial void LogQuota(ILogger logger, string warning);

    [LoggerMessage(2412, LogLevel.Warning, "Sequencer epoch {Epoch} ended: {Reason}")]
    private static partial void LogEnded(ILogger logger, LeaderEpoch epoch, string reason);
}

/// <summary>The services that a term uses.</summary>
/// <param name="Leader">The leadership of the tree's log.</param>
/// <param name="Options">The tree's options.</param>
/// <param name="Time">The clock.</param>
/// <param name="Metrics">The metrics.</param>
/// <param name="Logger">The logger.</param>
/// <param name="SessionsBefore">The previous term's sessions, if it ran on this silo. They carry timeouts that are not in the log.</param>
internal sealed record TermContext(
    LeaderTerm Leader,
    ZNodeOptions Options,
    TimeProvider Time,
    TreeMetrics Metrics,
    ILogger Logger,
    SessionTracker? SessionsBefore
)
{
    /// <summary>Authorizes changes to the service's znodes; null if access control is disabled.</summary>
    public IChangeGuard? Guard { get; init; }
}
