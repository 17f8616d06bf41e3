using StreamCoord.TestSupport;
using static StreamCoord.Groups.Tests.Streams.StreamsHarness;

namespace StreamCoord.Groups.Tests.Streams;

/// <summary>
/// Simulated stream threads join, leave, restart, stall and lose responses, while the coordinator fails over and the topics and settings
/// change.
/// </summary>
public sealed class StreamsSimulationTests
{
    private const int Partitions = 5;

    [Fact]
    public void NoTaskRunsTwice_NoZombieCommits_AndTheGroupSettles()
    {
        var seeds = new Random(TestSeed.Next());
        for (int round = TestSeed.Repetitions(200); round > 0; round--)
        {
            new Simulation(new Random(seeds.Next())).Run();
        }
    }

    private sealed class Simulation(Random random)
    {
        private readonly StreamsHarness _app = new StreamsHarness().With(Partitions, "in", "words", "counts");
        private readonly List<StreamThread> _threads = [];

        // Each task's successive owners, and the commits that threads have prepared and may send at any later time.
        private readonly Dictionary<StreamsTask, List<StreamThread>> _owners = [];
        private readonly List<(StreamThread Thread, GroupEpoch Epoch, StreamsTask Task, int OwnerCount)> _commits = [];
        private int _started;

        public void Run()
        {
            for (int step = 0; step < 300; step++)
            {
                Act(_threads.Count == 0 ? null : _threads[random.Next(_threads.Count)]);
                CheckSafety();
            }
            _app.With(Partitions, "counts");
            Start();
            for (int round = 0; round < 20; round++)
            {
                _threads.ForEach(thread => Beat(thread, isLost: false));
                _threads.ForEach(thread => thread.CloseRevoked());
                _app.Pass(5_000);
                CheckSafety();
            }
            int standbys = Math.Min(_app.Settings.Standbys, _threads.DistinctBy(thread => thread.Process).Count() - 1);
            Assert.Equal(GroupState.Stable, _app.Group.State);
            Assert.Equal(Partitions * (2 + standbys), _threads.Sum(thread => thread.Running.Count));
        }

        private void Act(StreamThread? thread)
        {
            switch (thread is null ? 0 : random.Next(100))
            {
                case < 4:
                    Start();
                    break;
                case < 6:
                    _threads.Remove(thread!);
                    _ = random.Next(2) == 0 ? _app.Beat(thread!.Id, GroupEpoch.Leaving) : null;
                    break;
                case < 9:
                    _app.FailOver();
                    break;
                case < 11:
                    _app.Settings = _app.Settings with { Standbys = random.Next(3), InitialDelayMs = random.Next(2) * 3_000 };
                    break;
                case < 13:
                    _app.With(random.Next(3) == 0 ? 0 : Partitions, "counts");
                    break;
                case < 20:
                    _app.Pass(random.Next(15_000));
                    break;
                case < 23 when thread!.Instance is not null:
                    Restart(thread);
                    break;
                case < 45:
                    thread!.CloseRevoked();
                    break;
                default:
                    Beat(thread!, isLost: random.Next(8) == 0);
                    break;
            }
        }

        private void Start() => Start($"p{random.Next(3)}", random.Next(2) == 0 ? $"i{_started}" : null);

        private void Start(string process, string? instance) => _threads.Add(new StreamThread($"m{_started++}", process, instance));

        private void Restart(StreamThread thread)
        {
            _threads.Remove(thread);
            _app.Send(new(thread.Id, GroupEpoch.LeavingForRestart) { InstanceId = thread.Instance });
            Start(random.Next(4) == 0 ? $"p{random.Next(3)}" : thread.Process, thread.Instance);
        }

        private void Beat(StreamThread thread, bool isLost)
        {
            StreamsHeartbeatReply reply = _app.Send(thread.NextRequest() with { InstanceId = thread.Instance });
            thread.Receive(isLost ? null : reply);
            foreach (StreamsTask task in reply.Error == ErrorCode.None ? thread.Running.Where(task => !task.IsStandby) : [])
            {
                List<StreamThread> owners = _owners[task] = _owners.GetValueOrDefault(task, []);
                owners.AddRange(owners.LastOrDefault() == thread ? [] : [thread]);
                _commits.AddRange(random.Next(20) == 0 ? [(thread, thread.Epoch, task, owners.Count)] : []);
            }
        }

        private void CheckSafety()
        {
            // A thread that was removed does not know it yet. Only its commits are fenced.
            HashSet<string> members = [.. _app.Group.Describe(_app.Image).Members.Select(member => member.MemberId)];
            (string Process, StreamsTask Task)[] running =
            [
                .. from thread in _threads where members.Contains(thread.Id) from task in thread.Running select (thread.Process, task),
            ];
            Assert.Distinct(running.Where(each => !each.Task.IsStandby).Select(each => each.Task));
            Assert.Distinct(running.Select(each => (each.Process, each.Task.Active)));
            foreach ((StreamThread thread, GroupEpoch epoch, StreamsTask task, int ownerCount) in _commits)
            {
                bool hasMoved = _owners[task].Count > ownerCount;
                ErrorCode error = _app.Commit(thread.Id, epoch, task.Subtopology == "0" ? "in" : "words", task.Partition);
                Assert.False(hasMoved && error == ErrorCode.None, $"{thread.Id} commits {task} in epoch {epoch}, after it has moved.");
            }
        }
    }

    /// <summary>Behaves as Java's client does. It closes revoked tasks when it gets to it, and only then starts new ones.</summary>
    private sealed class StreamThread(string id, string process, string? instance)
    {
        private IReadOnlyList<StreamsTask> _assigned = [];
        private bool _hasReported;

        public string Id => id;

        public string Process => process;

        public string? Instance => instance;

        public GroupEpoch Epoch { get; private set; }

        public IReadOnlyList<StreamsTask> Running { get; private set; } = [];

        public StreamsHeartbeatRequest NextRequest() =>
            Epoch == GroupEpoch.Joining ? Joining(id, process) : new(id, Epoch) { Owned = _hasReported ? null : Running };

        /// <summary>Takes a response, or null if it was lost.</summary>
        public void Receive(StreamsHeartbeatReply? reply)
        {
            _hasReported = reply is not null;
            if (reply?.Error is ErrorCode.FencedMemberEpoch or ErrorCode.UnknownMemberId)
            {
                (Epoch, Running, _assigned) = (GroupEpoch.Joining, [], []);
            }
            else if (reply is not null)
            {
                Assert.Equal(ErrorCode.None, reply.Error);
                (Epoch, _assigned) = (reply.Epoch, reply.Tasks ?? _assigned);
                if (Running.All(_assigned.Contains))
                {
                    CloseRevoked();
                }
            }
        }

        public void CloseRevoked() => (Running, _hasReported) = (_assigned, _hasReported && Running.SequenceEqual(_assigned));
    }
}
