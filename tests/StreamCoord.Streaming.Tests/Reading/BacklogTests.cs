using StreamCoord.Streaming.Reading;
using StreamCoord.TestSupport;

namespace StreamCoord.Streaming.Tests.Reading;

/// <summary>Checks a partition's backlog and stream followers against the log, using random schedules.</summary>
public sealed class BacklogTests(ITestOutputHelper output)
{
    private const int Streams = 4;

    [Fact, RunsIn(TestTier.Soak)]
    public void EveryFollower_GetsEveryEventOfItsStream_Once_AndInOrder_WhateverIsForgottenMeanwhile()
    {
        int seed = TestSeed.Next();
        output.WriteLine($"Seed {seed}");
        for (int round = 0; round < 300; round++)
        {
            new Schedule(new Random(seed + round)).Run(400);
        }
    }

    private static StreamId StreamOf(int number) => StreamId.Create("topic", $"{number}");

    /// <summary>One random schedule of reads, subscription changes and evictions.</summary>
    private sealed class Schedule
    {
        private readonly Random _random;
        private readonly List<int> _log = [];
        private readonly List<Watched> _watched = [];
        private readonly List<Follower> _behind = [];
        private readonly Backlog _backlog;
        private Offset _checkpoint = Offset.Zero;

        public Schedule(Random random) => (_random, _backlog) = (random, new Backlog(Offset.Zero, _behind.Add));

        public void Run(int steps)
        {
            for (int step = 0; step < steps; step++)
            {
                Step(_random.Next(12));
                Check();
            }
            // Drain the remaining events, so that no deliveries are pending.
            for (int i = 0; i < 2 * _log.Count + 10; i++)
            {
                ReadForThoseBehind();
                _watched.ForEach(Take);
            }
            _backlog.Sweep();
            Assert.All(_watched, watched => Assert.Equal(watched.Expected(_log), watched.Taken));
            Assert.Equal(_backlog.EndOffset, _backlog.Checkpoint());
        }

        private void Step(int choice)
        {
            switch (choice)
            {
                case < 4:
                    int stream = _random.Next(Streams);
                    _log.Add(stream);
                    _backlog.Add(StreamOf(stream), new Offset(_log.Count - 1), new byte[_random.Next(10)]);
                    break;
                case 4:
                    Follow();
                    break;
                case 5 when _watched.Count > 0:
                    Watched ended = _watched[_random.Next(_watched.Count)];
                    _backlog.End(ended.Follower);
                    _watched.Remove(ended);
                    break;
                case 6:
                    _backlog.Sweep();
                    break;
                case 7 when _backlog.SizeBytes > 0:
                    _backlog.PushOut();
                    break;
                case 8:
                    ReadForThoseBehind();
                    break;
                case > 8 when _watched.Count > 0:
                    Take(_watched[_random.Next(_watched.Count)]);
                    break;
            }
        }

        private void Take(Watched watched)
        {
            watched.Take(1 + _random.Next(3));
            if (watched.Follower.WantsRead && !_behind.Contains(watched.Follower))
            {
                _behind.Add(watched.Follower);
            }
        }

        private void Follow()
        {
            int stream = _random.Next(Streams);
            int from = _random.Next(_log.Count + 3);
            _watched.Add(new Watched(_backlog.Follow(StreamOf(stream), new Offset(from)), stream, from, _checkpoint));
        }

        private void ReadForThoseBehind()
        {
            foreach (Follower follower in _behind.ToArray())
            {
                _behind.Remove(follower);
                for (int read = 0; read < 5 && follower.MayRead; read++)
                {
                    int offset = (int)follower.Next.Value;
                    if (StreamOf(_log[offset]) == follower.Stream)
                    {
                        follower.Add(new Offset(offset), null);
                    }
                    else
                    {
                        follower.Advance(new Offset(offset + 1));
                    }
                }
                if (follower.WantsRead)
                {
                    _behind.Add(follower);
                }
            }
        }

        private void Check()
        {
            Offset checkpoint = _backlog.Checkpoint();
            Assert.True(checkpoint >= _checkpoint && checkpoint <= _backlog.StartOffset && _backlog.StartOffset <= _backlog.EndOffset);
            _checkpoint = checkpoint;
            Assert.All(_watched, watched =>
                Assert.True(
                    watched.IsOwedNothingBefore(checkpoint, _log),
                    "The checkpoint has passed an event that a subscriber has not received."
                )
            );
        }
    }

    /// <summary>A follower and the events that it has consumed.</summary>
    private sealed record Watched(Follower Follower, int Stream, int From, Offset OwedFrom)
    {
        private int _inHand;

        public List<int> Taken { get; } = [];

        public void Take(int eventsMax)
        {
            StreamEvent[] taken = Follower.Take(eventsMax);
            _inHand = taken.Length;
            Taken.AddRange(taken.Select(one => (int)one.Offset.Value));
        }

        public int[] Expected(List<int> log) =>
            [.. Enumerable.Range(0, log.Count).Where(offset => log[offset] == Stream && offset >= From)];

        public bool IsOwedNothingBefore(Offset checkpoint, List<int> log)
        {
            int done = Taken.Count - _inHand;
            return Expected(log).Skip(done).All(offset => offset >= checkpoint.Value || offset < OwedFrom.Value);
        }
    }
}
