using System.Globalization;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.State;

namespace StreamCoord.Quorum.Tests.Simulation;

/// <summary>
/// Raft's safety properties, as seen from outside the members. Most bugs lose data only after several more faults, so the check also
/// asserts that no sequence of further faults could.
/// </summary>
internal sealed class SafetyCheck(IReadOnlyList<SimulatedSilo> silos)
{
    private readonly Dictionary<long, RaftNode> _leaders = [];
    private readonly Dictionary<(Guid Voter, long Term), Guid> _votes = [];

    // For each index: its term, the counter, and the term of the first member seen to commit it.
    private readonly Dictionary<long, (long Term, int Count, long CommittedIn)> _committed = [];

    // False once a disk was rolled back. The disks alone then no longer protect the committed entries.
    private bool _trustsDisks = true;

    /// <summary>The highest index that any member has committed.</summary>
    public long Commit { get; private set; }

    public int Count => _committed[Commit].Count;

    public int Terms => _leaders.Count;

    public static int CountIn(StoreState state) => int.Parse(state.Find("t", "count")?.Value ?? "0", CultureInfo.InvariantCulture);

    /// <summary>Allows the silo to forget its own candidacies. No other member may know of them, and they ended with its process.</summary>
    public void NoteRollback(SimulatedSilo silo)
    {
        _trustsDisks = false;
        foreach (((Guid Voter, long) vote, _) in _votes.Where(vote => vote.Key.Voter == silo.Id && vote.Value == silo.Id).ToArray())
        {
            _votes.Remove(vote);
        }
    }

    public void CheckMember(RaftNode raft)
    {
        RaftLog log = raft.Log;
        (long Term, int Count, long) now = (log.Committed.Term, CountIn(log.Committed.State), raft.Term);
        _committed.TryAdd(log.Commit, now);
        Assert.True(
            (_committed[log.Commit].Term, _committed[log.Commit].Count) == (now.Term, now.Count),
            "Two members committed different entries."
        );
        if (log.Commit > Commit)
        {
            Commit = log.Commit;
            CheckNoneCanWinWithout(new LogEnd(now.Term, Commit));
        }
        if (silos.FirstOrDefault(silo => silo.Id == raft.Id)?.Saved is { } saved && EndOf(saved) == log.End)
        {
            Assert.True(log.Members.SequenceEqual(saved.Members()), "A member uses other members than its log lists.");
        }
        if (raft.Leader == raft.Id)
        {
            Assert.True(_leaders.TryAdd(raft.Term, raft) || _leaders[raft.Term] == raft, "A term has two leaders.");
            (long term, _, long committedIn) = _committed[Commit];
            Assert.True(raft.Term < committedIn || (log.Last >= Commit && log.TermAt(Commit) == term), "A leader lacks a committed entry.");
        }
    }

    /// <summary>Checks the promises that a message makes, when it is first sent.</summary>
    public void CheckSent(SimulatedSilo sender, Envelope envelope)
    {
        switch (envelope.Message)
        {
            case Message.Vote { IsPreVote: false }:
                CheckVote(sender, envelope.Term, envelope.To);
                break;
            case Message.VoteRequest { IsPreVote: false }:
                CheckVote(sender, envelope.Term, sender.Id);
                break;
            case Message.AppendReply reply when reply.Durable > sender.Core!.Raft.Log.Start:
                var acknowledged = new LogEnd(sender.Core.Raft.Log.TermAt(reply.Durable), reply.Durable);
                Assert.True(Has(sender.Saved, acknowledged), "A member acknowledged an entry that is not on its disk.");
                break;
        }
    }

    private static LogEnd EndOf(Save saved) =>
        new(saved.Entries is [.., var last] ? last.Term : saved.Snapshot!.Term, saved.Previous + saved.Entries.Count);

    private static bool Has(Save saved, LogEnd entry) =>
        entry.Index <= saved.Previous || saved.Entries.ElementAtOrDefault((int)(entry.Index - saved.Previous - 1))?.Term == entry.Term;

    private void CheckVote(SimulatedSilo voter, long term, Guid candidate)
    {
        Assert.True(voter.Saved.Term > term || (voter.Saved.Term, voter.Saved.Vote) == (term, candidate), "A vote is not on its disk.");
        Assert.True(_votes.TryAdd((voter.Id, term), candidate) || _votes[(voter.Id, term)] == candidate, "A member voted twice in a term.");
    }

    // If all silos lost their power now, each would be left with its disk.
    private void CheckNoneCanWinWithout(LogEnd entry)
    {
        foreach (SimulatedSilo candidate in silos.Where(silo => _trustsDisks && !Has(silo.Saved, entry)))
        {
            LogEnd end = EndOf(candidate.Saved);
            IReadOnlyList<Member> members = candidate.Saved.Members();
            Assert.False(
                members.HasVoter(candidate.Id)
                    && members.HasMajority(id => silos.Any(voter => voter.Id == id && !end.IsBefore(EndOf(voter.Saved)))),
                "A member that lacks a committed entry could win an election."
            );
        }
    }
}
