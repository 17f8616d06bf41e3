using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Replication;
using StreamCoord.Threads;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// This silo's replica of one partition. The state machines <see cref="LeaderReplica"/> and <see cref="FollowerReplica"/> make the
/// decisions; this class connects them to the log, the leadership table, the network and the clock.
/// </summary>
/// <remarks>
/// Thread-safe. The replica has at most one role at a time. A partition's only replica commits its log directly, bypassing replication.
/// </remarks>
internal sealed partial class PartitionReplica : ILogOwner, IDisposable
{
    // Guards the state machines and role changes. Never held during disk, network or database I/O.
    private readonly OrderedLock _gate = new(LockRank.Replica);

    // Serializes incoming pushes and epoch claims, including their I/O. Acquired before _gate.
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly ReplicaContext _context;
    private readonly ReplicaLogView _view;
    private readonly LeaderPushes _pushes;
    private readonly LeadershipClaims _claims;
    private readonly OnlyCopy _onlyCopy;

    // Completed once, when the high watermark is first known.
    private readonly TaskCompletionSource _committedKnown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The newest known row; its version only increases. Written under _gate, read without locking.
    private LeadershipRow _row;

    // Derived from _row and the log's config. Replaced under _gate.
    private ReplicationOptions _options;

    // Whether a configuration of the topic has been applied, and whether it is the current one. Written under _gate, read without locking.
    private volatile TopicSettings _settings;
    private volatile bool _hasConfig;
    private volatile bool _isConfigCurrent;

    // What features hold of the current term; null until one asks. Set under _gate, and cleared atomically.
    private LeaderTerm? _term;

    // The current term, or null if not the leader. Written and mutated under _gate; status properties read it without locking.
    private LeaderReplica? _leader;

    // The follower state; null whenever _leader is set. Written and mutated under _gate.
    private FollowerReplica? _follower;

    // Detects a stalled high watermark. Reset for each term. Guarded by _gate.
    private CommitWatch _commits;

    // Detects that the next in line does not take over. Guarded by _gate.
    private LeaderWatch _leaderWatch;

    // Set once the log is recovered. Not locked, so concurrent callers may each call Log.Files.RecoverAsync.
    private bool _isRecovered;

    // True while a row update is in flight, which allows only one. Set under _gate; cleared by that update without locking.
    private bool _isChanging;

    // True while leading with no other replicas, so reads and appends can skip the lock. Written under _gate.
    private volatile bool _isAlone;

    // True while leading with other replicas, which need pushes. Written under _gate.
    private volatile bool _hasFollowers;

    // Set under _gate and never cleared.
    private volatile bool _isRemoved;

    // True from ResignAsync until ResumeAsync; prevents claiming a new epoch. Not locked.
    private volatile bool _isHandedOver;

    // True while ReplicaTicks skips this replica. Interlocked. Set before the state is checked and cleared after it changes, so that no
    // change is missed.
    private bool _isSkipped;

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
        (_row, Log, _context, IsInternal) = (row, log, context, isInternal);
        _settings = new TopicSettings(log.Config);
        _view = new ReplicaLogView(log);
        _claims = new LeadershipClaims(this, unused, _view, context);
        _pushes = new LeaderPushes(this, context);
        _onlyCopy = new OnlyCopy(log, committed, context);
        Impairment = new Impairment(log, context);
        _options = ReplicationRules.Make(_settings, _row, _context.Rows.Roles, IsInternal);
        // Lease promises are not persisted: after a restart, assume a full lease unless this node was the leader or there was none.
        long grantedUntilMs =
            row.LeaderNode is null || row.LeaderNode == Self.Node
                ? long.MinValue
                : context.Clock.NowMs + _options.LeaseMs + _options.ClockDriftMs;
        _follower = new FollowerReplica(Self, _view, _options, row.LeaderEpoch, grantedUntilMs)
        {
            Grants = context.Ticks.Grants,
            Committed = committed,
            IsVerified = row.LeaderNode is null,
        };
        _follower.TableSays(row.LeaderEpoch, row.LeaderNode == Self.Node, row.InSync.MayLead(Self));
        log.Attach(this);
        (log.Settings.IsOnlyReplica, log.Settings.AwaitsConfig) = (row.HasOneCopy, !isInternal);
        if (!row.HasOneCopy)
        {
            log.Replication.CommitLimit = Offset.Zero;
        }
    }

    /// <summary>The topic id.</summary>
    public TopicId TopicId => _row.TopicId;

    /// <summary>The partition index.</summary>
    public int Partition => _row.Partition;

    /// <summary>The replica's log.</summary>
    public PartitionLog Log { get; }

    /// <summary>The transactions whose outcome the log may have lost. Valid while this replica leads.</summary>
    public DoubtedTransactions Doubts { get; } = new();

    /// <summary>The newest known leadership row.</summary>
    public LeadershipRow Row => Volatile.Read(ref _row);

    /// <summary>True while this replica is the leader, even if it cannot serve requests.</summary>
    public bool IsLeading => Volatile.Read(ref _leader) is not null;

    /// <summary>True if this replica is the leader, or the row names it as the current or initial leader.</summary>
    public bool MayLead =>
        IsLeading || Row is { } row && (row.LeaderNode is null ? row.InSync.Members[0] == Self : row.LeaderNode == Self.Node);

    /// <summary>True once the topic was deleted or the replica was reassigned to another node.</summary>
    public bool IsRemoved => _isRemoved;

    /// <summary>Handles disk failures and corruption.</summary>
    public Impairment Impairment { get; }

    /// <summary>Completes when the high watermark is known, so that reads can start.</summary>
    public Task CommittedKnown => _committedKnown.Task;

    /// <summary>True for an internal topic.</summary>
    public bool IsInternal { get; }

    /// <summary>The topic's configuration.</summary>
    public TopicSettings Settings => _settings;

    /// <summary>True if the topic's current configuration has been applied.</summary>
    public bool IsConfigured => _isConfigCurrent;

    /// <summary>
    /// The retriable error for a client's change while no configuration of the topic has arrived since the startup; otherwise null. With
    /// the defaults, the replica would accept what its topic refuses, such as an append to a mirror or from a fenced writer.
    /// </summary>
    public (ErrorCode Error, string Message)? CheckConfigured() =>
        IsInternal || _hasConfig
            ? null
            : (ErrorCode.NotLeaderOrFollower, $"Node {Self} has not read the configuration of partition {Partition}'s topic yet. Retry.");

    /// <summary>The newest known in-sync set.</summary>
    public InSyncSet InSync => Volatile.Read(ref _leader)?.InSync ?? Row.InSync;

    /// <summary>
    /// The in-sync replicas required for <c>acks=all</c>: <c>min.insync.replicas</c>, capped at the replica count as in Kafka 4, or a
    /// majority if the commit rule needs more.
    /// </summary>
    public int InSyncMin => _options.InSyncMin;

    /// <summary>The number of replicas that are in sync whether or not the pending change succeeds.</summary>
    public int CertainInSyncCount => Volatile.Read(ref _leader)?.CertainCount ?? Row.InSync.Members.Count;

    /// <summary>True while it follows a leader that has been silent for longer than a lease.</summary>
    public bool HasSilentLeader => !IsLeading && Row is { LeaderNode: not null } row && row.InSync.Contains(Self) && MayBegin();

    /// <summary>True while a shared lease replaces this replica's heartbeats and ticks.</summary>
    public bool IsIdle => Volatile.Read(ref _isSkipped);

    /// <summary>What this replica knows to be committed.</summary>
    public CommitMark Committed => Decide(static (leader, follower) => leader?.Committed ?? follower?.Committed ?? CommitMark.None);

    /// <summary>What this replica must still have after a restart.</summary>
    public CommitMark Checkpoint => Row.HasOneCopy ? _onlyCopy.ReadMark() : Committed;

    /// <inheritdoc cref="OnlyCopy.HasLostRecords"/>
    public bool HasLostEnd => _onlyCopy.HasLostRecords(Row);

    /// <summary>False if the log may lack records that this replica has acknowledged, as after a restart.</summary>
    public bool IsVerified =>
        Decide((leader, follower) => leader is null ? follower?.IsVerified == true : Log.EndOffset >= leader.Committed.Offset);

    /// <summary>
    /// True if the disk is too full for this replica to accept records as the leader. Internal topics may use the reserve.
    /// </summary>
    public bool IsFull => Log.Space.Level >= DiskLevel.Full && !IsInternal;

    /// <inheritdoc cref="FollowerReplica.IsAppointed"/>
    public bool IsAppointed => Decide(static (_, follower) => follower?.IsAppointed == true);

    /// <inheritdoc cref="FollowerReplica.IsContesting"/>
    public bool IsContesting => Decide(static (_, follower) => follower?.IsContesting == true);

    /// <summary>True if a handover has ended, but no replica could claim the next epoch. Until one does, nothing can be read.</summary>
    public bool HasFailedHandOver => !_isHandedOver && Volatile.Read(ref _leader) is { IsResigned: true };

    // A learner is never in sync, so it counts as present while its silo runs.
    bool ILogOwner.IsReplicaAway => !_context.Rows.Roles.IsFullyInSync(Row) || Row.Replicas.Any(_context.IsOffline);

    // If a majority commits, a replica that is in sync may lack committed records.
    long ILogOwner.UnnoticedLagMs => Row.InSync.LaggingMax > 0 ? 2L * _options.LagMsMax : 0;

    bool ILogOwner.KeepsTombstones => !IsInternal && _context.KeepsTombstones?.Invoke(TopicId) == true;

    private ReplicaId Self => _context.Self;

    /// <inheritdoc cref="TopicBindings.Allows"/>
    public bool IsOf(string topic) => _context.Rows.Bindings.Allows(TopicId, topic);

    /// <summary>Applies the topic's configuration. Only the silo's owner of configurations calls this.</summary>
    public void Configure(TopicSettings settings, bool isCurrent)
    {
        using (_gate.Enter())
        {
            (Log.Config, Log.Settings.AwaitsConfig, _settings) = (settings.Log, false, settings);
            AdoptOptions();
            Settle();
            (_hasConfig, _isConfigCurrent) = (true, isCurrent);
        }
    }

    /// <summary>Returns the reason why reads are rejected, or null. Reads require the leader's lease and a known high watermark.</summary>
    public (ErrorCode Error, string Message)? CheckRead()
    {
        if (_isAlone)
        {
            return null;
        }
        using (_gate.Enter())
        {
            // Check the high watermark before the lease. A new leader already accepts appends, so reporting NOT_LEADER_OR_FOLLOWER could
            // make a producer see one batch rejected and the next accepted.
            return _leader is not { } leader ? NotLeading()
                : leader.HighWatermark == Offset.None
                    ? (
                        ErrorCode.OffsetNotAvailable,
                        $"Node {Self} just became the leader of partition {Partition}, and its high watermark is not yet known. Try again."
                    )
                : !leader.HoldsLease(_context.Clock.NowMs)
                    ? (
                        ErrorCode.NotLeaderOrFollower,
                        $"Node {Self} leads partition {Partition} in epoch {leader.Epoch}, "
                            + $"but holds no lease because an in-sync replica has not responded. Another node may be the leader. "
                            + $"Refresh metadata and retry."
                    )
                : null;
        }
    }

    /// <summary>Returns the reason why appends are rejected, or null.</summary>
    public (ErrorCode Error, string Message)? CheckAppend(RequiredAcks acks, bool mayUseReserve = false)
    {
        if (IsFull && IsLeading && !mayUseReserve)
        {
            return (ErrorCode.KafkaStorageError, $"Node {Self}: {Log.Space.Describe()}");
        }
        if (Log.Stalls.IsStalled && !_context.Nodes.IsAlone)
        {
            return (ErrorCode.KafkaStorageError, $"Node {Self}: {Log.Stalls.Describe()}");
        }
        int inSyncMin = InSyncMin;
        if (_isAlone && (inSyncMin == 1 || acks != RequiredAcks.All))
        {
            return null;
        }
        using (_gate.Enter())
        {
            return _leader is not { } leader ? NotLeading()
                : acks == RequiredAcks.All && leader.InSync.Members.Count < inSyncMin
                    ? (
                        ErrorCode.NotEnoughReplicas,
                        $"Partition {Partition} has {leader.InSync.Members.Count} in-sync replica(s), "
                            + (
                                _options.CommitsOnMajority && inSyncMin > Log.Config.MinInsyncReplicas
                                    ? $"but a write needs {inSyncMin}, which is a majority of its replicas."
                                    : $"but its topic's min.insync.replicas is {inSyncMin}."
                            )
                    )
                : null;
        }
    }

    /// <summary>
    /// Ensures that this replica is the leader. Claims a new epoch if it is a follower, the log needs one, or <paramref name="isNewTerm"/>
    /// is set. On completion, the epoch is stored in the table and the log accepts appends. A new epoch exceeds <paramref name="above"/>.
    /// </summary>
    /// <returns>
    /// The leader epoch and the log end offset, which for a new epoch is its start offset. Each request for a new term gets a distinct
    /// epoch.
    /// </returns>
    /// <exception cref="LeadershipRefusedException">Another replica is or may be the leader, or this replica is not in sync.</exception>
    public async Task<(LeaderEpoch Epoch, Offset EndOffset)> LeadAsync(bool isNewTerm, LeaderEpoch? above = null)
    {
        if (Log.Stalls.IsStalled && HasSuccessor())
        {
            throw new LeadershipRefusedException(
                $"The disk of node {Self} has stalled, so another replica will take over partition {Partition}. Refresh metadata and retry."
            );
        }
        await _turn.WaitAsync();
        try
        {
            ObjectDisposedException.ThrowIf(_isRemoved, this);
            if (IsLeading && Impairment.IsHolding(InSync))
            {
                throw new LeadershipRefusedException(
                    $"The disk of node {Self} is rejecting writes, so another replica will take over partition {Partition}. "
                        + $"Refresh metadata and retry."
                );
            }
            if (isNewTerm || !IsLeading || Log.NeedsEpoch)
            {
                // An append during a handover must not claim the next epoch, or the successor would have to wait for a lease to expire.
                LeaderEpoch written = _isHandedOver
                    ? throw new LeadershipRefusedException(
                        $"The leadership of partition {Partition} is being handed over. Refresh metadata and retry."
                    )
                    : await RecoverAsync();
                // Read before the claim, which ends that term.
                LeaderReplica? previous = Volatile.Read(ref _leader);
                LeaderEpoch floor = _onlyCopy.GiveUpLost(Row, written, allowsHole: !IsInternal && Row.HasOneCopy);
                LeadershipRow won = await _claims.ClaimAsync(LeaderEpoch.Max(floor, above ?? floor), isNewTerm);
                // In these two cases, no other replica has shown that this log has all that was uploaded.
                if (
                    !IsInternal
                    && (UncleanEpochs.IsBetween(written, won.LeaderEpoch) || (won.HasOneCopy && previous is null && Log.Config.IsTiered))
                )
                {
                    await TierWriter.CatchUpAsync(Log, won.LeaderEpoch);
                }
                await _onlyCopy.BeginEpochAsync(won);
                await Doubts.LoadAsync(Log, won.LeaderEpoch);
                Offset end = Log.EndOffset;
                BeginEpoch(won, previous);
                return (won.LeaderEpoch, end);
            }
            return (Log.Epoch, Log.EndOffset);
        }
        catch (ObjectDisposedException) when (_isRemoved)
        {
            throw new LeadershipRefusedException(
                $"Partition {Partition} was deleted or moved off node {Self}. Refresh metadata and retry."
            );
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Returns the term in which this replica leads and its log accepts appends, or null.</summary>
    public LeaderTerm? FindTerm()
    {
        LeaderTerm? term;
        using (_gate.Enter())
        {
            if (_leader is not { } leader)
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

    /// <summary>Runs <see cref="LeadAsync"/>, and returns the term.</summary>
    /// <exception cref="LeadershipRefusedException">Another replica is or may be the leader.</exception>
    public async Task<LeaderTerm> EnsureTermAsync()
    {
        await LeadAsync(isNewTerm: false);
        return FindTerm() ?? throw new LeadershipRefusedException(NotLeading().Message);
    }

    /// <summary>
    /// Removes committed records from an offset on. The leader continues in one of the <see cref="UncleanEpochs"/>, so that followers let
    /// it replace their records too.
    /// </summary>
    /// <exception cref="LeadershipRefusedException">This replica no longer leads in <paramref name="epoch"/>.</exception>
    public async Task TruncateAsync(Offset end, LeaderEpoch epoch)
    {
        await _turn.WaitAsync();
        try
        {
            if (Volatile.Read(ref _leader) is not { } previous || Log.Epoch != epoch)
            {
                throw new LeadershipRefusedException(NotLeading().Message);
            }
            LeadershipRow won = await _claims.ClaimAsync(UncleanEpochs.LastOf(epoch), isNewTerm: true);
            Log.Tier.TieredEnd = Offset.Zero;
            await Log.Replication.TruncateAsync(end);
            // The old limit would count the next records as committed before any follower has them.
            Log.Replication.CommitLimit = Log.HighWatermark;
            await Log.Replication.BeginEpochAsync(won.LeaderEpoch);
            BeginEpoch(won, previous);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Recovers the log and returns whether any record, committed or not, was written to it.</summary>
    public async ValueTask<bool> HasRecordsAsync()
    {
        await RecoverAsync();
        return Log.EndOffset > Offset.Zero;
    }

    /// <summary>Recovers the log and describes its end.</summary>
    public async Task<ReplicaEnd> FindEndAsync()
    {
        await RecoverAsync();
        // Read before the log, so that the log has everything that was acknowledged in older epochs.
        (LeaderEpoch? known, int leaseLeftMs) = Decide(
            (leader, follower) => (leader?.Epoch ?? follower?.Epoch, follower?.LeaseLeftMs(_context.Clock.NowMs) ?? 0)
        );
        bool isVerified = IsVerified;
        // Where a majority commits, the records after a corruption may be on no other running replica.
        Offset end = Row.InSync.LaggingMax > 0 ? Log.EndOffset : Log.Health.DamagedFrom ?? Log.EndOffset;
        return new ReplicaEnd(Log.EpochBefore(end), end)
        {
            CommittedOffset = Committed.LimitTo(end).Offset,
            KnownEpoch = known ?? LeaderEpoch.Unknown,
            IsWaiting = FindAwaited().Count > 0,
            IsContesting = IsContesting,
            IsVerified = isVerified,
            IsImpaired = Log.Health.IsDiskFailing || Log.Health.DamagedFrom is not null,
            LeaseLeftMs = leaseLeftMs,
        };
    }

    /// <summary>Returns the offline nodes that keep this replica from taking over, because it needs one of them to compare logs.</summary>
    public IReadOnlyList<NodeId> FindAwaited() =>
        Row is var row && !IsLeading && TakeOver.IsDue(Self, row.LeaderNode, row.InSync, row.Replicas, _context.Nodes.Alive)
            ? _claims.FindAwaited(row)
            : [];

    /// <summary>Applies a push. Returns null on failure, and the leader retries.</summary>
    public async Task<PushReply?> FollowAsync(Push push, RecordData data)
    {
        if (Log.Stalls.IsStalled)
        {
            return null;
        }
        await _turn.WaitAsync();
        try
        {
            await RecoverAsync();
            await (IsLeading || _isRemoved ? Task.CompletedTask : Impairment.HealAsync(Row, push));
            _context.Metrics.Received(data.Bytes.Length);
            return await CarryOutAsync(push, data);
        }
        catch (ObjectDisposedException) when (_isRemoved)
        {
            return null;
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or ObjectDisposedException)
        {
            Impairment.PushFailed(Row, failure);
            using (_gate.Enter())
            {
                return Log.Health.IsDiskFailing ? _follower?.AnswerRefused(push) : null;
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Handles the reply to an outgoing push, or its failure.</summary>
    public void PushEnded(OutgoingPush push, PushReply? reply, int window)
    {
        _pushes.Ended(push, reply);
        using (_gate.Enter())
        {
            if (_leader != push.Term)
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
            Settle();
        }
        _pushes.Continue(push.Plan.Node);
    }

    /// <summary>Applies a leadership row if it is newer than the known one.</summary>
    public void See(LeadershipRow row)
    {
        using (_gate.Enter())
        {
            if (row.InSync.Version <= _row.InSync.Version)
            {
                return;
            }
            _context.Metrics.RowChanged(Self.Node, _row, row);
            Volatile.Write(ref _row, row);
            Log.Settings.IsOnlyReplica = row.HasOneCopy;
            AdoptOptions();
            _leader?.TableSays(row.LeaderEpoch, row.InSync);
            _leader?.ReplicateTo(row.Replicas, _context.Clock.NowMs);
            _follower?.TableSays(row.LeaderEpoch, row.LeaderNode == Self.Node, row.InSync.MayLead(Self));
            Settle();
        }
        Log.Reads.RaiseSignal();
        _pushes.ContinueAll();
    }

    /// <summary>Records that an epoch's leader has resigned, so this replica can take over without waiting for the lease.</summary>
    public void Released(LeaderEpoch epoch)
    {
        using (_gate.Enter())
        {
            _follower?.Appointed(epoch);
        }
        Wake();
    }

    /// <summary>True if this replica should claim leadership now.</summary>
    public bool IsTakeOverDue()
    {
        LeadershipRow row = Row;
        if (IsLeading || Log.Stalls.IsStalled || _turn.CurrentCount == 0 || !row.InSync.MayLead(Self))
        {
            return false;
        }
        ReleaseIfAbandoned(row);
        bool isBegun = _follower is { IsTakingOver: true } or { IsReleased: true };
        bool isDue =
            isBegun
            || (
                !_context.AwaitsLeader(row)
                && TakeOver.IsDue(Self, row.LeaderNode, row.InSync, row.Replicas, _context.Nodes.Alive)
                && MayBegin()
            );
        return isDue && _claims.FindAwaited(row).Count == 0;
    }

    /// <summary>Runs a leader's periodic work: heartbeats, commit timeouts and in-sync changes.</summary>
    public void Tick()
    {
        if (_isAlone || !IsLeading)
        {
            return;
        }
        Func<Task<LeadershipRow?>>? change;
        using (_gate.Enter())
        {
            if (_leader is not { } leader)
            {
                return;
            }
            if (Log.Stalls.IsStalled && HasSuccessor())
            {
                // An orderly handover would need the disk. The successor waits for the lease instead, as after a crash.
                StepDown(_row.LeaderEpoch);
                return;
            }
            _context.MarkUnreachable(leader);
            if (_commits.IsOverdue(leader.HighWatermark, Log.HighWatermark < Log.EndOffset, _context.Clock.NowMs))
            {
                Log.Replication.RefuseUncommitted(
                    ErrorCode.RequestTimedOut,
                    $"Timed out waiting for the in-sync replicas of partition {Partition}. The records may still be committed."
                );
            }
            // A leader with a stalled disk may be the reason why its followers lag.
            change =
                _isChanging || Log.Stalls.IsStalled
                    ? null
                    : _context.Changes.FindDue(_row, _options.InSyncMax, leader, _context.Clock.NowMs);
            _isChanging |= change is not null;
        }
        _pushes.ContinueAll();
        if (change is not null)
        {
            Log.Reads.RaiseSignal();
            _ = ChangeAsync(change);
        }
    }

    /// <summary>
    /// Stops serving so that another replica can take over immediately. Returns a fully caught-up successor, which the caller must notify,
    /// or null if there is none. If the wait times out, uncommitted appends fail.
    /// </summary>
    /// <param name="patience">How long to wait for a successor.</param>
    /// <param name="wanted">The required successor; null for any.</param>
    public async Task<(NodeId Successor, LeaderEpoch Epoch)?> ResignAsync(TimeSpan patience, NodeId? wanted = null)
    {
        LeaderReplica? leader = Volatile.Read(ref _leader);
        if (_isAlone || leader is null || leader.InSync.Members.Count < 2)
        {
            return null;
        }
        _isHandedOver = true;
        Log.Replication.EndEpoch(
            ErrorCode.NotLeaderOrFollower,
            $"The leadership of partition {Partition} is being handed over. Refresh metadata and retry."
        );
        return await new Resignation(this, leader, _context).RunAsync(patience, wanted);
    }

    /// <summary>
    /// Ends a handover on a silo that keeps running. The replica follows its successor or, if there is none, leads in a new epoch.
    /// </summary>
    /// <exception cref="LeadershipRefusedException">Another replica is or may be the leader.</exception>
    public async Task ResumeAsync()
    {
        _isHandedOver = false;
        if (Volatile.Read(ref _leader) is { } leader && Row.LeaderEpoch == leader.Epoch)
        {
            await LeadAsync(isNewTerm: true);
        }
    }

    /// <summary>
    /// Stops the replica after a topic deletion or reassignment. It immediately stops replying to pushes. Completes when no operation in
    /// progress can change the log, so that a new owner can use it.
    /// </summary>
    public async Task RemoveAsync()
    {
        using (_gate.Enter())
        {
            _isRemoved = true;
            _follower?.EndSharedLease();
            (_leader, _isAlone, _hasFollowers) = (null, false, false);
        }
        EndTerm();
        Wake();
        Log.Reads.RaiseSignal();
        await _turn.WaitAsync();
        _turn.Release();
    }

    /// <inheritdoc/>
    /// <summary>Wakes the readers and ends the work of features, because the topic has lost its name. Replication continues.</summary>
    public void Interrupt()
    {
        EndTerm();
        Log.Reads.RaiseSignal();
    }

    void ILogOwner.OnMoved()
    {
        if (_hasFollowers)
        {
            _pushes.LogMoved();
        }
    }

    void ILogOwner.OnChanged() => Wake();

    void ILogOwner.OnEpochEnded() => EndTerm();

    public void Dispose() => _turn.Dispose();

    /// <summary>Makes the order of a set of replicas depend on their partitions alone, so that a simulation can be repeated.</summary>
    public override int GetHashCode() => HashCode.Combine(TopicId, Partition);

    /// <summary>Stops leading without a successor, until <see cref="ResumeAsync"/>. Test servers use it to inject a lost leader.</summary>
    internal async Task SuspendAsync()
    {
        await _turn.WaitAsync();
        try
        {
            using (_gate.Enter())
            {
                _isHandedOver = true;
                if (_leader is not null)
                {
                    StepDown(_row.LeaderEpoch);
                    Wake();
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Resumes the ticks after a change. Does not block.</summary>
    internal void Wake()
    {
        if (_isAlone)
        {
            _context.Ticks.NoteBusy();
        }
        if (Interlocked.Exchange(ref _isSkipped, false))
        {
            _context.Ticks.Schedule(this);
        }
    }

    /// <summary>Schedules the next tick, unless the replica is idle.</summary>
    internal void EndTick()
    {
        Interlocked.Exchange(ref _isSkipped, true);
        using (_gate.Enter())
        {
            bool isDamaged = Log.Health.DamagedFrom is not null;
            if (isDamaged || _follower is { HasLostRecords: true })
            {
                // The reply to the next heartbeat reports it.
                _follower?.EndSharedLease();
            }
            bool isIdle = _leader is { } leader
                ? !_isChanging
                    && !leader.IsResigned
                    && !_row.Assignment.IsMoving
                    && !IsFull
                    && _context.Rows.Roles.IsToLead(_row, Self.Node)
                    && leader.IsIdle(_context.Clock.NowMs, _context.IsOffline)
                : _follower is { IsIdle: true };
            if (!isIdle || isDamaged || Log.Health.IsDiskFailing || Log.Stalls.IsStalled || _isRemoved)
            {
                Wake();
            }
        }
    }

    /// <summary>Sends the pushes that are due.</summary>
    internal void ContinuePushes() => _pushes.ContinueAll();

    /// <inheritdoc cref="CommitTimer.TakeIsLeaderSlow"/>
    internal bool TakeIsSlow() => Decide((leader, _) => leader is not null && _pushes.TakeIsLeaderSlow());

    /// <summary>True if this leader can serve reads only while the table has recently confirmed its epoch.</summary>
    internal bool NeedsTable => Volatile.Read(ref _leader) is { HasEligible: true };

    /// <summary>Renews that confirmation with a row returned by a query sent at <paramref name="sentMs"/>.</summary>
    internal void TableConfirms(LeadershipRow row, long sentMs)
    {
        if (NeedsTable)
        {
            UnderGate(leader =>
            {
                if (row.LeaderEpoch == leader.Epoch)
                {
                    leader.TableConfirms(sentMs);
                }
            });
        }
    }

    /// <summary>Runs a function on the leader and follower state under the lock. At least one of the two is null.</summary>
    internal T Decide<T>(Func<LeaderReplica?, FollowerReplica?, T> decide)
    {
        using (_gate.Enter())
        {
            return decide(_leader, _follower);
        }
    }

    /// <summary>The error for a request that needs the leader.</summary>
    internal (ErrorCode Error, string Message) NotLeading() =>
        (
            ErrorCode.NotLeaderOrFollower,
            $"Partition {Partition} is led by node {Row.LeaderNode?.ToString() ?? "none"}, and this is node {Self}. "
                + $"Refresh the metadata and retry."
        );

    /// <summary>Runs an action on the leader state under the lock. Does nothing if this replica is not the leader.</summary>
    internal void UnderGate(Action<LeaderReplica> action)
    {
        using (_gate.Enter())
        {
            if (_leader is { } leader)
            {
                action(leader);
                Settle();
            }
        }
    }

    /// <summary>True if the lease lasts so long without a renewal. Whatever can end it sooner raises the log's signal.</summary>
    internal bool KeepsLease(int durationMs)
    {
        using (_gate.Enter())
        {
            return !Log.NeedsEpoch && _leader?.HoldsLease(_context.Clock.NowMs + durationMs) == true;
        }
    }

    private void EndTerm() => Interlocked.Exchange(ref _term, null)?.End();

    private void AdoptOptions()
    {
        _options = ReplicationRules.Make(_settings, _row, _context.Rows.Roles, IsInternal);
        _leader?.Configure(_options);
        _follower?.Configure(_options);
    }

    private void ReleaseIfAbandoned(LeadershipRow row)
    {
        using (_gate.Enter())
        {
            long nowMs = _context.Clock.NowMs;
            if (_leaderWatch.IsOverdue(row.LeaderEpoch, row.InSync.Contains(Self) && _follower?.MayTakeOver(nowMs) == true, nowMs))
            {
                _follower!.Released(row.LeaderEpoch);
            }
        }
    }

    private bool HasSuccessor() => _context.Nodes.Alive.Any(other => other != Self && Row.InSync.MayLead(other));

    private bool MayBegin()
    {
        using (_gate.Enter())
        {
            return _follower?.MayTakeOver(_context.Clock.NowMs) == true;
        }
    }

    private async ValueTask<LeaderEpoch> RecoverAsync()
    {
        if (!_isRecovered)
        {
            // A silo cannot work without its internal topics, and here a wrong epoch misleads no other replica.
            await (IsInternal && Row.HasOneCopy ? Log.Files.RecoverAsync() : Log.Replication.RecoverCheckedAsync(FindNewestEpochAt));
            _isRecovered = true;
            if (Row.HasOneCopy)
            {
                _committedKnown.TrySetResult();
            }
        }
        return Log.LastEpoch;
    }

    // Every epoch is in the table before its first record is written, and no record is committed before its epoch (ADR 0063).
    private LeaderEpoch FindNewestEpochAt(Offset end) =>
        !Row.HasOneCopy && Committed is var mark && mark.Offset == end ? mark.Epoch : Row.LeaderEpoch;

    private void BeginEpoch(LeadershipRow won, LeaderReplica? previous)
    {
        Invariant.Holds(won.LeaderNode == Self.Node && won.InSync.Contains(Self));
        using (_gate.Enter())
        {
            ObjectDisposedException.ThrowIf(_isRemoved, this);
            CommitMark committed = Committed;
            (_follower, _commits) = (null, default);
            var leader = new LeaderReplica(Self, won.LeaderEpoch, _view, won.InSync, won.Replicas, _options, _context.Clock.NowMs)
            {
                Leases = _context.Ticks.Leases,
                Committed = committed,
            };
            if (previous is not null)
            {
                leader.InheritLag(previous);
            }
            Volatile.Write(ref _leader, leader);
            leader.TableSays(_row.LeaderEpoch, _row.InSync);
            leader.ReplicateTo(_row.Replicas, _context.Clock.NowMs);
            Settle();
        }
        Log.Reads.RaiseSignal();
        if (!_isAlone)
        {
            LogLeads(_context.Logger, Self.Node, TopicId, Partition, won.LeaderEpoch);
        }
        _pushes.ContinueAll();
    }

    private async Task<PushReply?> CarryOutAsync(Push push, RecordData data)
    {
        // Read before the verdict, so that it shows every later loss of records.
        Offset end = Log.EndOffset;
        PushVerdict verdict;
        using (_gate.Enter())
        {
            if (_isRemoved)
            {
                return null;
            }
            if (_leader is { } leader)
            {
                if (push.Epoch <= leader.Epoch)
                {
                    return new PushReply(
                        PushOutcome.Fenced,
                        Self,
                        leader.Epoch,
                        push.Number,
                        push.SentAtMs,
                        Offset.None,
                        Log.EndOffset,
                        Offset.None,
                        LeaderEpoch.Unknown
                    );
                }
                StepDown(push.Epoch);
            }
            Impairment.Expect(_row, Offset.Max(push.ExpectedOffset, _follower!.Committed.Offset));
            verdict = _follower.Judge(push, _context.Clock.NowMs);
            Invariant.Holds(verdict.Outcome == PushOutcome.Fenced || push.Epoch >= _row.LeaderEpoch);
            if (verdict.Outcome != PushOutcome.Fenced && Impairment.Answer(_row, push) is { } answer)
            {
                return answer;
            }
            bool hasRecords = verdict.Outcome == PushOutcome.Accepted && verdict.SkippedCount < push.Batches.Count;
            if (hasRecords && IsFull && Log.Space.Level >= DiskLevel.Scarce && !FollowedPush.HasOnlyMarkers(data.Bytes.Span))
            {
                return _follower.AnswerRefused(push);
            }
        }
        if (
            verdict.Outcome == PushOutcome.Accepted
            && (verdict.BeginAt != Offset.None || verdict.CutTo != Offset.None || verdict.SkippedCount < push.Batches.Count)
        )
        {
            await Impairment.SaveGivenUpAsync(Row, push, verdict.CutTo);
            Impairment.LogTruncations(Row, push, verdict);
            await Log.Follower.FollowAsync(
                FollowedPush.ChangeOf(push, verdict, data.Bytes, _options.CountsFlushed) with
                {
                    PlannedFor = end,
                }
            );
        }
        PushReply reply;
        Offset deletedTo;
        using (_gate.Enter())
        {
            if (_isRemoved)
            {
                return null;
            }
            reply = _follower!.Answer(push, verdict);
            deletedTo = Offset.Min(push.StartOffset, _follower.HighWatermark);
            if (reply.Outcome == PushOutcome.Accepted)
            {
                Log.Tier.TieredEnd = Offset.Max(Offset.Zero, Offset.Min(push.TieredEnd, _follower.HighWatermark));
            }
            Settle();
        }
        if (reply.Outcome == PushOutcome.Accepted && deletedTo > Log.StartOffset)
        {
            await Log.Maintenance.RaiseStartOffsetAsync(deletedTo);
        }
        return reply;
    }

    // Applies the state machine's decisions to the log. Call under _gate after each state change.
    private void Settle()
    {
        Invariant.Holds(_gate.IsHeld && (_leader is null || _follower is null));
        Wake();
        if (_leader is { IsDeposed: true })
        {
            StepDown(_row.LeaderEpoch);
        }
        if (_leader is { } leader)
        {
            _isAlone = leader.Peers.Count == 0 && leader.InSync.Members.Count == 1 && !leader.HasEligible;
            _hasFollowers = !_isAlone;
            if (leader.InSync.Members.Count < _options.InSyncMin)
            {
                Log.Replication.RefuseUncommitted(
                    ErrorCode.NotEnoughReplicasAfterAppend,
                    $"Partition {Partition} has fewer in-sync replicas than the {_options.InSyncMin} that a write needs."
                );
            }
            leader.LogChanged();
            _pushes.Settled(leader);
            Commit(_isAlone && leader.InSync.Members.Count >= _options.InSyncMin ? new Offset(long.MaxValue) : leader.HighWatermark);
        }
        else if (_follower is { } follower)
        {
            Commit(follower.HighWatermark);
        }
    }

    private void Commit(Offset limit)
    {
        if (limit != Offset.None)
        {
            if (Log.Replication.CommitLimit != limit)
            {
                Log.Replication.CommitLimit = limit;
            }
            _committedKnown.TrySetResult();
        }
    }

    private void StepDown(LeaderEpoch newer)
    {
        LeaderReplica leader = _leader!;
        Invariant.Holds(_gate.IsHeld && newer >= leader.Epoch);
        bool succeedsItself = _row.LeaderEpoch == newer && _row.LeaderNode == Self.Node;
        if (!_isHandedOver && !succeedsItself)
        {
            LogStepsDown(_context.Logger, Self.Node, _context.Topics.Of(TopicId), Partition, leader.Epoch, newer);
        }
        (ErrorCode error, string message) = NotLeading();
        // Clear the leader before EndEpoch wakes readers, so that they see the leader change.
        (_isAlone, _hasFollowers) = (false, false);
        Volatile.Write(ref _leader, null);
        Log.Replication.CommitLimit = Log.HighWatermark;
        Log.Replication.EndEpoch(error, message);
        _follower = new FollowerReplica(Self, _view, _options, LeaderEpoch.Max(newer, _row.LeaderEpoch), long.MinValue)
        {
            Grants = _context.Ticks.Grants,
            Committed = leader.Committed,
        };
    }

    private async Task ChangeAsync(Func<Task<LeadershipRow?>> change)
    {
        long sentMs = _context.Clock.NowMs;
        if (await change() is { } row)
        {
            _context.Rows.See(row);
            See(row);
            TableConfirms(row, sentMs);
            await _context.Peers.AnnounceAsync([row]);
        }
        _isChanging = false;
    }

    [LoggerMessage(2821, LogLevel.Debug, "Node {Node} leads partition {Partition} of topic {TopicId} in epoch {Epoch}.")]
    private static partial void LogLeads(ILogger logger, NodeId node, TopicId topicId, int partition, LeaderEpoch epoch);

    [LoggerMessage(
        2822,
        LogLevel.Information,
        "Node {Node} is no longer the leader of partition {Partition} of topic {Topic}: epoch {Epoch} was superseded by {Newer}."
    )]
    private static partial void LogStepsDown(
        ILogger logger,
        NodeId node,
        string topic,
        int partition,
        LeaderEpoch epoch,
        LeaderEpoch newer
    );
}
