using System.Runtime.InteropServices;
using StreamCoord.Clocks;
using StreamCoord.Groups.Storage;
using StreamCoord.Shares;

namespace StreamCoord.Groups.Shares;

/// <summary>
/// Decides which records of one partition a share group delivers, retries and gives up on (ADR 0037). The host reads the log and stores the
/// changes. Times are monotonic. Pure; not thread-safe.
/// </summary>
/// <remarks>Every offset below <see cref="End"/> is either tracked or finished, so one slow record holds up no other.</remarks>
public sealed class SharePartition
{
    // These bound the state while dead letters cannot be written.
    private const int ReasonLengthMax = 500;
    private const int ReasonsMax = 10_000;

    // The highest lock duration that a silo can allow.
    private const int RenewalMsMax = 3_600_000;

    private readonly UnfinishedRecords _records = new();

    // For each key with an unfinished record, the offsets that are withheld behind it.
    private readonly Dictionary<long, Queue<long>?> _lines = [];
    private readonly StoredPages _pages;

    // The offsets whose transactions have committed since the last changes were taken.
    private List<long>? _committed;
    private long _logStart;

    // How far the wall clock was ahead of the monotonic one when the waits were last converted.
    private long _aheadMs;

    // A retry that is due by this time may be a lock that the previous leader has stored.
    private long _loadedLocksEndMs;

    /// <summary>
    /// Loads stored state. A stored lock becomes a wait. Offsets from the log's end on are forgotten, because new records will get
    /// them.
    /// </summary>
    /// <exception cref="GroupFormatException">A page is malformed.</exception>
    public SharePartition(ShareSnapshot stored, long logEnd, ShareSettings settings, ClockReading now)
    {
        (Settings, End, Totals, _pages) = (settings, Math.Min(stored.Head.End, logEnd), new(stored.Head), new(_records));
        _aheadMs = now.NowMs - now.SteadyMs;
        List<long> beyond = [];
        foreach ((long offset, ShareEntry entry) in _pages.Load(stored.Pages, now))
        {
            if (offset < End)
            {
                Track(offset, entry, now.SteadyMs);
                NoteLoadedWait(offset, now.SteadyMs);
            }
            else
            {
                beyond.Add(offset);
            }
        }
        _ = _records.TakeChanged();
        beyond.ForEach(Finish);
        foreach (long offset in stored.InTransactions ?? [])
        {
            if (offset >= End)
            {
                // Deletes the completion, which would otherwise finish the next record with that offset.
                EndTransaction(offset, isCommit: true, now.SteadyMs);
            }
            else if (_records[offset] is { State: not (ShareState.Finished or ShareState.Withheld or ShareState.Archiving) } entry)
            {
                _records[offset] = entry with
                {
                    State = ShareState.Committing,
                    Deliveries = (byte)(entry.Deliveries + (entry.HasStoredLock ? 0 : 1)),
                };
            }
        }
        Version += End < stored.Head.End || Start != stored.Head.Start ? 1 : 0;
    }

    /// <summary>The group's current settings.</summary>
    public ShareSettings Settings { get; set; }

    /// <summary>The first offset that has not been read.</summary>
    public long End { get; private set; }

    /// <summary>The first unfinished offset.</summary>
    public long Start => _records.First ?? End;

    /// <summary>Rises with each change that must be stored. Only some locks are.</summary>
    public long Version { get; internal set; }

    /// <summary>When <see cref="Advance"/> is next due, or <see cref="long.MaxValue"/>.</summary>
    public long NextDeadlineMs => Math.Min(_records.NextDeadlineMs, _pages.MergeMs);

    /// <summary>The number of locked records, including those that wait for a transaction.</summary>
    public int InFlight => _records.CountOf(ShareState.Held) + _records.CountOf(ShareState.Committing);

    /// <inheritdoc cref="ShareProgress.Deleted"/>
    public long Deleted => Totals.Deleted;

    /// <summary>Whether dead letters must be written.</summary>
    public bool IsArchiving => _records.CountOf(ShareState.Archiving) > 0;

    /// <summary>Whether the limit allows another lock.</summary>
    public bool CanLock => InFlight < Settings.RecordLocks;

    /// <summary>Whether the limit on waiting records allows reading on.</summary>
    public bool CanAdmit => _records.Count - InFlight < Settings.WaitingMax;

    internal UnfinishedRecords Records => _records;

    internal ShareTotals Totals { get; }

    /// <summary>Has the state stored again, although no record has changed.</summary>
    public void MarkChanged() => Version++;

    /// <summary>Returns the first offset in a range that may have a record to deliver, or null.</summary>
    public long? FindNext(long from, long to)
    {
        long next = CanLock ? _records.In(ShareState.Available, from).FirstOrDefault(CanAdmit ? End : to) : to;
        return next < to ? next : null;
    }

    /// <summary>Tracks the next record of the log, given the hash of its key or 0, and the earliest time of its delivery.</summary>
    /// <remarks>With the time <see cref="long.MaxValue"/>, the record waits for an operator.</remarks>
    public void Admit(long offset, long key, long dueMs, long nowMs)
    {
        Invariant.Holds(offset >= End);
        End = offset + 1;
        Version += dueMs > nowMs ? 1 : 0;
        Track(offset, new ShareEntry(Math.Min(dueMs, ShareEntry.NeverMs), key, null, ShareState.Available), nowMs);
    }

    /// <summary>Finishes offsets that have no record for the group, because they were deleted, compacted or aborted.</summary>
    public void Skip(long from, long to)
    {
        Invariant.Holds(from <= End);
        foreach (long offset in _records.Below(Math.Min(to, End), from).ToArray())
        {
            if (!_records[offset].IsTaken)
            {
                Totals.Deleted++;
                Finish(offset);
            }
        }
        End = Math.Max(End, to);
    }

    /// <summary>Like Skip, after a read. If the log's start has moved during the read, the records below it count as deleted.</summary>
    public void SkipAfterRead(long from, long to, long logStart)
    {
        if (logStart > _logStart)
        {
            SkipDeleted(logStart);
        }
        Skip(from, to);
    }

    /// <summary>Skips the offsets below the log's start. Returns how many of them were unfinished, including unread ones.</summary>
    public long SkipDeleted(long logStart)
    {
        (long unread, int tracked) = (Math.Max(0, logStart - End), _records.Count);
        Skip(0, logStart);
        // Stored, so that the next leader does not count them again.
        Version += unread > 0 ? 1 : 0;
        (_logStart, Totals.Deleted) = (logStart, Totals.Deleted + unread);
        return unread + tracked - _records.Count;
    }

    /// <summary>Has <see cref="End"/> stored if no acknowledgement will. A new leader would count the skipped offsets as records.</summary>
    public void NoteSkipped() => Version += InFlight == 0 && End > Totals.Stored.End ? 1 : 0;

    /// <summary>Returns how often an available record has been delivered; null for any other offset.</summary>
    public int? FindAvailable(long offset) => _records[offset] is { State: ShareState.Available } entry ? entry.Deliveries : null;

    /// <summary>A record that crashes its worker must not use up the deliveries of others, so it is sent alone after several.</summary>
    /// <remarks>The last delivery is always alone, unless it is the only one.</remarks>
    public bool IsSuspect(int deliveries) =>
        deliveries >= (Settings.DeliveryLimit == 2 ? 1 : Math.Max(2, (Settings.DeliveryLimit + 1) / 2));

    /// <summary>Locks an available record.</summary>
    public void Acquire(long offset, string memberId, long nowMs) => Acquire(offset, memberId, nowMs, isStored: false);

    /// <summary>Locks an available record. The next leader respects a lock that is stored, and lets its worker continue.</summary>
    public void Acquire(long offset, string memberId, long nowMs, bool isStored)
    {
        ShareEntry entry = _records[offset];
        Invariant.Holds(entry.State == ShareState.Available);
        _records[offset] = new(nowMs + Settings.LockDurationMs, entry.Key, memberId, ShareState.Held, (byte)(entry.Deliveries + 1))
        {
            HasStoredLock = isStored,
        };
        Version += isStored ? 1 : 0;
    }

    /// <summary>Applies all acknowledgements or none. As in Kafka, those below the start succeed without effect.</summary>
    public GroupReply Acknowledge(string memberId, IReadOnlyList<Acknowledgement> acknowledgements, long nowMs)
    {
        Advance(nowMs);
        if (CheckForm(acknowledgements) is { } malformed)
        {
            return malformed;
        }
        List<(long Offset, Acknowledgement Answer)> held = [];
        foreach (Acknowledgement answer in acknowledgements)
        {
            foreach (long offset in OffsetsOf(answer))
            {
                if (!MayAnswer(offset, answer, memberId))
                {
                    return new(
                        ErrorCode.InvalidRecordState,
                        $"This worker does not hold offset {offset}: it was acknowledged, its lock has expired, or the leader has changed."
                    );
                }
                held.Add((offset, answer));
            }
        }
        held.ForEach(each => Apply(each.Offset, each.Answer, memberId, nowMs));
        return GroupReply.Done;
    }

    /// <summary>Applies the outcome of the transaction in which a record was completed. An abort is a failed delivery.</summary>
    public void EndTransaction(long offset, bool isCommit, long nowMs)
    {
        if (isCommit)
        {
            (_committed ??= []).Add(offset);
            Version++;
        }
        if (_records[offset].State != ShareState.Committing)
        {
            return;
        }
        if (isCommit)
        {
            Totals.Completed++;
            Finish(offset);
        }
        else
        {
            Retry(offset, nowMs, reason: "The transaction that completed the record was aborted.");
        }
    }

    /// <summary>Releases all that a member holds. The deliveries count.</summary>
    public void Release(string memberId, long nowMs)
    {
        foreach (long offset in _records.In(ShareState.Held).Where(offset => IsHeldBy(offset, memberId)).ToArray())
        {
            Retry(offset, nowMs);
        }
    }

    /// <summary>Ends the locks and waits that are due.</summary>
    public void Advance(long nowMs)
    {
        if (_pages.MergeMs <= nowMs)
        {
            _pages.Merge();
            Version++;
        }
        foreach (long offset in NextDeadlineMs > nowMs ? [] : _records.Due(nowMs).ToArray())
        {
            if (_records[offset] is { State: ShareState.Waiting } entry)
            {
                Offer(offset, entry, nowMs);
            }
            else
            {
                Retry(offset, nowMs);
            }
        }
    }

    /// <summary>
    /// Moves the waits if the wall clock has jumped, as it does when a machine wakes up. Call it before converting a time. Locks stay on
    /// the monotonic clock, and a retry never gets later.
    /// </summary>
    internal void FollowClock(ClockReading now)
    {
        long jumpMs = now.NowMs - now.SteadyMs - _aheadMs;
        if (Math.Abs(jumpMs) > ClockSettings.ToleranceMs)
        {
            Retime(jumpMs);
        }
    }

    /// <summary>Lists records that need a dead letter.</summary>
    public IReadOnlyList<FailedRecord> ListFailed(long from, int countMax) =>
        [
            .. _records
                .In(ShareState.Archiving, from)
                .Take(countMax)
                .Select(offset => new FailedRecord(offset, _records[offset].Deliveries, _records[offset].Note ?? "")),
        ];

    /// <summary>Finishes a record whose dead letter is durable.</summary>
    public void Archive(FailedRecord record) => Finish(record.Offset);

    /// <summary>Finishes a failed record without a letter, because the group no longer has a topic for it.</summary>
    public void Drop(FailedRecord record)
    {
        Totals.Dropped++;
        Finish(record.Offset);
    }

    /// <summary>Returns what has changed since the last call, as whole pages.</summary>
    public ShareSnapshot TakeChanges(ClockReading now) => TakeChanges(now, mayPatch: false);

    /// <summary>Returns what has changed since the last call. A large page may get a patch.</summary>
    public ShareSnapshot TakeChanges(ClockReading now, bool mayPatch)
    {
        FollowClock(now);
        var head = new ShareHead(End, IsArchiving: IsArchiving)
        {
            Start = Start,
            Unfinished = _records.Count,
            Undated = _records.UndatedCount,
        };
        (List<long>? committed, _committed) = (_committed, null);
        return new(Totals.Store(head, now.NowMs), _pages.TakeChanges(now, mayPatch)) { InTransactions = committed };
    }

    /// <summary>Counts the records.</summary>
    public ShareProgress Describe(SharePartitionId partition, long highWatermark) =>
        new(partition)
        {
            Start = Start,
            Depth = _records.Count + Math.Max(0, highWatermark - End),
            InFlight = InFlight,
            Waiting = _records.CountOf(ShareState.Waiting),
            Withheld = _records.CountOf(ShareState.Withheld),
            Archiving = _records.CountOf(ShareState.Archiving),
            Undated = _records.UndatedCount,
            Completed = Totals.Completed,
            Retries = Totals.Retries,
            Failures = Totals.Failures,
            Purged = Totals.Purged,
            Dropped = Totals.Dropped,
            Deleted = Totals.Deleted,
            Problem =
                !CanAdmit ? $"No new records are read, because {ShareConfigs.WaitingMax} is reached."
                : !CanLock ? $"The workers hold as many records as {ShareConfigs.RecordLocks} allows."
                : _records.UndatedCount > 0 ? $"Records wait for an operator: their {QueueHeaders.NotBefore} is not a time within 366 days."
                : null,
        };

    private GroupReply? CheckForm(IReadOnlyList<Acknowledgement> acknowledgements)
    {
        long last = -1;
        foreach (Acknowledgement answer in acknowledgements)
        {
            if (answer.First <= last || answer.First > answer.Last || !Enum.IsDefined(answer.Type))
            {
                return new(ErrorCode.InvalidRequest, "Acknowledgements need ascending ranges that do not overlap, and known types.");
            }
            if (
                answer.Type == AcknowledgeType.AcceptInTransaction
                && (answer.Transaction is null || answer.First != answer.Last || acknowledgements.Count > 1)
            )
            {
                return new(ErrorCode.InvalidRequest, "An acknowledgement in a transaction needs the transaction, and one offset.");
            }
            if (answer.DelayMs is < 0 or > Acknowledgement.DelayMsMax)
            {
                return new(ErrorCode.InvalidRequest, "A delay must be between 0 and 366 days.");
            }
            if (answer.Type == AcknowledgeType.Renew && !Settings.AllowsRenewal)
            {
                return new(ErrorCode.InvalidRecordState, $"Locks cannot be renewed, because the group's {ShareConfigs.Renewal} is false.");
            }
            last = answer.Last;
        }
        return last < End
            ? null
            : new(
                _records.Count == 0 ? ErrorCode.InvalidRecordState : ErrorCode.OffsetOutOfRange,
                $"This leader has not delivered offset {last}."
            );
    }

    // Gaps are never tracked, so a client may name those as well.
    private IEnumerable<long> OffsetsOf(Acknowledgement answer) =>
        answer.Type == AcknowledgeType.Gap ? _records.Below(answer.Last + 1, answer.First)
        : answer.IsStrict || answer.Type == AcknowledgeType.AcceptInTransaction ? Enumerable.Sequence(answer.First, answer.Last, 1)
        : answer.Last < Start ? []
        : Enumerable.Sequence(Math.Max(answer.First, Start), answer.Last, 1);

    private bool IsHeldBy(long offset, string memberId) => _records[offset] is { State: ShareState.Held } entry && entry.Note == memberId;

    private bool MayAnswer(long offset, Acknowledgement answer, string memberId) =>
        (answer.Delivery == 0 || answer.Delivery == _records[offset].Deliveries)
        && (IsHeldBy(offset, memberId) || IsRepeated(offset, answer, memberId) || IsInherited(offset, answer));

    // A stored lock does not name its worker, but only one has that delivery. A return lowers the count, so a late one is ambiguous.
    private bool IsInherited(long offset, Acknowledgement answer) =>
        answer is { Delivery: > 0, Type: not AcknowledgeType.Return }
        && _records[offset] is { State: ShareState.Waiting, HasStoredLock: true };

    private void Retime(long jumpMs)
    {
        _aheadMs += jumpMs;
        _records.Retime(entry =>
            entry is { State: ShareState.Waiting or ShareState.Withheld, DueMs: > 0, IsUndated: false, HasStoredLock: false }
            && (entry.Deliveries == 0 || (jumpMs > 0 && entry.DueMs > _loadedLocksEndMs))
                ? entry.DueMs - jumpMs
                : entry.DueMs
        );
    }

    // A much longer wait is a delay, which no late renewal may shorten.
    private void NoteLoadedWait(long offset, long nowMs)
    {
        if (_records[offset] is { State: ShareState.Waiting, Deliveries: > 0 } wait && wait.DueMs - nowMs <= RenewalMsMax)
        {
            _loadedLocksEndMs = Math.Max(_loadedLocksEndMs, wait.DueMs);
        }
        if (_records[offset] is { State: ShareState.Waiting, Deliveries: > 0 } entry && entry.DueMs - nowMs <= 2L * Settings.LockDurationMs)
        {
            _records[offset] = entry with { HasStoredLock = true };
        }
    }

    // The response to the first attempt may have been lost.
    private bool IsRepeated(long offset, Acknowledgement answer, string memberId) =>
        answer.Type == AcknowledgeType.AcceptInTransaction
        && _records[offset] is { State: ShareState.Committing } entry
        && entry.Note == memberId;

    private void Apply(long offset, Acknowledgement answer, string memberId, long nowMs)
    {
        if (_records[offset] is { State: ShareState.Waiting } inherited)
        {
            _records[offset] = inherited with { State = ShareState.Held, Note = memberId };
        }
        switch (answer.Type)
        {
            case AcknowledgeType.Release:
                Retry(offset, nowMs, answer.DelayMs, answer.Reason);
                break;
            case AcknowledgeType.Reject:
                GiveUp(offset, answer.Reason ?? "A worker rejected the record.");
                break;
            case AcknowledgeType.Renew:
                _records[offset] = _records[offset] with
                {
                    DueMs = nowMs + Math.Max(Settings.LockDurationMs, Math.Min(answer.LockMs, RenewalMsMax)),
                };
                Version += _records[offset].HasStoredLock ? 1 : 0;
                break;
            case AcknowledgeType.Return:
                Version += _records[offset].HasStoredLock ? 1 : 0;
                PutBack(offset, _records[offset] with { DueMs = 0, Deliveries = (byte)(_records[offset].Deliveries - 1) }, nowMs);
                break;
            case AcknowledgeType.AcceptInTransaction:
                _records[offset] = _records[offset] with { State = ShareState.Committing };
                // The next leader must find the record among those that were read.
                Version += offset < Totals.Stored.End ? 0 : 1;
                break;
            default:
                Totals.Completed++;
                Finish(offset);
                break;
        }
    }

    private void Track(long offset, ShareEntry entry, long nowMs)
    {
        if (entry.Key != 0 && !_lines.TryAdd(entry.Key, null))
        {
            (CollectionsMarshal.GetValueRefOrNullRef(_lines, entry.Key) ??= new()).Enqueue(offset);
            _records[offset] = entry with { State = ShareState.Withheld };
        }
        else if (entry.State == ShareState.Archiving)
        {
            _records[offset] = entry;
        }
        else
        {
            Offer(offset, entry, nowMs);
        }
    }

    private void Offer(long offset, ShareEntry entry, long nowMs) =>
        _records[offset] = entry with
        {
            State = entry.DueMs > nowMs ? ShareState.Waiting : ShareState.Available,
            Note = null,
            HasStoredLock = false,
        };

    // Retention may have deleted the record while a worker held it.
    private void PutBack(long offset, ShareEntry entry, long nowMs)
    {
        if (offset >= _logStart)
        {
            Offer(offset, entry, nowMs);
            return;
        }
        Totals.Deleted++;
        Finish(offset);
    }

    private void Retry(long offset, long nowMs, long? delayMs = null, string? reason = null)
    {
        ShareEntry entry = _records[offset];
        if (entry.Deliveries >= Settings.DeliveryLimit)
        {
            GiveUp(offset, reason ?? "The record reached the delivery limit.");
            return;
        }
        (Totals.Retries, Version) = (Totals.Retries + 1, Version + 1);
        PutBack(offset, entry with { DueMs = nowMs + (delayMs ?? BackoffMs(offset, entry.Deliveries)) }, nowMs);
    }

    // Varies by up to 20%, so that records that failed together do not return together.
    private long BackoffMs(long offset, int deliveries) =>
        Settings.DoublesBackoff
            ? (long)
                Math.Min(
                    Settings.BackoffMsMax,
                    Math.ScaleB(Settings.BackoffMs, deliveries - 1) * (80 + ((offset + deliveries) * 17 % 41)) / 100
                )
            : Settings.BackoffMs;

    private void GiveUp(long offset, string reason)
    {
        (Totals.Failures, Version) = (Totals.Failures + 1, Version + 1);
        if (Settings is { DeadLetterTopic: null, DropsFailed: true })
        {
            Totals.Dropped++;
            Finish(offset);
            return;
        }
        int length = _records.CountOf(ShareState.Archiving) < ReasonsMax ? Math.Min(reason.Length, ReasonLengthMax) : 0;
        _records[offset] = _records[offset] with { State = ShareState.Archiving, Note = reason[..length] };
    }

    internal void Finish(long offset)
    {
        ShareEntry entry = _records[offset];
        _records[offset] = entry with { State = ShareState.Finished };
        Version++;
        if (entry.Key == 0 || entry.State is ShareState.Withheld or ShareState.Finished)
        {
            return;
        }
        while (_lines[entry.Key] is { } line && line.TryDequeue(out long next))
        {
            // Retention may have finished it. If it has a time, Advance compares that.
            if (_records[next] is { State: ShareState.Withheld } withheld)
            {
                Offer(next, withheld, nowMs: 0);
                return;
            }
        }
        _lines.Remove(entry.Key);
    }
}

/// <summary>A record that a share group has given up on.</summary>
public sealed record FailedRecord(long Offset, int Deliveries, string Reason);
