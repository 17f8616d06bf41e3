using static StreamCoord.Quorum.Raft.Message;

namespace StreamCoord.Quorum.Raft;

/// <summary>A leader's work during one term: replication, commits, read indexes and member changes. Not thread-safe.</summary>
internal sealed class RaftLeader(Guid self, long term, RaftLog log, Action<Guid, Message> send)
{
    public const int HeartbeatMs = 500;

    /// <summary>How long a member may be silent and still count as live.</summary>
    private const int SilenceMsMax = 3_000;

    /// <summary>Bounds the time for which a follower is busy with one append, and so cannot reply to heartbeats.</summary>
    private const int AppendWritesMax = 2_000;

    /// <summary>Bounds memory while a majority responds but cannot write.</summary>
    private const int PendingMax = 4_096;

    private readonly Dictionary<Guid, Follower> _followers = [];

    // Each read waits until a majority has replied to an append with a higher sequence number.
    private readonly List<(Guid From, Guid Id, long Sequence)> _reads = [];
    private long _sequence;
    private long _nowMs;

    public long NextHeartbeatMs { get; private set; }

    /// <summary>True if the majority is silent, or this member's removal from the voters has committed.</summary>
    public bool MustResign => !log.Members.HasMajority(IsLive) || (log.MembersIndex <= log.Commit && !log.Members.HasVoter(self));

    // Until an entry of this term commits, the commit index and the member list may be out of date.
    private bool IsEstablished => log.Committed.Term == term;

    public void Receive(Guid from, Message message, long nowMs)
    {
        Track(nowMs);
        bool isMember = from == self || _followers.ContainsKey(from);
        switch (message)
        {
            case Join join:
                Change(log.Members.Admit(from, join, IsLive, IsResponding));
                break;
            case AppendReply reply when isMember:
                Acknowledge(_followers[from], reply);
                break;
            case Propose propose when isMember && log.Last - log.Commit < PendingMax && !log.IsPending(propose.Transaction):
                log.Append(new Entry(term, propose.Transaction));
                break;
            case Read read when isMember && _reads.Count < PendingMax:
                _reads.Add((from, read.Id, _sequence));
                break;
            case ChangeRole change when isMember && log.MembersIndex <= change.ReadIndex:
                Change(log.Members.WithRole(change.Member, change.Role));
                break;
        }
    }

    /// <summary>Does everything that has become possible or due.</summary>
    public void Advance(long nowMs)
    {
        Track(nowMs);
        long[] durable = [.. log.Members.Voters().Select(voter => DurableAt(voter.Id)).OrderDescending()];
        // An entry of an earlier term can be overwritten even if a majority has it.
        if (durable[durable.Length / 2] is var index && index > log.Commit && log.TermAt(index) == term)
        {
            log.CommitTo(index);
        }
        if (
            log.Members.FirstOrDefault(member =>
                member.Role == MemberRole.Joining && IsLive(member.Id) && DurableAt(member.Id) >= log.MembersIndex
            ) is
            { } ready
        )
        {
            Change(log.Members.WithRole(ready.Id, MemberRole.Voter));
        }
        _reads.RemoveAll(TryAnswer);

        bool isHeartbeat = nowMs >= NextHeartbeatMs;
        NextHeartbeatMs = isHeartbeat ? nowMs + HeartbeatMs : NextHeartbeatMs;
        foreach ((Guid id, Follower follower) in _followers)
        {
            if (isHeartbeat || (!follower.IsAwaited && HasNews(follower)))
            {
                Replicate(id, follower);
            }
        }
    }

    private bool IsLive(Guid id) => id == self || _nowMs - _followers[id].HeardMs < SilenceMsMax;

    // Stricter than IsLive, which gives a new leader time: a change takes effect at once, and needs its new majority to commit.
    private bool IsResponding(Guid id) =>
        id == self || (_followers[id].RepliedSequence > 0 && _nowMs - _followers[id].HeardMs < 2 * HeartbeatMs);

    private long DurableAt(Guid id) => id == self ? log.Durable : _followers[id].Durable;

    private string? DiskProblemAt(Guid id) => id == self ? log.DiskProblem : _followers[id].DiskProblem;

    private void Track(long nowMs)
    {
        _nowMs = nowMs;
        foreach (Member member in log.Members)
        {
            if (member.Id != self && !_followers.ContainsKey(member.Id))
            {
                _followers[member.Id] = new Follower { SentIndex = Math.Max(log.Start, log.Last - 1), HeardMs = nowMs };
            }
        }
    }

    // Only one change is uncommitted at a time. Requesters retry.
    private void Change(IReadOnlyList<Member> members)
    {
        if (IsEstablished && log.MembersIndex <= log.Commit && !members.SequenceEqual(log.Members) && members.HasMajority(IsResponding))
        {
            log.Append(new Entry(term, Members: members));
            foreach (Guid removed in _followers.Keys.Except(members.Select(member => member.Id)).ToArray())
            {
                _followers.Remove(removed);
            }
        }
    }

    private void Acknowledge(Follower follower, AppendReply reply)
    {
        (follower.HeardMs, follower.IsAwaited) = (_nowMs, false);
        follower.RepliedSequence = Math.Max(follower.RepliedSequence, reply.Sequence);
        follower.DiskProblem = reply.DiskProblem;
        follower.Durable = Math.Max(follower.Durable, reply.Durable);
        if (!reply.IsAccepted && reply.Sequence > follower.RewoundSequence)
        {
            (follower.SentIndex, follower.RewoundSequence) = (reply.Matched, _sequence);
        }
    }

    // The reader counts toward the majority: its request shows that it was still in this term after the read began.
    private bool TryAnswer((Guid From, Guid Id, long Sequence) read)
    {
        if (
            !IsEstablished
            || !log.Members.HasMajority(id => id == self || id == read.From || _followers[id].RepliedSequence > read.Sequence)
        )
        {
            return false;
        }
        Guid[] live = [.. log.Members.Select(member => member.Id).Where(IsLive)];
        Dictionary<Guid, string> problems = live.Where(id => DiskProblemAt(id) is not null)
            .ToDictionary(id => id, id => DiskProblemAt(id)!);
        send(read.From, new ReadReply(read.Id, log.Commit, self, term, live, problems));
        return true;
    }

    private bool HasNews(Follower follower) =>
        follower.SentIndex < log.Last
        || follower.SentCommit < log.Commit
        || (_reads.Count > 0 && follower.SentSequence <= _reads[^1].Sequence);

    // A follower that has not replied gets only empty heartbeats.
    private void Replicate(Guid id, Follower follower)
    {
        long previous = Math.Max(follower.SentIndex, log.Start);
        Snapshot? snapshot = !follower.IsAwaited && follower.SentIndex < log.Start ? log.Base : null;
        IReadOnlyList<Entry> entries = follower.IsAwaited ? [] : log.After(previous, AppendWritesMax);
        send(id, new Append(++_sequence, previous, log.TermAt(previous), snapshot, entries, log.Commit));
        (follower.SentIndex, follower.SentCommit, follower.SentSequence) = (previous + entries.Count, log.Commit, _sequence);
        follower.IsAwaited = true;
    }

    private sealed class Follower
    {
        public long SentIndex { get; set; }
        public long SentCommit { get; set; }
        public long SentSequence { get; set; }
        public long RepliedSequence { get; set; }

        /// <summary>Rejections of appends up to this one are already handled.</summary>
        public long RewoundSequence { get; set; }
        public long Durable { get; set; }
        public string? DiskProblem { get; set; }
        public long HeardMs { get; set; }
        public bool IsAwaited { get; set; }
    }
}
