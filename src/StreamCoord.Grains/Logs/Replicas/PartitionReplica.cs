using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Replication;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// This silo's replica of one partition. The state machines <see cref="LeaderReplica"/> and <see cref="FollowerReplica"/> make the
/// decisions; this class and its parts connect them to the log, the leadership table, the network and the clock.
/// </summary>
/// <remarks>
/// Thread-safe. <see cref="ReplicaState"/> has the states and their transitions. This class shows them, passes news from the table, the log
/// and the followers to them, and gives features the <see cref="LeaderTerm"/>. Each other job is in one part.
/// </remarks>
internal sealed class PartitionReplica : ILogOwner, IDisposable
{
    private readonly ReplicaState _state;
    private readonly ReplicaContext _context;
    private readonly ReplicaRecovery _recovery;
    private readonly LeaderPushes _pushes;
    private readonly OnlyCopy _onlyCopy;
    private readonly TickSlot _slot;

    // What features hold of the current term; null until one asks. Set under the state's lock, and cleared atomically.
    private LeaderTerm? _term;

    /// <summary>Creates the replica as a follower.</summary>
    /// <param name="row">The partition's row, read after this process started.</param>
    /// <param name="log">The replica's log.</param>
    /// <param name="unused">The epochs that this process has claimed but not used.</param>
    /// <param name="context">The silo's shared replication services.</param>
    /// <param name="isInternal">Whether the topic is internal.</param>
    /// <param name="committed">What was stored as committed before the restart.</param>
    public PartitionReplica(
        LeadershipRow row,
        PartitionLog log,
        UnusedEpochs unused,
        ReplicaContext context,
        bool isInternal,
        CommitMark committed
    )
    {
        (Log, _context) = (log, context);
        var view = new ReplicaLogView(log);
        _slot = new TickSlot(this, context.Ticks);
        _pushes = new LeaderPushes(this, context);
        _state = new ReplicaState(row, log, view, context, _pushes, _slot, isInternal, committed);
        _recovery = new ReplicaRecovery(_state, log);
        _onlyCopy = new OnlyCopy(log, committed, context);
        Impairment = new Impairment(log, context);
        Admission = new ReplicaAdmission(_state, log, context);
        var claims = new LeadershipClaims(this, unused, view, context);
        Leadership = new ReplicaLeadership(_state, log, _recovery, claims, _onlyCopy, Impairment, Doubts, context);
        Incoming = new IncomingPushes(_state, log, _recovery, Impairment, context);
        Ticker = new ReplicaTicker(_state, log, _pushes, _slot, context);
        log.Attach(this);
        (log.Settings.IsOnlyReplica, log.Settings.AwaitsConfig) = (row.HasOneCopy, !isInternal);
        if (!row.HasOneCopy)
        {
            log.Replication.CommitLimit = Offset.Zero;
        }
    }

    /// <summary>The replica's log.</summary>
    public PartitionLog Log { get; }

    /// <summary>Decides whether a read or an append may be served. For the paths of clients' requests.</summary>
    public ReplicaAdmission Admission { get; }

    /// <summary>Takes over and hands over the leadership. For the registry, and for callers that need a leader.</summary>
    public ReplicaLeadership Leadership { get; }

    /// <summary>Applies a leader's pushes. Only for the registry.</summary>
    public IncomingPushes Incoming { get; }

    /// <summary>Runs the periodic work. Only for the loop of ticks.</summary>
    public ReplicaTicker Ticker { get; }

    /// <summary>Handles disk failures and corruption.</summary>
    public Impairment Impairment { get; }

    /// <summary>The transactions whose outcome the log may have lost. Valid while this replica leads.</summary>
    public DoubtedTransactions Doubts { get; } = new();

    /// <summary>The topic id.</summary>
    public TopicId TopicId => Row.TopicId;

    /// <summary>The partition index.</summary>
    public int Partition => Row.Partition;

    /// <summary>True for an internal topic.</summary>
    public bool IsInternal => _state.IsInternal;

    /// <summary>The newest known leadership row.</summary>
    public LeadershipRow Row => _state.Row;

    /// <summary>True while this replica is the leader, even if it cannot serve requests.</summary>
    public bool IsLeading => _state.IsLeading;

    /// <summary>True if this replica is the leader, or the row names it as the current or initial leader.</summary>
    public bool MayLead =>
        IsLeading || Row is { } row && (row.LeaderNode is null ? row.InSync.Members[0] == Self : row.LeaderNode == Self.Node);

    /// <summary>True once the topic was deleted or the replica was reassigned to another node.</summary>
    public bool IsRemoved => _state.IsRemoved;

    /// <summary>The topic's configuration.</summary>
    public TopicSettings Settings => _state.Settings;

    /// <summary>True if the topic's current configuration has been applied.</summary>
    public bool IsConfigured => _state.Config == ConfigState.Current;

    /// <summary>
    /// The in-sync replicas required for <c>acks=all</c>: <c>min.insync.replicas</c>, capped at the replica count as in Kafka 4, or a
    /// majority if the commit rule needs more.
    /// </summary>
    public int InSyncMin => _state.Options.InSyncMin;

    /// <summary>The number of replicas that are in sync whether or not the pending change succeeds.</summary>
    public int CertainInSyncCount => _state.Leader?.CertainCount ?? Row.InSync.Members.Count;

    /// <summary>True while a shared lease replaces this replica's heartbeats and ticks.</summary>
    public bool IsIdle => _slot.IsSkipped;

    /// <inheritdoc cref="ReplicaState.InSync"/>
    public InSyncSet InSync => _state.InSync;

    /// <inheritdoc cref="ReplicaState.CommittedKnown"/>
    public Task CommittedKnown => _state.CommittedKnown;

    /// <inheritdoc cref="ReplicaState.Committed"/>
    public CommitMark Committed => _state.Committed;

    /// <inheritdoc cref="ReplicaState.IsVerified"/>
    public bool IsVerified => _state.IsVerified;

    /// <inheritdoc cref="ReplicaState.IsFull"/>
    public bool IsFull => _state.IsFull;

    /// <inheritdoc cref="ReplicaState.NeedsTable"/>
    public bool NeedsTable => _state.NeedsTable;

    /// <summary>What this replica must still have after a restart.</summary>
    public CommitMark Checkpoint => Row.HasOneCopy ? _onlyCopy.ReadMark() : Committed;

    /// <inheritdoc cref="OnlyCopy.HasLostRecords"/>
    public bool HasLostEnd => _onlyCopy.HasLostRecords(Row);

    // A learner is never in sync, so it counts as present while its silo runs.
    bool ILogOwner.IsReplicaAway => !_context.Rows.Roles.IsFullyInSync(Row) || Row.Replicas.Any(_context.IsOffline);

    // If a majority commits, a replica that is in sync may lack committed records.
    long ILogOwner.UnnoticedLagMs => Row.InSync.LaggingMax > 0 ? 2L * _state.Options.LagMsMax : 0;

    bool ILogOwner.KeepsTombstones => !IsInternal && _context.KeepsTombstones?.Invoke(TopicId) == true;

    private ReplicaId Self => _context.Self;

    /// <inheritdoc cref="TopicBindings.Allows"/>
    public bool IsOf(string topic) => _context.Rows.Bindings.Allows(TopicId, topic);

    /// <summary>
    /// The retriable error for a client's change while no configuration of the topic has arrived since the startup; otherwise null. With
    /// the defaults, the replica would accept what its topic refuses, such as an append to a mirror or from a fenced writer.
    /// </summary>
    public (ErrorCode Error, string Message)? CheckConfigured() =>
        IsInternal || _state.Config != ConfigState.Missing
            ? null
            : (ErrorCode.NotLeaderOrFollower, $"Node {Self} has not read the configuration of partition {Partition}'s topic yet. Retry.");

    /// <summary>Recovers the log and returns whether any record, committed or not, was written to it.</summary>
    public async ValueTask<bool> HasRecordsAsync()
    {
        await _recovery.RecoverAsync();
        return Log.EndOffset > Offset.Zero;
    }

    /// <summary>Returns the term in which this replica leads and its log accepts appends, or null.</summary>
    public LeaderTerm? FindTerm()
    {
        LeaderTerm? term;
        using (_state.Gate.Enter())
        {
            if (_state.Leader is not { } leader)
            {
                return null;
            }
            term = Volatile.Read(ref _term);
            if (term?.Epoch != leader.Epoch)
            {
                Interlocked.Exchange(ref _term, term = new LeaderTerm(this, leader.Epoch))?.End();
            }
        }
        // Checked after the term is stored, because the log's epoch ends without this lock.
        return Log.Epoch == term.Epoch ? term : null;
    }

    /// <summary>Runs <see cref="ReplicaLeadership.LeadAsync"/>, and returns the term.</summary>
    /// <exception cref="LeadershipRefusedException">Another replica is or may be the leader.</exception>
    public async Task<LeaderTerm> EnsureTermAsync()
    {
        await Leadership.LeadAsync(isNewTerm: false);
        return FindTerm() ?? throw new LeadershipRefusedException(NotLeading().Message);
    }

    /// <summary>Applies the topic's configuration. Only the silo's owner of configurations calls this.</summary>
    public void Configure(TopicSettings settings, bool isCurrent) => _state.Configure(settings, isCurrent);

    /// <inheritdoc cref="ReplicaState.See"/>
    public void See(LeadershipRow row) => _state.See(row);

    /// <inheritdoc cref="ReplicaState.TableConfirms"/>
    public void TableConfirms(LeadershipRow row, long sentMs) => _state.TableConfirms(row, sentMs);

    /// <summary>Handles the reply to an outgoing push, or its failure.</summary>
    public void PushEnded(OutgoingPush push, PushReply? reply, int window)
    {
        _pushes.Ended(push, reply);
        using (_state.Gate.Enter())
        {
            if (_state.Leader != push.Term)
            {
                return;
            }
            push.Term.LimitPushes(push.Plan.Node, window);
            if (reply is null)
            {
                push.Term.PushFailed(push.Plan, _context.Clock.NowMs);
            }
            else
            {
                push.Term.PushAnswered(push.Plan, reply, _context.Clock.NowMs);
            }
            _state.Settle();
        }
        _pushes.Continue(push.Plan.Node);
    }

    /// <summary>
    /// Stops the replica after a topic deletion or reassignment. It immediately stops replying to pushes. Completes when no operation in
    /// progress can change the log, so that a new owner can use it.
    /// </summary>
    public async Task RemoveAsync()
    {
        _state.Remove();
        EndTerm();
        _state.Wake();
        Log.Reads.RaiseSignal();
        await _state.Turn.WaitAsync();
        _state.Turn.Release();
    }

    /// <summary>Wakes the readers and ends the work of features, because the topic has lost its name. Replication continues.</summary>
    public void Interrupt()
    {
        EndTerm();
        Log.Reads.RaiseSignal();
    }

    void ILogOwner.OnMoved()
    {
        if (_state.Role == ReplicaRole.Leading)
        {
            _pushes.LogMoved();
        }
    }

    void ILogOwner.OnChanged() => _state.Wake();

    void ILogOwner.OnEpochEnded() => EndTerm();

    public void Dispose() => _state.Dispose();

    /// <summary>Makes the order of a set of replicas depend on their partitions alone, so that a simulation can be repeated.</summary>
    public override int GetHashCode() => HashCode.Combine(TopicId, Partition);

    /// <inheritdoc cref="ReplicaState.Wake"/>
    internal void Wake() => _state.Wake();

    /// <inheritdoc cref="CommitTimer.TakeIsLeaderSlow"/>
    internal bool TakeIsSlow() => Decide((leader, _) => leader is not null && _pushes.TakeIsLeaderSlow());

    /// <inheritdoc cref="ReplicaState.Decide"/>
    internal T Decide<T>(Func<LeaderReplica?, FollowerReplica?, T> decide) => _state.Decide(decide);

    /// <inheritdoc cref="ReplicaState.UnderGate"/>
    internal void UnderGate(Action<LeaderReplica> action) => _state.UnderGate(action);

    /// <inheritdoc cref="ReplicaState.NotLeading"/>
    internal (ErrorCode Error, string Message) NotLeading() => _state.NotLeading();

    private void EndTerm() => Interlocked.Exchange(ref _term, null)?.End();
}
