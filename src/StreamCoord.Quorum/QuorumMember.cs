using Microsoft.Extensions.Logging;
using StreamCoord.Quorum.Discovery;
using StreamCoord.Quorum.Network;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.State;
using StreamCoord.Quorum.Storage;

namespace StreamCoord.Quorum;

/// <summary>
/// Runs a <see cref="RaftNode"/> with a clock, a file and the network. Owns a thread for the file and one for timeouts, so that neither a
/// stalled disk nor a busy thread pool delays a heartbeat. Thread-safe.
/// </summary>
internal sealed partial class QuorumMember : QuorumNetwork.IReceiver, IAsyncDisposable
{
    private const int SaveRetryMs = 1_000;
    private const int RejoinMs = 2_000;

    private readonly QuorumFile _file;
    private readonly QuorumNetwork _network;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly long _startedAt;
    private readonly AutoResetEvent _saveNeeded = new(false);
    private readonly AutoResetEvent _dueEarlier = new(false);
    private readonly Task _threads;

    // Guards the fields below. Never held while waiting for I/O.
    private readonly Lock _lock = new();
    private readonly RaftNode _raft;
    private readonly PendingRequests _requests;
    private readonly Routes _routes = new();
    private long _saveNotBeforeMs;
    private long _wakeMs;
    private long _rejoinMs;
    private long _loggedTerm;
    private bool _isStopped;

    public QuorumMember(QuorumFile file, Save content, QuorumNetwork network, TimeProvider time, ILogger logger)
    {
        (_file, _network, _time, _logger, _startedAt) = (file, network, time, logger, time.GetTimestamp());
        _raft = new RaftNode(Id, content, new Random(network.Self.Process.GetHashCode()));
        _requests = new PendingRequests(_raft);
        network.Attach(this);
        network.Self = network.Self with { MemberId = Id, Store = Store, ClusterId = Store.ClusterId };
        _threads = Task.WhenAll(StartThread(SaveAll), StartThread(AdvanceWhenDue));
    }

    public Guid Id => _file.MemberId;

    public StoreIdentity Store => _file.Store;

    public IReadOnlyList<Member> Members => _raft.Log.Members;

    /// <summary>This member's copy, which may be out of date.</summary>
    public Snapshot Committed => _raft.Log.Committed;

    public bool HasLeader => _raft.Leader.HasValue;

    /// <summary>The leader's reply to the latest read; null before the first.</summary>
    public Message.ReadReply? LastStatus { get; private set; }

    private long NowMs => (long)_time.GetElapsedTime(_startedAt).TotalMilliseconds;

    /// <summary>Waits until <see cref="Committed"/> includes every write that completed before the call.</summary>
    /// <exception cref="QuorumUnavailableException">A majority of the voters did not respond.</exception>
    public Task<Message.ReadReply> SyncAsync() => Begin(() => _requests.ReadAsync(NowMs));

    /// <summary>Reads linearizably.</summary>
    /// <exception cref="QuorumUnavailableException">A majority of the voters did not respond.</exception>
    public async Task<StoreState> ReadAsync()
    {
        await SyncAsync().ConfigureAwait(false);
        return Committed.State;
    }

    /// <summary>
    /// Calls <paramref name="change"/> with the current state and commits the writes that it adds. Repeats both if one of the written rows
    /// changed meanwhile; rows that were only read are not checked.
    /// </summary>
    /// <exception cref="QuorumUnavailableException">The outcome is unknown, or the store is sealed.</exception>
    public async Task<T> UpdateAsync<T>(Func<StoreState, List<Write>, T> change)
    {
        for (StoreState state = await ReadAsync().ConfigureAwait(false); ; state = Committed.State)
        {
            List<Write> writes = [];
            T result = change(state, writes);
            if (writes.Count == 0)
            {
                return result;
            }
            if (state.IsSealed())
            {
                throw new QuorumUnavailableException(
                    "The cluster has moved to PostgreSQL. Restart the silo with StreamCoord:Cluster:MoveTo."
                );
            }
            var transaction = new Transaction(Guid.NewGuid(), state.Index, writes);
            if (await Begin(() => _requests.ProposeAsync(transaction, NowMs)).ConfigureAwait(false))
            {
                return result;
            }
        }
    }

    /// <summary>Commits the writes that <paramref name="change"/> computes, as <see cref="UpdateAsync"/> does.</summary>
    public Task WriteAsync(Func<StoreState, IEnumerable<Write>> change) =>
        UpdateAsync(
            (state, writes) =>
            {
                writes.AddRange(change(state));
                return true;
            }
        );

    /// <summary>Sends a member change once. The caller watches <see cref="Committed"/> for the outcome.</summary>
    public void Send(Guid to, Message change) => Step(() => _raft.Send(to, change));

    public void Receive(Envelope envelope, Hello lastHop) =>
        Step(() =>
        {
            if (lastHop.Store == Store && envelope.To == Id)
            {
                _routes.Heard(envelope.From, lastHop.MemberId, NowMs);
                Deliver(envelope);
            }
            else if (lastHop.Store == Store && envelope.From == lastHop.MemberId && Members.Any(member => member.Id == envelope.To))
            {
                _network.Send(envelope.To, envelope);
            }
        });

    public void Disconnected(Guid member) => Step(() => _raft.Disconnected(member, NowMs));

    public async ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            if (_isStopped)
            {
                return;
            }
            _isStopped = true;
            _requests.FailAll("The silo is stopping.");
        }
        _saveNeeded.Set();
        _dueEarlier.Set();
        await _threads;
        _saveNeeded.Dispose();
        _dueEarlier.Dispose();
    }

    private static Task StartThread(Action run) =>
        Task.Factory.StartNew(run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void AdvanceWhenDue()
    {
        while (true)
        {
            Step(RejoinIfLeaderless);
            long waitMs;
            lock (_lock)
            {
                if (_isStopped)
                {
                    return;
                }
                _wakeMs = _raft.DueMs;
                waitMs = Math.Max(0, _wakeMs - NowMs) + 1;
            }
            _dueEarlier.WaitOne(TimeSpan.FromMilliseconds(waitMs));
        }
    }

    private Task<T> Begin<T>(Func<Task<T>> request)
    {
        Task<T>? reply = null;
        Step(() => reply = request());
        return reply ?? throw new QuorumUnavailableException("The silo is stopping.");
    }

    // A silo that was removed while it was cut off must read the store again, if only to learn that it was declared dead.
    private void RejoinIfLeaderless()
    {
        if (!HasLeader && NowMs >= _rejoinMs && _network.Self is { IsRunning: true } self)
        {
            _rejoinMs = NowMs + RejoinMs;
            foreach (Member member in Members)
            {
                _raft.Send(member.Id, new Message.Join(self.Node, self.Address, Voters: 0));
            }
        }
    }

    // Gives the node an input, and then carries out everything that follows from it.
    private void Step(Action input)
    {
        lock (_lock)
        {
            if (_isStopped)
            {
                return;
            }
            input();
            long nowMs = NowMs;
            do
            {
                _raft.Advance(nowMs);
                _requests.Advance(nowMs);
            } while (DrainOutbox(nowMs));
            if (_raft.CanBeginSave && nowMs >= _saveNotBeforeMs)
            {
                _saveNeeded.Set();
            }
            if (_raft.Term != _loggedTerm && Members.FirstOrDefault(member => member.Id == _raft.Leader) is { } leader)
            {
                _loggedTerm = _raft.Term;
                LogLeader(leader.Node, _loggedTerm);
            }
            if (_raft.DueMs < _wakeMs)
            {
                _dueEarlier.Set();
            }
        }
    }

    // Returns true if a message was for this member, which may then have more to do.
    private bool DrainOutbox(long nowMs)
    {
        bool hasInput = false;
        while (_raft.Outbox.TryDequeue(out Envelope? envelope))
        {
            if (envelope.To == Id)
            {
                Deliver(envelope);
                hasInput = true;
                continue;
            }
            foreach (Guid hop in _routes.RelaysFor(envelope, Members, nowMs).Prepend(envelope.To))
            {
                _network.Send(hop, envelope);
            }
        }
        return hasInput;
    }

    private void Deliver(Envelope envelope)
    {
        _raft.Receive(envelope, NowMs);
        _requests.Receive(envelope.Message);
        LastStatus = envelope.Message as Message.ReadReply ?? LastStatus;
    }

    private void SaveAll()
    {
        bool wasDurable = true;
        while (_saveNeeded.WaitOne())
        {
            Save? save;
            lock (_lock)
            {
                if (_isStopped)
                {
                    return;
                }
                save = _raft.CanBeginSave ? _raft.BeginSave() : null;
            }
            if (save is not null)
            {
                wasDurable = TryWrite(save, wasDurable);
                Step(() =>
                {
                    _raft.EndSave(wasDurable, NowMs);
                    _saveNotBeforeMs = wasDurable ? 0 : NowMs + SaveRetryMs;
                });
            }
        }
    }

    private bool TryWrite(Save save, bool wasDurable)
    {
        try
        {
            _file.Write(save);
            if (!wasDurable)
            {
                LogWritable();
            }
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (wasDurable)
            {
                LogUnwritable(failure.Message);
            }
            return false;
        }
    }

    [LoggerMessage(7500, LogLevel.Information, "Node {Node} leads the quorum in term {Term}.")]
    private partial void LogLeader(int node, long term);

    [LoggerMessage(7501, LogLevel.Error, "quorum.log cannot be written, so this silo cannot vote. Free or repair the disk: {Reason}")]
    private partial void LogUnwritable(string reason);

    [LoggerMessage(7502, LogLevel.Information, "quorum.log is writable again.")]
    private partial void LogWritable();
}
