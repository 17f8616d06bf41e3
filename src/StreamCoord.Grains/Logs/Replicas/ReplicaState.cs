using Microsoft.Extensions.Logging;
using StreamCoord.Grains.Leadership;
using StreamCoord.Log;
using StreamCoord.Log.Space;
using StreamCoord.Replication;
using StreamCoord.Threads;

namespace StreamCoord.Grains.Replicas;

/// <summary>
/// The state of a <see cref="PartitionReplica"/>, its locks, and every transition. Only the replica and its parts have it. It has three
/// independent states: the role, the <see cref="ConfigState"/> and the <see cref="Replicas.Candidacy"/>.
/// </summary>
/// <remarks>
/// <code>
/// Role        Following                 BeginEpoch     Leading or LeadingAlone
///             Leading, LeadingAlone     BeginEpoch     the same, in a newer epoch
///             Leading, LeadingAlone     Settle         the other one, when replicas were added or removed
///             Leading, LeadingAlone     StepDown       Following
///             any                       Remove         Removed, which is final
/// Config      any                       Configure      Unconfirmed or Current
/// Candidacy   any                       Withdraw       Withdrawn
///             any                       Stand          Standing
/// </code>
/// It starts as Following, Missing and Standing. <see cref="BeginEpoch"/> only sets the leader, and <see cref="Settle"/> then chooses the
/// role. Settle runs for every push, so it usually assigns the role that the replica already has.
/// <para>
/// Any thread may read the properties; <see cref="Committed"/> and <see cref="IsVerified"/> take <see cref="Gate"/> themselves. At most one
/// of <see cref="Leader"/> and <see cref="Follower"/> is set, and both may be used only under that lock, except to read a status.
/// </para>
/// </remarks>
internal sealed partial class ReplicaState : IDisposable
{
    private readonly PartitionLog _log;
    private readonly ReplicaLogView _view;
    private readonly ReplicaContext _context;
    private readonly LeaderPushes _pushes;
    private readonly TickSlot _slot;

    // Completed once, when the high watermark is first known.
    private readonly TaskCompletionSource _committedKnown = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // These are written under Gate.
    private volatile ReplicaRole _role = ReplicaRole.Following;
    private volatile ConfigState _config = ConfigState.Missing;
    private volatile TopicSettings _settings;
    private LeadershipRow _row;
    private LeaderReplica? _leader;

    // Not locked.
    private volatile Candidacy _candidacy = Candidacy.Standing;

    // Detects a stalled high watermark. Reset for each term. Guarded by Gate.
    private CommitWatch _commits;

    public ReplicaState(
        LeadershipRow row,
        PartitionLog log,
        ReplicaLogView view,
        ReplicaContext context,
        LeaderPushes pushes,
        TickSlot slot,
        bool isInternal,
        CommitMark committed
    )
    {
        (_row, _log, _view, _context, _pushes, _slot, IsInternal) = (row, log, view, context, pushes, slot, isInternal);
        _settings = new TopicSettings(log.Config);
        Options = ReplicationRules.Make(_settings, _row, _context.Rows.Roles, IsInternal);
        // Lease promises are not persisted: after a restart, assume a full lease unless this node was the leader or there was none.
        long grantedUntilMs =
            row.LeaderNode is null || row.LeaderNode == Self.Node
                ? long.MinValue
                : context.Clock.NowMs + Options.LeaseMs + Options.ClockDriftMs;
        Follower = new FollowerReplica(Self, _view, Options, row.LeaderEpoch, grantedUntilMs)
        {
            Grants = context.Ticks.Grants,
            Committed = committed,
            IsVerified = row.LeaderNode is null,
        };
        Follower.TableSays(row.LeaderEpoch, row.LeaderNode == Self.Node, row.InSync.MayLead(Self));
    }

    /// <summary>
    /// The replica's lock. Guards the state machines and role changes. Reentrant; never held during disk, network or database I/O.
    /// The log calls its replica under the log's lock, so a thread that holds this lock must not wait for that one.
    /// </summary>
    public OrderedLock Gate { get; } = new(LockRank.Replica);

    /// <summary>Serializes incoming pushes and epoch claims, including their I/O. Acquired before <see cref="Gate"/>.</summary>
    public SemaphoreSlim Turn { get; } = new(1, 1);

    public ReplicaRole Role => _role;

    public ConfigState Config => _config;

    public Candidacy Candidacy => _candidacy;

    /// <summary>The rules of the current term, or null if this replica does not lead.</summary>
    public LeaderReplica? Leader => Volatile.Read(ref _leader);

    /// <summary>The follower's rules. Null while it leads, and if it was removed as the leader.</summary>
    public FollowerReplica? Follower { get; private set; }

    /// <summary>The newest known row. Its version only increases.</summary>
    public LeadershipRow Row => Volatile.Read(ref _row);

    public TopicSettings Settings => _settings;

    /// <summary>Derived from <see cref="Row"/> and <see cref="Settings"/>.</summary>
    public ReplicationOptions Options { get; private set; }

    public bool IsInternal { get; }

    public bool IsLeading => Leader is not null;

    /// <summary>The newest known in-sync set.</summary>
    public InSyncSet InSync => Leader?.InSync ?? Row.InSync;

    public bool IsAlone => _role == ReplicaRole.LeadingAlone;

    public bool IsRemoved => _role == ReplicaRole.Removed;

    /// <summary>Completes when the high watermark is known, so that reads can start.</summary>
    public Task CommittedKnown => _committedKnown.Task;

    /// <summary>What this replica knows to be committed.</summary>
    public CommitMark Committed => Decide(static (leader, follower) => leader?.Committed ?? follower?.Committed ?? CommitMark.None);

    /// <summary>False if the log may lack records that this replica has acknowledged, as after a restart.</summary>
    public bool IsVerified =>
        Decide((leader, follower) => leader is null ? follower?.IsVerified == true : _log.EndOffset >= leader.Committed.Offset);

    /// <summary>
    /// True if the disk is too full for this replica to accept records as the leader. Internal topics may use the reserve.
    /// </summary>
    public bool IsFull => _log.Space.Level >= DiskLevel.Full && !IsInternal;

    /// <summary>True if this leader can serve reads only while the table has recently confirmed its epoch.</summary>
    public bool NeedsTable => Leader is { HasEligible: true };

    private ReplicaId Self => _context.Self;

    private TopicId TopicId => _row.TopicId;

    private int Partition => _row.Partition;

    /// <summary>Applies the topic's configuration. Takes the lock.</summary>
    public void Configure(TopicSettings settings, bool isCurrent)
    {
        using (Gate.Enter())
        {
            (_log.Config, _log.Settings.AwaitsConfig, _settings) = (settings.Log, false, settings);
            AdoptOptions();
            Settle();
            _config = isCurrent ? ConfigState.Current : ConfigState.Unconfirmed;
        }
    }

    /// <summary>Applies a leadership row if it is newer than the known one. Takes the lock.</summary>
    public void See(LeadershipRow row)
    {
        using (Gate.Enter())
        {
            if (row.InSync.Version <= _row.InSync.Version)
            {
                return;
            }
            _context.Metrics.RowChanged(Self.Node, _row, row);
            Volatile.Write(ref _row, row);
            _log.Settings.IsOnlyReplica = row.HasOneCopy;
            AdoptOptions();
            _leader?.TableSays(row.LeaderEpoch, row.InSync);
            _leader?.ReplicateTo(row.Replicas, _context.Clock.NowMs);
            Follower?.TableSays(row.LeaderEpoch, row.LeaderNode == Self.Node, row.InSync.MayLead(Self));
            Settle();
        }
        _log.Reads.RaiseSignal();
        _pushes.ContinueAll();
    }

    /// <summary>Becomes the leader in an epoch that the table has granted, and that the log has begun. Takes the lock.</summary>
    public void BeginEpoch(LeadershipRow won, LeaderReplica? previous)
    {
        Invariant.Holds(won.LeaderNode == Self.Node && won.InSync.Contains(Self));
        using (Gate.Enter())
        {
            ObjectDisposedException.ThrowIf(IsRemoved, typeof(PartitionReplica));
            CommitMark committed = Committed;
            (Follower, _commits) = (null, default);
            var leader = new LeaderReplica(Self, won.LeaderEpoch, _view, won.InSync, won.Replicas, Options, _context.Clock.NowMs)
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
        _log.Reads.RaiseSignal();
        if (!IsAlone)
        {
            LogLeads(_context.Logger, Self.Node, TopicId, Partition, won.LeaderEpoch);
        }
        _pushes.ContinueAll();
    }

    /// <summary>Turns the leader into a follower, and ends the log's epoch. Requires the lock.</summary>
    public void StepDown(LeaderEpoch newer)
    {
        LeaderReplica leader = _leader!;
        Invariant.Holds(Gate.IsHeld && newer >= leader.Epoch);
        bool succeedsItself = _row.LeaderEpoch == newer && _row.LeaderNode == Self.Node;
        if (_candidacy == Candidacy.Standing && !succeedsItself)
        {
            LogStepsDown(_context.Logger, Self.Node, _context.Topics.Of(TopicId), Partition, leader.Epoch, newer);
        }
        (ErrorCode error, string message) = NotLeading();
        // Clear the leader before EndEpoch wakes readers, so that they see the leader change.
        _role = ReplicaRole.Following;
        Volatile.Write(ref _leader, null);
        _log.Replication.CommitLimit = _log.HighWatermark;
        _log.Replication.EndEpoch(error, message);
        Follower = new FollowerReplica(Self, _view, Options, LeaderEpoch.Max(newer, _row.LeaderEpoch), long.MinValue)
        {
            Grants = _context.Ticks.Grants,
            Committed = leader.Committed,
        };
    }

    /// <summary>Stops the replica for good. Takes the lock.</summary>
    public void Remove()
    {
        using (Gate.Enter())
        {
            _role = ReplicaRole.Removed;
            Follower?.EndSharedLease();
            _leader = null;
        }
    }

    /// <summary>Stops claiming epochs. Needs no lock.</summary>
    public void Withdraw() => _candidacy = Candidacy.Withdrawn;

    /// <summary>Undoes <see cref="Withdraw"/>. Needs no lock.</summary>
    public void Stand() => _candidacy = Candidacy.Standing;

    /// <summary>Applies the state machine's decisions to the role and the log. Call it under the lock after each change.</summary>
    public void Settle()
    {
        Invariant.Holds(Gate.IsHeld && (_leader is null || Follower is null));
        Wake();
        if (_leader is { IsDeposed: true })
        {
            StepDown(_row.LeaderEpoch);
        }
        if (_leader is { } leader)
        {
            bool isAlone = leader.Peers.Count == 0 && leader.InSync.Members.Count == 1 && !leader.HasEligible;
            _role = isAlone ? ReplicaRole.LeadingAlone : ReplicaRole.Leading;
            if (leader.InSync.Members.Count < Options.InSyncMin)
            {
                _log.Replication.RefuseUncommitted(
                    ErrorCode.NotEnoughReplicasAfterAppend,
                    $"Partition {Partition} has fewer in-sync replicas than the {Options.InSyncMin} that a write needs."
                );
            }
            leader.LogChanged();
            _pushes.Settled(leader);
            Commit(isAlone && leader.InSync.Members.Count >= Options.InSyncMin ? new Offset(long.MaxValue) : leader.HighWatermark);
        }
        else if (Follower is { } follower)
        {
            Commit(follower.HighWatermark);
        }
    }

    /// <summary>Runs a function on the leader and follower state under the lock. At least one of the two is null.</summary>
    public T Decide<T>(Func<LeaderReplica?, FollowerReplica?, T> decide)
    {
        using (Gate.Enter())
        {
            return decide(_leader, Follower);
        }
    }

    /// <summary>
    /// Takes the lock, runs an action on the leader state, and then calls <see cref="Settle"/>. Even an action that only reads may thus
    /// commit records or end the leadership; <see cref="Decide"/> does not settle. Does nothing if this replica is not the leader.
    /// </summary>
    public void UnderGate(Action<LeaderReplica> action)
    {
        using (Gate.Enter())
        {
            if (_leader is { } leader)
            {
                action(leader);
                Settle();
            }
        }
    }

    /// <summary>Renews the table's confirmation of the epoch, with a row from a query sent at <paramref name="sentMs"/>.</summary>
    public void TableConfirms(LeadershipRow row, long sentMs)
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

    /// <summary>The error for a request that needs the leader.</summary>
    public (ErrorCode Error, string Message) NotLeading() =>
        (
            ErrorCode.NotLeaderOrFollower,
            $"Partition {Partition} is led by node {Row.LeaderNode?.ToString() ?? "none"}, and this is node {Self}. "
                + $"Refresh the metadata and retry."
        );

    /// <summary>True if another live replica may lead.</summary>
    public bool HasSuccessor() => _context.Nodes.Alive.Any(other => other != Self && Row.InSync.MayLead(other));

    /// <summary>True if the leader's high watermark has stalled while appends wait for it. Requires the lock.</summary>
    public bool IsCommitOverdue(LeaderReplica leader) =>
        _commits.IsOverdue(leader.HighWatermark, _log.HighWatermark < _log.EndOffset, _context.Clock.NowMs);

    /// <summary>Sends the pushes that are due.</summary>
    public void ContinuePushes() => _pushes.ContinueAll();

    /// <summary>Lets reads start.</summary>
    public void NoteCommittedKnown() => _committedKnown.TrySetResult();

    /// <summary>Resumes the ticks after a change. Does not block.</summary>
    public void Wake()
    {
        if (IsAlone)
        {
            _context.Ticks.NoteBusy();
        }
        _slot.Resume();
    }

    public void Dispose() => Turn.Dispose();

    private void AdoptOptions()
    {
        Options = ReplicationRules.Make(_settings, _row, _context.Rows.Roles, IsInternal);
        _leader?.Configure(Options);
        Follower?.Configure(Options);
    }

    private void Commit(Offset limit)
    {
        if (limit != Offset.None)
        {
            if (_log.Replication.CommitLimit != limit)
            {
                _log.Replication.CommitLimit = limit;
            }
            _committedKnown.TrySetResult();
        }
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
