namespace StreamCoord.Replication;

/// <summary>One follower's replication progress in the current term. Owned by <see cref="LeaderReplica"/>.</summary>
/// <remarks>
/// While probing for the point where the logs diverge, at most one push is in flight, without batches. Otherwise,
/// <see cref="AcknowledgedOffset"/> &lt;= <see cref="NextOffset"/>.
/// </remarks>
internal sealed class PeerProgress
{
    /// <summary>The <see cref="Impairment"/> of a follower whose log is shorter than it was.</summary>
    public const string LostRecords = "its disk has lost records";

    // Together, these cover more than the longest lag that is allowed.
    private const int SampleIntervalMs = 250;
    private const int SampleCountMax = 64;

    // The numbers of the pushes in flight.
    private readonly HashSet<long> _inFlight = [];

    // The highest push number replied to. The offsets in older replies are ignored.
    private long _newestReply = -1;

    // Pushes below this number predate the last rewind, so their outcomes are ignored.
    private long _ignoredBelow;

    // Earlier ends of the leader's log that the follower has yet to reach, the oldest first. The last is that at the latest reply.
    private readonly List<(Offset End, long AtMs)> _ends = [];

    // Like their properties, but without the renewals of Lease.
    private long? _answeredSentMs;
    private long _caughtUpMs;

    public PeerProgress(Offset next, long nowMs, long firstNumber)
    {
        (NextOffset, DueMs, CaughtUpMs, FirstNumber, NextNumber) = (next, nowMs, nowMs, firstNumber, firstNumber);
    }

    /// <summary>The number of the first push tracked by this instance. All earlier pushes to the node have lower numbers.</summary>
    public long FirstNumber { get; }

    /// <summary>The replica that sent the last reply; null before the first.</summary>
    public ReplicaId? Replica { get; private set; }

    /// <summary>The start offset of the next push.</summary>
    public Offset NextOffset { get; private set; }

    /// <summary>
    /// The follower has written or flushed, as configured, everything below this offset; <see cref="Offset.None"/> if unknown.
    /// </summary>
    public Offset AcknowledgedOffset { get; private set; } = Offset.None;

    /// <summary>The log end offset in the newest reply; <see cref="Offset.None"/> before the first.</summary>
    public Offset EndOffset { get; private set; } = Offset.None;

    /// <summary>True while the leader searches for the offset up to which the logs match.</summary>
    public bool IsProbing { get; private set; } = true;

    /// <summary>
    /// The replica, once its log is known to be a prefix of the leader's. It can then fall behind, but cannot have other records.
    /// </summary>
    public ReplicaId? Aligned { get; set; }

    /// <summary>When the next push is due even without new records.</summary>
    public long DueMs { get; private set; }

    /// <summary>The shared lease that the follower joined in reply to the latest push, or null.</summary>
    public SharedLease? Lease { get; set; }

    /// <summary>The send time of the newest push or renewal that got a reply, on the leader's clock.</summary>
    public long? AnsweredSentMs => Lease?.ConfirmedSentMs > _answeredSentMs ? Lease.ConfirmedSentMs : _answeredSentMs;

    /// <summary>When the follower was last known to be caught up; <see cref="long.MinValue"/> if its new replica never was.</summary>
    public long CaughtUpMs
    {
        get => Math.Max(_caughtUpMs, Lease?.ConfirmedSentMs ?? long.MinValue);
        set => _caughtUpMs = value;
    }

    /// <summary>When the follower last acknowledged further records.</summary>
    public long AdvancedMs { get; private set; } = long.MinValue;

    /// <summary>True if the node was declared dead and has not replied since.</summary>
    public bool IsUnreachable { get; set; }

    /// <summary>
    /// Why the follower cannot be in sync, if it lost records or refused a push and has not caught up since. Otherwise null.
    /// </summary>
    public string? Impairment { get; private set; }

    /// <summary>True if there is an <see cref="Impairment"/>.</summary>
    public bool IsImpaired => Impairment is not null;

    /// <summary>True if consumers read from the follower, so it gets each new high watermark immediately.</summary>
    public bool HasReaders { get; set; }

    /// <summary>The last high watermark sent, whether or not it arrived.</summary>
    public Offset SentHighWatermark { get; private set; } = Offset.None;

    /// <summary>The last log start offset sent, whether or not it arrived.</summary>
    public Offset SentStartOffset { get; private set; } = Offset.None;

    /// <summary>The end of the tier in the last push.</summary>
    public Offset SentTieredEnd { get; set; }

    /// <summary>The next push's number.</summary>
    public long NextNumber { get; private set; }

    /// <summary>The number of pushes in flight.</summary>
    public int InFlightCount => _inFlight.Count;

    /// <summary>The limit of <see cref="InFlightCount"/>; null for that of the options.</summary>
    public int? InFlightMax { get; set; }

    /// <summary>Registers a push as in flight and returns its number.</summary>
    public long Begin(long dueMs)
    {
        // The follower leaves the shared lease when this push arrives, so later renewals must not count.
        (_answeredSentMs, _caughtUpMs, Lease, DueMs) = (AnsweredSentMs, CaughtUpMs, null, dueMs);
        _inFlight.Add(NextNumber);
        return NextNumber++;
    }

    /// <summary>Records the offsets of a sent push.</summary>
    public void Sent(Offset next, Offset highWatermark, Offset start) =>
        (NextOffset, SentHighWatermark, SentStartOffset) = (Offset.Max(NextOffset, next), highWatermark, start);

    /// <summary>Rewinds and starts probing after a push failed or timed out.</summary>
    public void Failed(long number, Offset from, long dueMs)
    {
        if (_inFlight.Remove(number))
        {
            (IsProbing, NextOffset, DueMs) = (true, Offset.Min(NextOffset, from), dueMs);
            _ignoredBelow = NextNumber;
        }
    }

    /// <summary>Handles any reply that is not fenced.</summary>
    public void Answered(PushReply reply, Offset from, long nowMs)
    {
        if (Replica is { } before && before != reply.Replica)
        {
            Forget();
        }
        (Replica, IsUnreachable) = (reply.Replica, false);
        _inFlight.Remove(reply.Number);
        _answeredSentMs = Math.Max(_answeredSentMs ?? long.MinValue, reply.SentAtMs);
        if (reply.Number < _newestReply)
        {
            return;
        }
        (_newestReply, EndOffset) = (reply.Number, reply.EndOffset);
        if (reply.EndOffset < AcknowledgedOffset)
        {
            (AcknowledgedOffset, Impairment) = (reply.EndOffset, LostRecords);
        }
        if (reply.Number < _ignoredBelow)
        {
            return;
        }
        if (reply.Outcome == PushOutcome.Accepted)
        {
            AdvancedMs = AcknowledgedOffset != Offset.None && reply.AcknowledgedOffset > AcknowledgedOffset ? nowMs : AdvancedMs;
            (IsProbing, AcknowledgedOffset) = (false, Offset.Max(AcknowledgedOffset, reply.AcknowledgedOffset));
            // A reset without batches has not advanced it, and would be sent again and again.
            NextOffset = Offset.Max(NextOffset, reply.AcknowledgedOffset);
            Aligned = reply.EndOffset <= reply.AcknowledgedOffset ? reply.Replica : Aligned;
        }
        else
        {
            (IsProbing, NextOffset, DueMs) = (true, Offset.Min(from, reply.ResumeAt), nowMs);
            _ignoredBelow = NextNumber;
        }
    }

    /// <summary>Handles a reply from a follower that could not write the push.</summary>
    public void Refused(PushReply reply, Offset from, Offset end, long nowMs, long dueMs)
    {
        Answered(reply with { Outcome = PushOutcome.Diverged, ResumeAt = from }, from, nowMs);
        (Impairment, DueMs) = (
            reply.IsContesting ? "it has committed records that the leader lacks" : "its disk is failing or full",
            dueMs
        );
        _ends.Clear();
        _ends.Add((end, nowMs));
    }

    /// <summary>Keeps the follower out of the in-sync set until it has caught up.</summary>
    public void Impair(string reason) => Impairment = reason;

    /// <summary>
    /// A follower that has reached an earlier end of the leader's log counts as caught up at that time. A busy one can stay several
    /// pushes behind, so the end at the previous reply would not be enough.
    /// </summary>
    public void NoteEnd(Offset end, long nowMs)
    {
        if (_ends.Count == SampleCountMax)
        {
            _ends.RemoveAt(0);
        }
        else if (_ends is [.., var before, var last] && last.AtMs - before.AtMs < SampleIntervalMs && AcknowledgedOffset < last.End)
        {
            _ends.RemoveAt(_ends.Count - 1);
        }
        _ends.Add((end, nowMs));
        while (_ends is [var oldest, ..] && AcknowledgedOffset >= oldest.End)
        {
            (CaughtUpMs, Impairment) = (Math.Max(CaughtUpMs, oldest.AtMs), null);
            _ends.RemoveAt(0);
        }
    }

    // The node has a new data directory, so its earlier acknowledgments no longer apply.
    private void Forget()
    {
        (AcknowledgedOffset, Impairment, Lease, _answeredSentMs, CaughtUpMs) = (Offset.None, null, null, null, long.MinValue);
        _ends.Clear();
    }
}
