namespace StreamCoord.Replication;

/// <summary>
/// The follower state machine. Decides how a push changes the log, acknowledges only records that the log has, and grants the leader a
/// lease. No I/O: the caller changes the log and supplies the time.
/// </summary>
/// <remarks>
/// Not thread-safe: each push is judged, applied and answered before the next. Invariant: <see cref="HighWatermark"/> &lt;= the offset
/// known to match the leader &lt;= the log end offset, and committed records are truncated only after an unclean election. The known epoch
/// never decreases, even across restarts, because it is initialized from the leadership table, where every epoch is stored before its
/// leader sends anything.
/// </remarks>
public sealed class FollowerReplica
{
    private readonly IReplicaLog _log;
    private ReplicationOptions _options;

    // The log is known to match the current leader's below this offset. Reset for each epoch.
    private Offset _matchedTo = Offset.Zero;

    // When the lease granted to the leader expires, on the local clock. No takeover starts earlier.
    private long _grantedUntilMs;

    // The shared lease that this replica has joined, or null. Its renewals extend the granted lease too. The leader counts on that until
    // it sends another push, so leaving it at any other time must end it.
    private LeaseGrant? _grant;

    // The highest push number seen in this epoch. Only that push decides about _grant.
    private long _newestNumber = -1;

    // While true, all pushes are fenced.
    private bool _isTakingOver;

    // The table epoch that the latest claim tried to replace.
    private LeaderEpoch _claimedFrom = LeaderEpoch.Unknown;

    // The values of Committed and IsVerified.
    private CommitMark _committed = CommitMark.None;
    private bool _isVerified = true;

    // The replica is verified once it matches the leader up to here. Set by the first push of each epoch.
    private Offset _verifiedAt = Offset.None;

    /// <summary>Creates the follower state.</summary>
    /// <param name="self">This replica.</param>
    /// <param name="log">The replica's log.</param>
    /// <param name="options">The replication options.</param>
    /// <param name="tableEpoch">The epoch in the leadership table, read after this process started.</param>
    /// <param name="grantedUntilMs">
    /// When any lease that it may have granted expires, on the local clock. Grants are not persisted, so after a restart pass a full lease
    /// from now. Pass a past time if this replica was the leader.
    /// </param>
    public FollowerReplica(ReplicaId self, IReplicaLog log, ReplicationOptions options, LeaderEpoch tableEpoch, long grantedUntilMs)
    {
        (Self, _log, _options, Epoch, _grantedUntilMs) = (self, log, options, tableEpoch, grantedUntilMs);
    }

    /// <summary>This replica.</summary>
    public ReplicaId Self { get; }

    /// <summary>The node's shared leases. If null, this replica joins none.</summary>
    public LeaseGrants? Grants { get; init; }

    /// <summary>True if a shared lease replaces the leader's heartbeats. Nothing is then due until it ends or the log changes.</summary>
    public bool IsIdle => _grant is { IsActive: true } && !HasLostRecords && !IsReleased;

    /// <summary>True if a failed flush has removed records that the leader takes for replicated.</summary>
    public bool HasLostRecords => _log.EndOffset < _matchedTo;

    /// <summary>The highest known leader epoch.</summary>
    public LeaderEpoch Epoch { get; private set; }

    /// <summary>All records below this offset are committed and in the local log; <see cref="Offset.None"/> until known.</summary>
    public Offset HighWatermark { get; private set; } = Offset.None;

    /// <summary>
    /// What this replica knows to be committed. Unlike <see cref="HighWatermark"/>, it is kept across restarts and roles.
    /// </summary>
    public CommitMark Committed
    {
        get => _committed;
        init => _committed = value.In(Epoch);
    }

    /// <summary>
    /// True if the log is known to have everything that this replica has ever acknowledged. Initialize it to false after a restart. It
    /// becomes true when the replica catches up with a leader, or an operator elects it. Until then, it may lead only after a
    /// <see cref="LogComparison"/>.
    /// </summary>
    public bool IsVerified
    {
        get => _isVerified && _log.EndOffset >= _committed.Offset;
        init => _isVerified = value;
    }

    /// <summary>True if this replica refuses the current leader, which lacks committed records that this log has.</summary>
    public bool IsContesting { get; private set; }

    /// <summary>True from its decision to take over until the outcome is known.</summary>
    public bool IsTakingOver => _isTakingOver;

    /// <summary>True if the current epoch's leader has released its lease.</summary>
    public bool IsReleased { get; private set; }

    /// <summary>
    /// True if this replica may succeed the current epoch without a <see cref="Succession"/>: that epoch's leader has handed over to it, or
    /// an operator has elected it.
    /// </summary>
    public bool IsAppointed { get; private set; }

    // Records below this offset are committed and identical on every leader. Capped at the log end, because a failed flush may have
    // truncated the log below the high watermark.
    private Offset CommittedFloor => Offset.Min(Offset.Max(_log.StartOffset, HighWatermark), _log.EndOffset);

    /// <summary>Applies new options.</summary>
    public void Configure(ReplicationOptions options) => _options = options;

    /// <summary>Decides how to apply a push to the log. Every push that is not fenced renews the leader's lease.</summary>
    public PushVerdict Judge(Push push, long nowMs)
    {
        if (push.Epoch < Epoch || _isTakingOver)
        {
            return PushVerdict.Refused(PushOutcome.Fenced);
        }
        Learn(push.Epoch);
        _grantedUntilMs = GrantedUntilMs(renewedMs: nowMs);
        if (push.Number > _newestNumber)
        {
            (_newestNumber, _grant) = (push.Number, null);
        }
        ForgetLostRecords();
        if (_verifiedAt == Offset.None)
        {
            _verifiedAt = Offset.Max(push.EndOffset, push.HighWatermark);
        }
        IsContesting = IsContesting || ReplacesCommitted(push);
        if (IsContesting)
        {
            return PushVerdict.Refused(PushOutcome.Refused);
        }
        // A reset push also keeps matching batches, because it may be a delayed push and they may have been acknowledged since.
        return push.IsReset || Matches(push) ? Compare(push) : PushVerdict.Refused(PushOutcome.Diverged);
    }

    /// <summary>
    /// Builds the reply after the verdict was applied to the log. Fences the push if a newer epoch was seen in the meantime.
    /// </summary>
    public PushReply Answer(Push push, in PushVerdict verdict)
    {
        PushOutcome result = push.Epoch == Epoch ? verdict.Outcome : PushOutcome.Fenced;
        Offset acknowledged = result == PushOutcome.Accepted ? Accept(push) : Offset.None;
        Offset resumeAt = result == PushOutcome.Diverged ? ResumePoint(push) : Offset.None;
        LeaderEpoch resumeEpoch = resumeAt == Offset.None ? LeaderEpoch.Unknown : _log.EpochBefore(resumeAt);
        return new PushReply(result, Self, Epoch, push.Number, push.SentAtMs, acknowledged, _log.EndOffset, resumeAt, resumeEpoch)
        {
            Grant = result == PushOutcome.Accepted ? TryJoinSharedLease(push)?.Id : null,
            IsContesting = IsContesting,
        };
    }

    /// <summary>Builds the reply to an accepted push that could not be written because the disk is failing.</summary>
    public PushReply AnswerRefused(Push push) =>
        new(
            push.Epoch == Epoch ? PushOutcome.Refused : PushOutcome.Fenced,
            Self,
            Epoch,
            push.Number,
            push.SentAtMs,
            Offset.None,
            _log.EndOffset,
            Offset.None,
            LeaderEpoch.Unknown
        );

    /// <summary>True if no lease that this replica may have granted prevents a takeover.</summary>
    public bool MayTakeOver(long nowMs) => _isTakingOver || nowMs >= GrantedUntilMs(_grant?.RenewedMs ?? long.MinValue);

    /// <summary>Returns for how long a leader may still rely on the lease that this replica has granted.</summary>
    public int LeaseLeftMs(long nowMs) => (int)(Math.Max(GrantedUntilMs(_grant?.RenewedMs ?? long.MinValue), nowMs) - nowMs);

    /// <summary>
    /// Starts a takeover if the granted lease has expired. The replica then rejects all pushes, and so grants no new lease, until it leads
    /// or <see cref="EndTakeOver"/> is called.
    /// </summary>
    public bool TryBeginTakeOver(long nowMs)
    {
        if (MayTakeOver(nowMs))
        {
            EndSharedLease();
            // A renewal may have arrived since the first check.
            _isTakingOver = MayTakeOver(nowMs);
        }
        return _isTakingOver;
    }

    /// <summary>
    /// Ends the shared lease that this replica has joined, so that the leader sends heartbeats again. Call it when their replies would have
    /// changed, and before discarding this instance.
    /// </summary>
    public void EndSharedLease()
    {
        if (_grant is { } grant)
        {
            grant.End();
            (_grantedUntilMs, _grant) = (GrantedUntilMs(grant.RenewedMs), null);
        }
    }

    /// <summary>Returns the epoch to claim.</summary>
    /// <param name="tableEpoch">The epoch in the leadership table, which the claim replaces.</param>
    public LeaderEpoch NextEpoch(LeaderEpoch tableEpoch)
    {
        _claimedFrom = tableEpoch;
        LeaderEpoch written = _log.EpochBefore(_log.EndOffset);
        LeaderEpoch newest = tableEpoch > written ? tableEpoch : written;
        return (newest > Epoch ? newest : Epoch).Next();
    }

    /// <summary>Resumes following after the claim has definitely failed.</summary>
    /// <param name="tableEpoch">The table's current epoch.</param>
    public void EndTakeOver(LeaderEpoch tableEpoch)
    {
        _isTakingOver = false;
        Learn(tableEpoch);
    }

    /// <summary>
    /// Applies the table's epoch. A claim with an unknown outcome may still succeed, so the takeover continues and no lease is granted. It
    /// ends once another replica has a newer epoch or this one may no longer lead; otherwise this replica could never get back in sync.
    /// </summary>
    /// <param name="tableEpoch">The table's current epoch.</param>
    /// <param name="isOwn">Whether this replica owns that epoch.</param>
    /// <param name="isInSync">Whether this replica may lead.</param>
    public void TableSays(LeaderEpoch tableEpoch, bool isOwn, bool isInSync)
    {
        Learn(tableEpoch);
        _isVerified |= isOwn && UncleanEpochs.Contains(tableEpoch);
        IsAppointed |= isOwn && UncleanEpochs.Contains(tableEpoch) && tableEpoch == Epoch;
        if (_isTakingOver && !isOwn && (tableEpoch != _claimedFrom || !isInSync))
        {
            EndTakeOver(tableEpoch);
        }
    }

    /// <summary>Records an epoch, which fences all older leaders.</summary>
    public void Learn(LeaderEpoch tableEpoch)
    {
        if (tableEpoch > Epoch)
        {
            EndSharedLease();
            (Epoch, _matchedTo, _newestNumber, IsReleased) = (tableEpoch, Offset.Zero, -1, false);
            (_verifiedAt, IsContesting, IsAppointed) = (Offset.None, false, false);
            if (_committed.In(tableEpoch) != _committed)
            {
                (_committed, HighWatermark) = (CommitMark.None, Offset.None);
            }
        }
    }

    /// <summary>Records that an epoch's leader has stopped serving and released its lease.</summary>
    public void Released(LeaderEpoch epoch)
    {
        if (epoch == Epoch)
        {
            (_grantedUntilMs, _grant, IsReleased) = (long.MinValue, null, true);
        }
    }

    /// <summary>Records that an epoch's leader has resigned in favor of this replica, which had its entire log.</summary>
    public void Appointed(LeaderEpoch epoch)
    {
        Released(epoch);
        IsAppointed |= epoch == Epoch;
    }

    private long GrantedUntilMs(long renewedMs) => Math.Max(_grantedUntilMs, renewedMs + _options.LeaseMs + _options.ClockDriftMs);

    private LeaseGrant? TryJoinSharedLease(Push push) =>
        push.IdleLeader is { } leader && push.Number == _newestNumber && !_isTakingOver ? _grant ??= Grants?.To(leader) : null;

    private void ForgetLostRecords()
    {
        if (_log.EndOffset < _committed.Offset)
        {
            (_committed, HighWatermark) = (_committed.LimitTo(_log.EndOffset), Offset.Min(HighWatermark, _log.EndOffset));
            (_isVerified, _verifiedAt) = (false, Offset.None);
        }
    }

    // Epochs never decrease along a log, so the first record of a newer epoch may be in any batch or before the push.
    private bool ReplacesCommitted(Push push) =>
        push.Epoch > _committed.Epoch
        && push.From <= _committed.Offset
        && _log.StartOffset < _committed.Offset
        && (
            _committed.Excludes(push.From + -1, push.EpochBefore)
            || push.Batches.Any(batch => _committed.Excludes(batch.BaseOffset, batch.Epoch))
        );

    private bool Matches(Push push) =>
        push.From <= CommittedFloor || (push.From <= _log.EndOffset && _log.EpochBefore(push.From) == push.EpochBefore);

    // Finds the first batch that the log lacks. Any local records at that offset are from another epoch and are truncated.
    private PushVerdict Compare(Push push)
    {
        Offset beginAt = push.IsReset && push.From > _log.StartOffset ? push.From : Offset.None;
        Offset start = Offset.Max(_log.StartOffset, beginAt);
        int skipped = 0;
        while (skipped < push.Batches.Count && IsHere(push.Batches[skipped], start))
        {
            skipped++;
        }
        if (skipped == push.Batches.Count || push.Batches[skipped].BaseOffset >= _log.EndOffset)
        {
            Offset surplus = skipped < push.Batches.Count ? Offset.None : FindSurplus(push, isNewStart: beginAt != Offset.None);
            return new PushVerdict(PushOutcome.Accepted, beginAt, surplus, skipped);
        }
        // The log start offset can be inside a batch, so this offset may be below it.
        Offset cutTo = push.Batches[skipped].BaseOffset;
        Invariant.Holds(Offset.Max(cutTo, start) >= CommittedFloor);
        return new PushVerdict(PushOutcome.Accepted, beginAt, cutTo, skipped);
    }

    // The log can end in records of an earlier leader that lie beyond this leader's end. If they stayed, the next failover could commit
    // them, long after clients were told that they do not exist. So they go at once, unless this replica knows them to be committed. Even
    // those go after a new start at which no batch has shown that they continue the leader's log.
    private Offset FindSurplus(Push push, bool isNewStart)
    {
        Offset end = push.Batches.Count == 0 ? push.From : push.Batches[^1].NextOffset;
        if (end != push.EndOffset || end < CommittedFloor || end >= _log.EndOffset)
        {
            return Offset.None;
        }
        bool isUnrelated = isNewStart && end == push.From && end > CommittedFloor;
        return _log.EpochBefore(end + 1) < push.Epoch && (isUnrelated || end >= _committed.Offset) ? end : Offset.None;
    }

    private bool IsHere(in BatchMark batch, Offset start) =>
        batch.NextOffset <= CommittedFloor
        || (batch.NextOffset <= _log.EndOffset && _log.EpochBefore(Offset.Max(batch.BaseOffset, start) + 1) == batch.Epoch);

    private Offset Accept(Push push)
    {
        Offset pushedTo = push.Batches.Count == 0 ? push.From : push.Batches[^1].NextOffset;
        _matchedTo = Offset.Max(_matchedTo, pushedTo);
        // A crash may have truncated the log below the matched offset.
        _matchedTo = Offset.Min(_matchedTo, _log.EndOffset);
        HighWatermark = Offset.Max(HighWatermark, Offset.Min(push.HighWatermark, _matchedTo));
        _committed = _committed.Raise(HighWatermark, push.Epoch);
        _isVerified |= _matchedTo >= _verifiedAt;
        return Offset.Min(_matchedTo, _options.Counting(_log));
    }

    // Skips whole epochs: local records with a higher epoch than the leader's at that offset cannot match.
    private Offset ResumePoint(Push push)
    {
        Offset end = Offset.Min(push.From, _log.EndOf(push.EpochBefore));
        return Offset.Max(end, CommittedFloor);
    }
}
