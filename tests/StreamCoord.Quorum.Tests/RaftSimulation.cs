using System.Globalization;
using StreamCoord.Quorum.Raft;
using StreamCoord.Quorum.State;

namespace StreamCoord.Quorum.Tests;

/// <summary>
/// Five members with a simulated clock, network and disks. Clients increment a counter while members crash, lose their disks and change
/// roles. Raft's safety properties are checked after every step. The seed determines the run.
/// </summary>
internal sealed class RaftSimulation
{
    private const int Nodes = 5;

    private readonly Random _random;
    private readonly int _compactionWrites;
    private readonly Silo[] _silos;
    private readonly PriorityQueue<Action, long> _events = new();
    private readonly HashSet<(Guid From, Guid To)> _cuts = [];
    private readonly Dictionary<long, RaftNode> _leaders = [];

    // For each index: its term, the counter, and the term of the first member seen to commit it.
    private readonly Dictionary<long, (long Term, int Count, long CommittedIn)> _committed = [];
    private readonly HashSet<Guid> _increments = [];

    // The commit index when each read began.
    private readonly Dictionary<Guid, long> _reads = [];
    private long _commit;
    private long _nowMs;
    private int _ids;
    private bool _hasFaults = true;

    public RaftSimulation(int seed)
    {
        _random = new Random(seed);
        _compactionWrites = _random.GetItems([4, 40, 4_000], 1)[0];
        _silos = [.. Enumerable.Range(0, Nodes).Select(node => new Silo(node) { Id = NewId() })];
        _silos[0].Disk = Save.Of([new Member(0, _silos[0].Id, "0", MemberRole.Voter)], StoreState.Empty.Apply([]));
        Array.ForEach(_silos, Restart);
    }

    public int Terms => _leaders.Count;

    public void Run()
    {
        RunFor(60_000);
        _hasFaults = false;
        _cuts.Clear();
        RunFor(20_000);
        int before = _increments.Count;
        RunFor(5_000);
        Assert.All(_silos, silo => Assert.True(CountIn(silo.Raft.Log.Committed.State) > before, $"Node {silo.Node} makes no progress."));
        Assert.Equal(_increments.Count, _committed[_commit].Count);
    }

    private static int CountIn(StoreState state) => int.Parse(state.Find("t", "count")?.Value ?? "0", CultureInfo.InvariantCulture);

    private Guid NewId() => new(++_ids, 0, 0, new byte[8]);

    private bool Fails(int percent) => _hasFaults && _random.Next(100) < percent;

    private void Later(Action action) =>
        _events.Enqueue(
            action,
            _nowMs
                + _random.Next(
                    1,
                    Fails(4) ? 4_000
                        : Fails(30) ? 150
                        : 10
                )
        );

    private Silo AnySilo() => _silos[_random.Next(Nodes)];

    private void RunFor(long durationMs)
    {
        for (long endMs = _nowMs + durationMs; _nowMs < endMs; _nowMs += 10)
        {
            while (_events.TryPeek(out _, out long atMs) && atMs <= _nowMs)
            {
                _events.Dequeue()();
            }
            if (_random.Next(10) == 0)
            {
                Request(AnySilo());
            }
            if (Fails(3))
            {
                InjectFault(Fails(50) ? _silos.FirstOrDefault(silo => silo.Raft.Leader == silo.Id) ?? AnySilo() : AnySilo());
            }
            foreach (Silo silo in _silos)
            {
                if (silo.Raft.DueMs <= _nowMs)
                {
                    Step(silo);
                }
            }
        }
    }

    private void Request(Silo silo)
    {
        StoreState state = silo.Raft.Log.Committed.State;
        Guid id = NewId();
        _reads[id] = _commit;
        silo.Raft.Request(new Message.Read(id));
        silo.Raft.Request(new Message.Propose(new Transaction(id, state.Index, [new Write("t", "count", $"{CountIn(state) + 1}")])));
        if (silo.Raft.Leader is null)
        {
            Array.ForEach(_silos, other => silo.Raft.Send(other.Id, new Message.Join(silo.Node, $"{silo.Id}", 3)));
        }
        Step(silo);
    }

    private void InjectFault(Silo silo)
    {
        switch (_random.Next(12))
        {
            case 0 or 1:
                Restart(silo);
                Array.ForEach(_silos, other => other.Raft.Disconnected(silo.Id, _nowMs));
                break;
            case 2:
                _cuts.UnionWith(_silos.SelectMany(other => new[] { (silo.Id, other.Id), (other.Id, silo.Id) }));
                Array.ForEach(_silos, other => other.Raft.Disconnected(silo.Id, _nowMs));
                break;
            case 3 or 4:
                _cuts.Add((silo.Id, AnySilo().Id));
                break;
            case 5 or 6:
                _cuts.Clear();
                break;
            case 7 when MayLoseDisk():
                (silo.Id, silo.Disk, silo.WasWiped) = (NewId(), Save.Empty, true);
                Restart(silo);
                break;
            case > 7 when !_silos.Any(each => each.WasWiped) && _nowMs < 40_000:
                MemberRole?[] roles = [null, MemberRole.Observer, MemberRole.Joining, MemberRole.Joining, MemberRole.Joining];
                silo.Raft.Request(new Message.ChangeRole(AnySilo().Id, roles[_random.Next(roles.Length)], silo.Raft.Log.Last));
                break;
        }
        Step(silo);
    }

    // One loss, after the role changes have ended, and only if every member list in use survives it.
    private bool MayLoseDisk() =>
        _nowMs > 45_000
        && _silos.All(silo =>
            !silo.WasWiped
            && silo.Raft.Log.Members.Voters().Count() >= 3
            && silo.Raft.Log.MembersIndex <= Math.Min(silo.Raft.Log.Commit, silo.Raft.Log.Durable)
        );

    private void Restart(Silo silo)
    {
        silo.Raft = new RaftNode(silo.Id, silo.Disk, _random, _compactionWrites);
        silo.Raft.Log.Applied += (transaction, isAccepted) => _increments.UnionWith(isAccepted ? [transaction.Id] : []);
    }

    private void Step(Silo silo)
    {
        RaftNode raft = silo.Raft;
        raft.Advance(_nowMs);
        Check(silo);
        while (raft.Outbox.TryDequeue(out Envelope? envelope))
        {
            if (envelope.To == silo.Id)
            {
                Deliver(envelope);
                continue;
            }
            for (
                int copies =
                    Fails(5) || _cuts.Contains((envelope.From, envelope.To)) ? 0
                    : Fails(5) ? 2
                    : 1;
                copies > 0;
                copies--
            )
            {
                Later(() => Deliver(envelope));
            }
        }
        if (raft.CanBeginSave)
        {
            Save save = raft.BeginSave();
            Later(() => EndSave(silo, raft, save));
        }
    }

    // A write may reach the disk although it fails, or although the process ends before it completes.
    private void EndSave(Silo silo, RaftNode raft, Save save)
    {
        if (silo.Raft == raft)
        {
            bool isDurable = !Fails(5);
            silo.Disk = isDurable || Fails(50) ? Save.Combine([silo.Disk, save]) : silo.Disk;
            raft.EndSave(isDurable, _nowMs);
            if (Fails(1))
            {
                Restart(silo);
            }
            Step(silo);
        }
    }

    private void Deliver(Envelope envelope)
    {
        if (envelope.Message is Message.ReadReply reply)
        {
            Assert.True(reply.Index >= _reads[reply.Id], "A read missed a committed write.");
        }
        if (Array.Find(_silos, each => each.Id == envelope.To) is { } silo)
        {
            silo.Raft.Receive(envelope, _nowMs);
            Step(silo);
        }
    }

    private void Check(Silo silo)
    {
        (RaftNode raft, RaftLog log) = (silo.Raft, silo.Raft.Log);
        (long Term, int Count, long) now = (log.Committed.Term, CountIn(log.Committed.State), raft.Term);
        _committed.TryAdd(log.Commit, now);
        Assert.True(
            (_committed[log.Commit].Term, _committed[log.Commit].Count) == (now.Term, now.Count),
            "Two members committed different entries."
        );
        _commit = Math.Max(_commit, log.Commit);
        if (raft.Leader == silo.Id)
        {
            Assert.True(_leaders.TryAdd(raft.Term, raft) || _leaders[raft.Term] == raft, "A term has two leaders.");
            (long term, _, long committedIn) = _committed[_commit];
            Assert.True(
                raft.Term < committedIn || (log.Last >= _commit && log.TermAt(_commit) == term),
                "A leader lacks a committed entry."
            );
        }
    }

    private sealed class Silo(int node)
    {
        public int Node => node;
        public Guid Id { get; set; }
        public Save Disk { get; set; } = Save.Empty;
        public RaftNode Raft { get; set; } = null!;
        public bool WasWiped { get; set; }
    }
}
