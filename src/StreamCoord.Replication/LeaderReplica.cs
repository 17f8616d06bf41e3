namespace StreamCoord.Replication;

/// <summary>
/// The leader state machine for one epoch. Plans pushes and tracks the high watermark, the lease and the in-sync set. No I/O: the caller
/// writes the log, sends pushes, updates the table and supplies the time.
/// </summary>
/// <remarks>
/// <para>Not thread-safe. Before construction, the epoch must be stored in the table and the log must reject batches from older epochs.
/// Invariants: all but <see cref="InSyncSet.LaggingMax"/> of the replicas that are or may be in sync have acknowledged
/// <see cref="HighWatermark"/>, and none has other records below it; it never decreases; and every later leader has all records below it.
/// </para>
/// <para>While the outcome of an in-sync change is unknown, both outcomes are allowed for: a commit must satisfy both sets, and only
/// replicas in both count towards <c>min.insync.replicas</c>. The change is retried until the row's version changes, because an abandoned
/// statement may still execute.</para>
/// </remarks>
public sealed class LeaderReplica
{
    private readonly IReplicaLog _log;

    // The progress of every other node that is assigned or may be in sync. Like all state here, guarded by the owner's lock
    // (ReplicaState.Gate).
    private readonly Dictionary<NodeId, PeerProgress> _peers = [];

    private readonly ReplyCount _replies;

    // The log end offset when the epoch began. The high watermark is unknown until enough in-sync replicas reach it.
    private readonly Offset _epochStart;
    private readonly long _startMs;

    // The end of the furthest batch that any follower can have received from this log.
    private Offset _sentTo;

    // A change that would leave too few replicas with the committed records. Commits satisfy it already, so that the others catch up.
    private InSyncChange? _intended;

    // The current options; Configure replaces them.
    private ReplicationOptions _options;

    // The assigned nodes in order. Those from index InSyncMax on are learners.
    private NodeId[] _replicas;

    // Set once. A resigned leader holds no lease and proposes no new in-sync changes.
    private bool _isResigned;

    // The replica that may take over from this resigned leader without comparing logs, so that commits need it.
    private ReplicaId? _successor;

    // Set once consumers read from any follower in this term.
    private bool _hasReaders;

    // Above every push number sent to a removed peer. A re-added peer starts here, so that stale replies are ignored.
    private long _numbersUsed;

    /// <summary>
    /// The send time of the latest table query that confirmed this epoch. No eligible replica can start serving until one lease period
    /// after it.
    /// </summary>
    private long _confirmedSentMs = long.MinValue;

    // What was known to be committed when the epoch began.
    private readonly CommitMark _committedBefore = CommitMark.None;

    /// <summary>Begins a term.</summary>
    /// <param name="self">The leader.</param>
    /// <param name="epoch">The leader epoch.</param>
    /// <param name="log">The leader's log.</param>
    /// <param name="inSync">The in-sync set returned by the claim. Includes the leader.</param>
    /// <param name="replicas">All assigned nodes, with learners (<see cref="ReplicationOptions.InSyncMax"/>) last.</param>
    /// <param name="options">How the partition is replicated.</param>
    /// <param name="nowMs">The monotonic clock.</param>
    public LeaderReplica(
        ReplicaId self,
        LeaderEpoch epoch,
        IReplicaLog log,
        InSyncSet inSync,
        IEnumerable<NodeId> replicas,
        ReplicationOptions options,
        long nowMs
    )
    {
        Invariant.Holds(inSync.Contains(self));
        (Self, Epoch, _log, InSync, _options) = (self, epoch, log, inSync, options);
        (_epochStart, _startMs, _replies) = (log.EndOffset, nowMs, new ReplyCount(self, _peers));
        (_sentTo, _replicas) = (_epochStart, [.. replicas]);
        FindPeers(nowMs);
        // Before the first epoch, no replica had any records.
        foreach (ReplicaId member in epoch.Value == 0 ? inSync.Members : [])
        {
            _peers.GetValueOrDefault(member.Node)?.Aligned = member;
        }
        Advance();
    }

    /// <summary>The leader replica.</summary>
    public ReplicaId Self { get; }

    /// <summary>The leader epoch.</summary>
    public LeaderEpoch Epoch { get; }

    /// <summary>The node's shared leases. If null, an idle partition keeps sending its own heartbeats.</summary>
    public SharedLeases? Leases { get; init; }

    /// <summary>The last in-sync set seen in the table.</summary>
    public InSyncSet InSync { get; private set; }

    /// <summary>The requested in-sync change whose outcome is not yet known, or null.</summary>
    public InSyncChange? Pending { get; private set; }

    /// <summary>
    /// All records below this offset are committed; <see cref="Offset.None"/> until enough replicas reach the start of this epoch.
    /// </summary>
    public Offset HighWatermark { get; private set; } = Offset.None;

    /// <summary>
    /// What this replica knows to be committed, also while the high watermark is unknown. Initialize it from the previous role.
    /// </summary>
    public CommitMark Committed
    {
        get => _committedBefore.Raise(HighWatermark, Epoch);
        init => _committedBefore = value.In(Epoch).LimitTo(_epochStart);
    }

    /// <summary>True once consumers read from a follower in this term.</summary>
    public bool HasReaders => _hasReaders;

    /// <summary>True if a follower that serves reads should be sent the new high watermark now.</summary>
    public bool HasNewsForReaders => (_hasReaders || _options.IsReadEverywhere) && !IsDeposed && _peers.Values.Any(OwesCommits);

    /// <summary>True once a newer epoch has been seen, which ends this term.</summary>
    public bool IsDeposed { get; private set; }

    /// <summary>True once this term has given up its lease for a successor.</summary>
    public bool IsResigned => _isResigned;

    /// <summary>The nodes that receive pushes.</summary>
    public IReadOnlyCollection<NodeId> Peers => _peers.Keys;

    /// <summary>The largest number of unacknowledged records among the followers that have replied in this term.</summary>
    public long FollowerLagMax =>
        _peers
            .Values.Where(peer => peer.AcknowledgedOffset != Offset.None)
            .Select(peer => Math.Max(_log.EndOffset - peer.AcknowledgedOffset, 0))
            .DefaultIfEmpty()
            .Max();

    /// <summary>The reachable in-sync followers and their acknowledged offsets.</summary>
    public IEnumerable<(NodeId Node, Offset AcknowledgedOffset)> InSyncPeers =>
        InSync
            .Members.Where(member => ProgressOf(member) is { IsUnreachable: false })
            .Select(member => (member.Node, ProgressOf(member)!.AcknowledgedOffset));

    /// <summary>
    /// True while an eligible replica can take over without contacting this leader. Reads then depend on <see cref="TableConfirms"/>, and
    /// nothing is committed.
    /// </summary>
    public bool HasEligible => InSync.Eligible.Count > 0 || Pending is { Eligible.Count: > 0 };

    /// <summary>
    /// True if no later leader can commit a record of an earlier epoch that this log lacks. Until then, a replica that may lead has not
    /// shown that it is free of such records.
    /// </summary>
    public bool ExcludesEarlierRecords => HighWatermark > _epochStart || Possible.Concat(InSync.Eligible).All(_replies.IsAligned);

    // The offset that enough followers have acknowledged for a commit, whatever the leader's own disk has.
    private Offset FollowersReached => _replies.FindAcknowledged(InSync.Members, _options.LaggingMaxOf(InSync.Members.Count));

    // Everything that this or an earlier leader has committed is below this offset.
    private Offset CommittedBound => Offset.Max(HighWatermark, _epochStart);

    // The replicas that are in sync before or after the pending change.
    private IEnumerable<ReplicaId> Possible => Pending is { } pending ? InSync.Members.Union(pending.Members) : InSync.Members;

    /// <summary>The number of replicas that are in sync whether or not the pending change succeeds.</summary>
    public int CertainCount => Pending is { } pending ? InSync.Members.Intersect(pending.Members).Count() : InSync.Members.Count;

    /// <summary>
    /// Applies a new assignment. Added nodes start receiving pushes. Removed nodes are tracked until they leave the in-sync set.
    /// </summary>
    public void ReplicateTo(IEnumerable<NodeId> replicas, long nowMs)
    {
        _replicas = [.. replicas];
        FindPeers(nowMs);
    }

    /// <summary>
    /// Continues what this leader's previous term knew of the followers. A coordinator begins a term after each failed write, so a silent
    /// follower would otherwise stay in sync and block every write.
    /// </summary>
    public void InheritLag(LeaderReplica previous)
    {
        bool isSameLog = Epoch == previous.Epoch.Next() && previous._sentTo <= _epochStart;
        foreach ((NodeId node, PeerProgress peer) in _peers)
        {
            PeerProgress before = previous._peers.GetValueOrDefault(node, peer);
            (peer.CaughtUpMs, peer.Aligned) = (before.CaughtUpMs, isSameLog ? before.Aligned : null);
        }
    }

    /// <summary>Applies new options.</summary>
    public void Configure(ReplicationOptions options)
    {
        _options = options;
        Advance();
    }

    /// <summary>
    /// Marks a follower as serving consumers. For the rest of the term, it gets each new high watermark immediately instead of with the
    /// next records or heartbeat.
    /// </summary>
    public void ReadFrom(NodeId node)
    {
        if (_peers.TryGetValue(node, out PeerProgress? peer))
        {
            (peer.HasReaders, _hasReaders) = (true, true);
        }
    }

    /// <summary>Replaces <see cref="ReplicationOptions.PushesUnderWayMax"/> for one follower.</summary>
    public void LimitPushes(NodeId node, int inFlightMax) => _peers.GetValueOrDefault(node)?.InFlightMax = inFlightMax;

    /// <summary>Updates the high watermark after the log has grown or was flushed.</summary>
    public void LogChanged() => Advance();

    /// <summary>
    /// True while no other replica can be the leader: as many followers as a commit needs have replied to a push sent within the lease
    /// period. Reads need the lease; commits do not, because a successor fences one of those who acknowledge them. Eligible replicas grant
    /// no lease, so if there are any, the table must also have confirmed the epoch within the lease period.
    /// </summary>
    public bool HoldsLease(long nowMs) =>
        !IsDeposed
        && !_isResigned
        && (!HasEligible || nowMs < _confirmedSentMs + _options.LeaseMs)
        && _replies.CountSilent(InSync.Members, nowMs - _options.LeaseMs) <= InSync.LaggingMax
        && (Pending is null || _replies.CountSilent(Pending.Members, nowMs - _options.LeaseMs) <= Pending.LaggingMax);

    /// <summary>
    /// True if shared leases replace all heartbeats, and nothing else is due. That stays so until the log or this instance is changed, one
    /// of those leases ends, or an offline node returns.
    /// </summary>
    /// <param name="nowMs">The monotonic clock.</param>
    /// <param name="isOffline">Whether pushes to a node cannot be sent. It needs no heartbeats once it has left the in-sync set.</param>
    public bool IsIdle(long nowMs, Func<NodeId, bool>? isOffline = null) =>
        !IsDeposed
        && !HasEligible
        && Pending is null
        && _peers.All(pair => IsIdle(pair.Value) || (isOffline?.Invoke(pair.Key) == true && CanDoWithout(pair.Key)))
        && !IsChangeDue(nowMs);

    /// <summary>True if enough followers have the records below an offset, and the leader has yet to flush them.</summary>
    public bool IsWaitingForItself(Offset offset) => _options.Counting(_log) < offset && FollowersReached >= offset;

    /// <summary>True if the node is not in sync, so commits do not wait for it.</summary>
    public bool IsCatchingUp(NodeId node) => !Possible.Any(member => member.Node == node);

    /// <summary>Returns the nodes with a push due.</summary>
    public IReadOnlyList<NodeId> FindDue(long nowMs)
    {
        List<NodeId>? due = null;
        foreach ((NodeId node, PeerProgress peer) in _peers)
        {
            if (!IsDeposed && IsDue(peer, nowMs))
            {
                (due ??= []).Add(node);
            }
        }
        return due ?? (IReadOnlyList<NodeId>)[];
    }

    /// <summary>
    /// Plans the next push to a node, or returns null if none is due. The push counts as in flight until it gets a reply or fails.
    /// </summary>
    public PushPlan? PlanPush(NodeId node, long nowMs)
    {
        if (IsDeposed || !_peers.TryGetValue(node, out PeerProgress? peer) || !IsDue(peer, nowMs))
        {
            return null;
        }
        // A new replica, or one that has to start again anyway, does not copy what the tier has.
        Offset first = Offset.Max(_log.StartOffset, Offset.Min(_log.TieredEnd, _log.EndOffset));
        bool isReset = peer.NextOffset < (peer.NextOffset == Offset.Zero ? first : _log.StartOffset);
        Offset from = isReset ? Offset.Max(first, _log.StartOffset) : peer.NextOffset;
        bool isIdle = Leases is not null && nowMs >= peer.DueMs && HasEverything(peer);
        return new PushPlan(
            node,
            peer.Begin(nowMs + _options.HeartbeatMs),
            from,
            HasBatches: isReset || (!peer.IsProbing && from < _log.EndOffset),
            isReset
        )
        {
            IsIdle = isIdle,
        };
    }

    /// <summary>Builds a planned push.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="batches">The batches read from the plan's offset; empty if the plan has none.</param>
    /// <param name="nowMs">The monotonic clock, read before the push is sent.</param>
    public Push Send(PushPlan plan, IReadOnlyList<BatchMark> batches, long nowMs)
    {
        // Read once, because retention does not take the owner's lock.
        (Offset start, Offset tieredEnd) = (_log.ReadableStart, _log.TieredEnd);
        Offset expected = Offset.Zero;
        _sentTo = batches.Count > 0 ? Offset.Max(_sentTo, batches[^1].NextOffset) : _sentTo;
        if (_peers.TryGetValue(plan.Node, out PeerProgress? peer))
        {
            expected = peer.IsProbing ? Offset.Max(peer.AcknowledgedOffset, CommittedOn(plan.Node)) : expected;
            peer.Sent(batches.Count > 0 ? batches[^1].NextOffset : peer.NextOffset, HighWatermark, start);
            peer.SentTieredEnd = tieredEnd;
        }
        return new Push
        {
            Epoch = Epoch,
            Number = plan.Number,
            SentAtMs = nowMs,
            From = plan.From,
            EpochBefore = _log.EpochBefore(plan.From),
            IsReset = plan.IsReset,
            Batches = batches,
            HighWatermark = HighWatermark,
            StartOffset = start,
            TieredEnd = tieredEnd,
            IdleLeader = plan.IsIdle ? Self : null,
            EndOffset = _log.EndOffset,
            ExpectedOffset = expected,
        };
    }

    /// <summary>Handles a push that failed or timed out.</summary>
    public void PushFailed(PushPlan plan, long nowMs)
    {
        if (_peers.TryGetValue(plan.Node, out PeerProgress? peer))
        {
            peer.Failed(plan.Number, plan.From, nowMs + _options.HeartbeatMs / 2);
        }
    }

    /// <summary>Handles the reply to a push.</summary>
    public void PushAnswered(PushPlan plan, PushReply reply, long nowMs)
    {
        if (reply.Epoch > Epoch)
        {
            IsDeposed = true;
            return;
        }
        if (reply.Outcome == PushOutcome.Fenced)
        {
            PushFailed(plan, nowMs);
            return;
        }
        // Ignore replies from before the peer was removed: they may describe a log that has since been deleted.
        if (!_peers.TryGetValue(plan.Node, out PeerProgress? peer) || plan.Number < peer.FirstNumber)
        {
            return;
        }
        if (reply.Outcome == PushOutcome.Refused)
        {
            peer.Refused(reply, plan.From, _log.EndOffset, nowMs, nowMs + _options.HeartbeatMs / 2);
            return;
        }
        Offset from = reply.Outcome == PushOutcome.Diverged ? Offset.Min(plan.From, _log.EndOf(reply.ResumeEpoch)) : plan.From;
        peer.Answered(reply, from, nowMs);
        peer.NoteEnd(_log.EndOffset, nowMs);
        if (ShowsLoss(peer, reply))
        {
            // Without this, commits would wait until the replica is refilled or its lag expires.
            peer.Impair(PeerProgress.LostRecords);
        }
        if (reply.Grant is { } grant && reply.Number == peer.NextNumber - 1 && HasEverything(peer))
        {
            peer.Lease = Leases?.Of(plan.Node, grant, nowMs);
        }
        Advance();
    }

    /// <summary>
    /// Marks a node that the cluster has declared dead. It leaves the in-sync set once the other followers reply, or together with them. It
    /// rejoins if it is actually alive.
    /// </summary>
    public void Unreachable(NodeId node)
    {
        if (_peers.TryGetValue(node, out PeerProgress? peer))
        {
            peer.IsUnreachable = true;
        }
    }

    /// <summary>
    /// Returns the in-sync change to write to the table, or null. Keeps returning the same change until <see cref="TableSays"/> resolves
    /// it.
    /// </summary>
    public InSyncChange? ProposeChange(long nowMs)
    {
        if (IsDeposed || _isResigned || Pending is not null)
        {
            return IsDeposed ? null : Pending;
        }
        _intended = IsChangeDue(nowMs) ? PlanChange(nowMs) : null;
        if (_intended is { } change && CountLagging([.. change.Result.Candidates]) <= change.LaggingMax)
        {
            (Pending, _intended) = (change, null);
        }
        return Pending;
    }

    /// <summary>Records that a table query sent at <paramref name="sentMs"/> confirmed this epoch.</summary>
    public void TableConfirms(long sentMs) => _confirmedSentMs = Math.Max(_confirmedSentMs, sentMs);

    /// <summary>Applies the epoch and in-sync set read from the table.</summary>
    public void TableSays(LeaderEpoch epoch, InSyncSet inSync)
    {
        if (epoch != Epoch)
        {
            IsDeposed |= epoch > Epoch;
            return;
        }
        if (inSync.Version > InSync.Version)
        {
            bool isUnbroken = inSync.Version == InSync.Version + 1;
            (InSync, Pending, _intended) = (inSync, null, null);
            if (!isUnbroken)
            {
                ProbeOutOfSyncReplicas();
            }
            ForgetStrangers();
            Advance();
        }
    }

    /// <summary>Permanently gives up the lease. A successor that is notified can then claim the next epoch without waiting.</summary>
    public void Resign() => (_isResigned, _intended) = (true, null);

    /// <summary>Resigns in favor of the result of <see cref="FindSuccessor"/>. Nothing is committed without it from now on.</summary>
    public void Resign(ReplicaId successor)
    {
        // An earlier successor may still take over, so commits then need every follower.
        _successor = _isResigned && _successor != successor ? null : successor;
        Resign();
    }

    /// <summary>Returns an assigned, in-sync follower that has the entire log, or null.</summary>
    /// <param name="wanted">The required successor; null for any.</param>
    public ReplicaId? FindSuccessor(NodeId? wanted = null)
    {
        foreach (ReplicaId member in Pending is null ? InSync.Members : [])
        {
            bool isCandidate = member != Self && !IsLearner(member.Node) && (wanted is null || wanted == member.Node);
            if (isCandidate && ProgressOf(member) is { IsUnreachable: false } peer && peer.AcknowledgedOffset == _log.EndOffset)
            {
                return member;
            }
        }
        return null;
    }

    private bool IsDue(PeerProgress peer, long nowMs)
    {
        bool hasNews =
            !peer.IsProbing && peer.NextOffset < _log.EndOffset && peer.InFlightCount < (peer.InFlightMax ?? _options.PushesUnderWayMax);
        return hasNews || OwesCommits(peer) || (peer.InFlightCount == 0 && nowMs >= peer.DueMs && !IsIdle(peer));
    }

    private bool HasEverything(PeerProgress peer) =>
        peer is { IsProbing: false, IsUnreachable: false, IsImpaired: false, InFlightCount: 0 }
        && peer.AcknowledgedOffset == _log.EndOffset
        && peer.NextOffset == _log.EndOffset
        && HighWatermark == _log.EndOffset;

    // A heartbeat would repeat the last one.
    private bool IsIdle(PeerProgress peer) =>
        peer.Lease is { IsEnded: false }
        && HasEverything(peer)
        && (peer.SentHighWatermark, peer.SentStartOffset, peer.SentTieredEnd) == (HighWatermark, _log.ReadableStart, _log.TieredEnd);

    private Offset CommittedOn(NodeId node) =>
        InSync.LaggingMax == 0 && InSync.Members.Any(member => member.Node == node) ? Committed.Offset : Offset.Zero;

    // Where followers may lag, a short log proves nothing. A corrupt replica accepts pushes without acknowledging anything.
    private bool ShowsLoss(PeerProgress peer, PushReply reply) =>
        InSync.LaggingMax == 0
            ? peer.EndOffset < Committed.Offset && InSync.Contains(reply.Replica)
            : reply.Outcome == PushOutcome.Accepted && reply.AcknowledgedOffset == Offset.None;

    private bool CanDoWithout(NodeId node) => IsCatchingUp(node) && HighWatermark == _log.EndOffset;

    private bool OwesCommits(PeerProgress peer) =>
        (peer.HasReaders || _options.IsReadEverywhere)
        && peer is { IsProbing: false, InFlightCount: 0 }
        && peer.SentHighWatermark < HighWatermark;

    private void FindPeers(long nowMs)
    {
        foreach (NodeId node in _replicas.Concat(Possible.Select(member => member.Node)).Where(node => node != Self.Node))
        {
            _peers.TryAdd(node, new PeerProgress(_log.EndOffset, nowMs, _numbersUsed));
        }
        ForgetStrangers();
    }

    // Resets out-of-sync peers after missed row versions: they may have been removed, deleted their logs and been added again.
    private void ProbeOutOfSyncReplicas()
    {
        foreach ((NodeId node, PeerProgress peer) in _peers.Where(pair => InSync.Members.All(member => member.Node != pair.Key)).ToArray())
        {
            _peers[node] = new PeerProgress(_log.EndOffset, peer.DueMs, peer.NextNumber);
        }
    }

    private void ForgetStrangers()
    {
        foreach (
            NodeId node in _peers.Keys.Where(node => !_replicas.Contains(node) && Possible.All(member => member.Node != node)).ToArray()
        )
        {
            _numbersUsed = Math.Max(_numbersUsed, _peers[node].NextNumber);
            _peers.Remove(node);
        }
    }

    // Does not allocate, because it runs several times per second for every partition and almost always returns false.
    private bool IsChangeDue(long nowMs)
    {
        for (int i = 0; i < InSync.Members.Count; i++)
        {
            if (InSync.Members[i] != Self && !Keeps(InSync.Members[i], nowMs))
            {
                return true;
            }
        }
        foreach (PeerProgress peer in _peers.Values)
        {
            if (Joins(peer, nowMs) && !InSync.Contains(peer.Replica!.Value))
            {
                return true;
            }
        }
        return InSync.Eligible.Count > 0
            ? InSync.Members.Count >= _options.InSyncMin || !InSync.Eligible.All(HasCommitted)
            : InSync.LaggingMax != _options.LaggingMaxOf(InSync.Members.Count);
    }

    private InSyncChange PlanChange(long nowMs)
    {
        List<ReplicaId> members = [.. InSync.Members.Where(member => member == Self || Keeps(member, nowMs))];
        members.AddRange(
            _peers.Values.Where(peer => Joins(peer, nowMs)).Select(peer => peer.Replica!.Value).Where(replica => !members.Contains(replica))
        );
        ReplicaId[] eligible = members.Count >= _options.InSyncMin ? [] : FindEligible(members);
        return new InSyncChange(Epoch, InSync.Version, members)
        {
            Eligible = eligible,
            LaggingMax = eligible.Length == 0 ? _options.LaggingMaxOf(members.Count) : CountLagging([.. members, .. eligible]),
            Reason = string.Join(
                ' ',
                InSync
                    .Members.Except(members)
                    .Select(member => $"Broker {member.Node} left the in-sync replicas, because {WhyLeaves(member, nowMs)}.")
                    .Concat(members.Except(InSync.Members).Select(member => $"Broker {member.Node} caught up and is in sync."))
            ),
        };
    }

    // The most of these replicas that can lack committed records. One that joins has them all.
    private int CountLagging(IReadOnlyList<ReplicaId> replicas) =>
        Math.Min(InSync.LaggingMax, _replies.CountBelow(replicas, CommittedBound));

    private ReplicaId[] FindEligible(List<ReplicaId> members) =>
        [.. InSync.Members.Union(InSync.Eligible).Where(replica => !members.Contains(replica) && HasCommitted(replica))];

    // Corruption can make a replica lose acknowledged records. One that has not replied in this term is assumed complete, like any in-sync
    // replica. One that is allowed to lag stays too, because a successor may need its log for the comparison.
    private bool HasCommitted(ReplicaId replica) =>
        ProgressOf(replica) is not { } peer
        || (InSync.LaggingMax == 0 ? peer.EndOffset >= CommittedBound : peer.Impairment != PeerProgress.LostRecords);

    private bool IsLearner(NodeId node) => Array.IndexOf(_replicas, node) is var place && (place < 0 || place >= _options.InSyncMax);

    // A replica that has become a learner stays in sync until its successor is, so that the swap never lowers their number.
    private bool IsReplaced(NodeId node) =>
        IsLearner(node) && (!_replicas.Contains(node) || InSync.Members.Count(member => !IsLearner(member.Node)) >= _options.InSyncMax);

    private bool Keeps(ReplicaId member, long nowMs) =>
        !IsReplaced(member.Node)
        && _peers.TryGetValue(member.Node, out PeerProgress? peer)
        && (peer.Replica ?? member) == member
        && !peer.IsImpaired
        && !HoldsBackMajority(member, peer, nowMs)
        && (
            peer.IsUnreachable
                ? KeepsSilentFollower(nowMs)
                : peer.CaughtUpMs >= nowMs - _options.LagMsMax || WaitsForAnotherToLeave(peer, nowMs) || IsBusyAndNeeded(member, nowMs)
        );

    // When all disks are busy, all followers can lag. Below the minimum, writes would fail instead of wait, so the fastest ones stay.
    private bool IsBusyAndNeeded(ReplicaId member, long nowMs) =>
        InSync
            .Members.Select(ProgressOf)
            .OfType<PeerProgress>()
            .Where(peer => !peer.IsUnreachable && !peer.IsImpaired)
            .Where(peer => peer.CaughtUpMs >= nowMs - _options.LagMsMax || peer.AdvancedMs >= nowMs - (_options.LagMsMax / 2))
            .OrderByDescending(peer => peer.AcknowledgedOffset.Value)
            .Take(_options.InSyncMin - 1)
            .Contains(ProgressOf(member));

    // A follower may have records of an earlier leader, so no commit passes it until it has replied. It leaves if it takes too long.
    private bool HoldsBackMajority(ReplicaId member, PeerProgress peer, long nowMs) =>
        InSync.LaggingMax > 0
        && !_replies.IsAligned(member)
        && nowMs >= Math.Max(_startMs, peer.AnsweredSentMs ?? long.MinValue) + (_options.LeaseMs / 2)
        && FollowersReached is var reached
        && reached >= _epochStart
        && reached > HighWatermark;

    // Followers that fell silent together leave together. One that left a moment before the set fell below its minimum would not be
    // eligible, although it has every committed record. Commits wait for the other follower anyway.
    private bool WaitsForAnotherToLeave(PeerProgress lagging, long nowMs) =>
        _peers.Any(other =>
            !IsCatchingUp(other.Key)
            && other.Value.CaughtUpMs >= nowMs - _options.LagMsMax
            && other.Value.CaughtUpMs < lagging.CaughtUpMs + _options.LagMsMax / 5
        );

    // Nodes that fail together are declared dead one by one. The first stays in sync until the others reply or leave, for the same reason.
    private bool KeepsSilentFollower(long nowMs) =>
        InSync.Members.Any(member =>
            _peers.GetValueOrDefault(member.Node) is { IsUnreachable: false } peer
            && (peer.AnsweredSentMs is not { } sentMs || nowMs >= sentMs + _options.LeaseMs)
            && Keeps(member, nowMs)
        );

    private string WhyLeaves(ReplicaId member, long nowMs) =>
        IsReplaced(member.Node) || !_peers.TryGetValue(member.Node, out PeerProgress? peer) ? "the partition was reassigned"
        : peer.IsUnreachable ? "it is offline"
        : peer.Impairment is { } impairment ? impairment
        : peer.CaughtUpMs < nowMs - _options.LagMsMax ? $"it has not caught up for {_options.LagMsMax} ms"
        : HoldsBackMajority(member, peer, nowMs) ? "it has not responded to the new leader"
        : "its data directory was replaced";

    // A follower drops an earlier leader's uncommitted records when it reaches the end of this log, or gets the first record of this epoch.
    // It must not join before that (see ExcludesEarlierRecords).
    private bool Joins(PeerProgress peer, long nowMs) =>
        peer is { Replica: { } replica }
        && peer.AcknowledgedOffset >= Offset.Min(_epochStart + 1, _log.EndOffset)
        && !IsLearner(replica.Node)
        && peer is { IsUnreachable: false, IsImpaired: false }
        && peer.AcknowledgedOffset >= CommittedBound
        && peer.CaughtUpMs >= nowMs - _options.LagMsMax;

    private PeerProgress? ProgressOf(ReplicaId member) => _replies.Find(member);

    // The row limits the lagging replicas. The options set a lower limit during a change back to Kafka's rule.
    private Offset FindCommittable(IReadOnlyList<ReplicaId> members, int laggingMax)
    {
        int allowed = _isResigned && _successor is null ? 0 : Math.Min(laggingMax, _options.LaggingMaxOf(members.Count));
        Offset acknowledged = _replies.FindAcknowledged(members, allowed);
        return allowed == 0 ? acknowledged : Offset.Min(acknowledged, _replies.FindDivergence(members, _committedBefore.Offset));
    }

    private void Advance()
    {
        if (CertainCount < _options.InSyncMin || HasEligible)
        {
            return;
        }
        Offset committed = Offset.Min(_options.Counting(_log), FindCommittable(InSync.Members, InSync.LaggingMax));
        if ((Pending ?? _intended) is { } change)
        {
            committed = Offset.Min(committed, FindCommittable(change.Members, change.LaggingMax));
        }
        if (_successor is { } successor)
        {
            committed = Offset.Min(committed, _replies.AcknowledgedBy(successor));
        }
        if (committed >= _epochStart)
        {
            HighWatermark = Offset.Max(HighWatermark, committed);
        }
    }
}
