using static StreamCoord.Quorum.Raft.Message;

namespace StreamCoord.Quorum.Raft;

/// <summary>
/// One Raft member without clock, disk or network: terms, elections and following. After each input, and at <see cref="DueMs"/>, the
/// caller calls <see cref="Advance"/>, delivers <see cref="Outbox"/> and saves what is unsaved. Not thread-safe.
/// </summary>
internal sealed class RaftNode(Guid self, Save saved, Random random, int compactionWritesMin = 4_096)
{
    private const int LeaderTimeoutMs = 3 * RaftLeader.HeartbeatMs;
    private const int ElectionTimeoutMs = 400;
    private const int JitterMsMax = 250;
    private const int BackoffMax = 16;

    private readonly HashSet<Guid> _preVotes = [];
    private readonly HashSet<Guid> _votes = [];
    private Guid? _vote = saved.Vote;
    private RaftLeader? _leading;

    // A vote is sent, even to this member itself, only when it is on disk.
    private bool _isVoteUnsaved;
    private Save? _saving;

    private long _heardMs;
    private long _electionMs;

    // The votes cast since there was a leader. Each lengthens the election, for slow disks.
    private int _elections;

    // The newest index and append known to be from this term's leader.
    private long _matched;
    private long _sequence;

    public RaftLog Log { get; } = new(saved, compactionWritesMin);

    public long Term { get; private set; } = saved.Term;

    public Guid? Leader { get; private set; }

    /// <summary>Includes messages to this member.</summary>
    public Queue<Envelope> Outbox { get; } = new();

    public long DueMs => _leading?.NextHeartbeatMs ?? _electionMs;

    public bool CanBeginSave => _saving is null && (_isVoteUnsaved || Log.HasUnsaved);

    // A voter whose removal has not committed may have the only log that can win.
    private bool MayCampaign =>
        Log.Members.HasVoter(self) || (Log.MembersIndex > Log.Commit && Log.MembersAt(Log.MembersIndex - 1).Members.HasVoter(self));

    public void Send(Guid to, Message message) => Outbox.Enqueue(new Envelope(self, to, Term, message));

    /// <summary>Sends a request to the leader, or drops it if none is known.</summary>
    public void Request(Message message)
    {
        if (Leader is { } leader)
        {
            Send(leader, message);
        }
    }

    public void Receive(Envelope envelope, long nowMs)
    {
        (Guid from, _, long term, Message message) = envelope;
        if (term > Term)
        {
            BeginTerm(term);
        }
        switch (message)
        {
            case Append or VoteRequest when term < Term:
                Send(from, new NewerTerm());
                break;
            case not Join when term < Term:
                break;
            case Append append:
                Follow(from, append, nowMs);
                break;
            case VoteRequest request:
                Consider(from, request, nowMs);
                break;
            case Vote vote:
                Count(from, vote);
                break;
            default:
                _leading?.Receive(from, message, nowMs);
                break;
        }
    }

    /// <summary>Reports that a member's connection closed. If it led, the election starts without waiting for the timeout.</summary>
    public void Disconnected(Guid member, long nowMs)
    {
        if (Leader == member && member != self)
        {
            Leader = null;
            ScheduleElection(nowMs);
        }
    }

    public void Advance(long nowMs)
    {
        if (_leading is not null)
        {
            _leading.Advance(nowMs);
            ScheduleElection(nowMs + ElectionTimeoutMs);
            if (_leading.MustResign)
            {
                (_leading, Leader) = (null, null);
            }
        }
        else if (nowMs >= _electionMs)
        {
            Leader = null;
            ScheduleElection(nowMs + JitterMsMax);
            if (MayCampaign && !_isVoteUnsaved && Log.Durable == Log.Last)
            {
                _preVotes.Clear();
                RequestVotes(isPreVote: true);
            }
        }
    }

    public Save BeginSave() => _saving = Log.BeginSave(Term, _vote);

    public void EndSave(bool isDurable, long nowMs)
    {
        Log.EndSave(isDurable);
        if (isDurable && _isVoteUnsaved && (_saving!.Term, _saving.Vote) == (Term, _vote))
        {
            _isVoteUnsaved = false;
            AnnounceVote(nowMs);
        }
        _saving = null;
        if (isDurable && _leading is null)
        {
            Request(Reply(_sequence, isAccepted: true));
        }
    }

    private void BeginTerm(long term)
    {
        (Term, _vote, _isVoteUnsaved, Leader, _leading, _matched, _sequence) = (term, null, false, null, null, 0, 0);
        _preVotes.Clear();
        _votes.Clear();
    }

    private void ScheduleElection(long earliestMs) => _electionMs = earliestMs + random.Next(1, JitterMsMax);

    private void Follow(Guid leader, Append append, long nowMs)
    {
        (Leader, _heardMs, _elections, _sequence) = (leader, nowMs, 0, Math.Max(_sequence, append.Sequence));
        ScheduleElection(nowMs + LeaderTimeoutMs);
        bool isAccepted = Log.TryFollow(append);
        _matched = Math.Max(_matched, isAccepted ? append.Previous + append.Entries.Count : Log.Commit);
        Log.CommitTo(Math.Min(append.Commit, _matched));
        Send(leader, Reply(append.Sequence, isAccepted));
    }

    private AppendReply Reply(long sequence, bool isAccepted) => new(sequence, isAccepted, _matched, Math.Min(_matched, Log.Durable));

    private void RequestVotes(bool isPreVote)
    {
        Send(self, new Vote(isPreVote));
        foreach (Member voter in Log.Members.Voters().Where(voter => voter.Id != self))
        {
            Send(voter.Id, new VoteRequest(isPreVote, Log.TermAt(Log.Last), Log.Last));
        }
    }

    private void Consider(Guid candidate, VoteRequest request, long nowMs)
    {
        bool hasLeader = _leading is not null || (Leader is not null && nowMs - _heardMs < LeaderTimeoutMs);
        if (hasLeader || (request.LastTerm, request.LastIndex).CompareTo((Log.TermAt(Log.Last), Log.Last)) < 0)
        {
            return;
        }
        if (request.IsPreVote)
        {
            Send(candidate, new Vote(IsPreVote: true));
            // Gives the candidate time to win, so that votes rarely split.
            ScheduleElection(nowMs + JitterMsMax);
        }
        else if (_vote is null)
        {
            (_vote, _isVoteUnsaved) = (candidate, true);
        }
    }

    private void AnnounceVote(long nowMs)
    {
        if (Leader is not null)
        {
            return;
        }
        _elections = Math.Min(_elections + 1, BackoffMax);
        ScheduleElection(nowMs + (_elections * ElectionTimeoutMs));
        if (_vote == self)
        {
            RequestVotes(isPreVote: false);
        }
        else
        {
            Send(_vote!.Value, new Vote(IsPreVote: false));
        }
    }

    // This member's own vote must be among them. After a restart it is not, so a member never leads the same term twice.
    private void Count(Guid voter, Vote vote)
    {
        HashSet<Guid> granted = vote.IsPreVote ? _preVotes : _votes;
        if (Leader is not null || !granted.Add(voter) || !granted.Contains(self) || !Log.Members.HasMajority(granted.Contains))
        {
            return;
        }
        granted.Clear();
        if (vote.IsPreVote)
        {
            BeginTerm(Term + 1);
            (_vote, _isVoteUnsaved) = (self, true);
        }
        else if (_sequence == 0)
        {
            // No other member has led this term, so the member list is still the one that the votes were requested from.
            (Leader, _leading, _elections) = (self, new RaftLeader(self, Term, Log, Send), 0);
            Log.Append(new Entry(Term));
        }
    }
}
