using StreamCoord.Groups.Shares;
using StreamCoord.Groups.Storage;
using StreamCoord.Shares;
using StreamCoord.TestSupport;

namespace StreamCoord.Groups.Tests.Shares;

/// <summary>
/// Workers crash, stall, use transactions and answer late or twice, while an operator purges, retention and compaction delete all that the
/// stored start allows, and leaders and coordinators die at any record of a write.
/// </summary>
public sealed class ShareSimulationTests
{
    [Fact, RunsIn(TestTier.Soak)]
    public void EveryRecordEnds_WithOneHolderAtATime_InTheOrderOfItsKey()
    {
        var seeds = new Random(TestSeed.Next());
        for (int run = 0; run < 150; run++)
        {
            // Wide gaps spread the records over many pages. With small ones, pages are large enough for patches.
            new World(new Random(seeds.Next()), gap: run % 2 == 0 ? 37 : 6).Run();
        }
    }

    private sealed class World(Random random, long gap)
    {
        private const int Count = 200;

        private readonly (long Offset, int Key, long DueMs)[] _log =
        [
            .. Enumerable.Range(0, Count).Select(i => (i * gap, random.Next(12), random.Next(9) == 0 ? random.NextInt64(900_000) : 0)),
        ];
        private readonly ShareSettings _settings = new ShareConfigs(new()).Read(
            new Dictionary<string, string> { [ShareConfigs.DeadLetterTopic] = "" }
        ) with
        {
            DeadLetterTopic = "dlq",
            RecordLocks = random.Next(1, 20),
            WaitingMax = random.Next(5, 300),
            BackoffMs = random.Next(2) * 2_000,
        };
        private readonly List<ShareRecord> _durable = [];
        private readonly List<(string Member, long Offset)> _received = [];
        private readonly Dictionary<long, (string Member, long UntilMs)> _locks = [];

        // The offsets of open transactions. Each is its own producer id.
        private readonly List<long> _open = [];

        // Completed, purged or written as a dead letter: under this leader, and durably.
        private readonly HashSet<long> _ended = [];
        private readonly HashSet<long> _confirmed = [];
        private readonly HashSet<long> _everEnded = [];
        private readonly HashSet<long> _compacted = [];
        private ShareGroup _group = null!;
        private SharePartition _leader = null!;
        private Guid _writer;
        private long _storedVersion;
        private long _logStart;
        private bool _wasTorn;
        private long _nowMs = 1;

        private long LogEnd => _log[^1].Offset + 1;

        public void Run()
        {
            Elect();
            Action[] steps =
            [
                Take,
                Take,
                Take,
                Answer,
                Answer,
                Answer,
                Answer,
                Store,
                Bury,
                EndTransaction,
                () => _nowMs += random.Next(9_000),
            ];
            for (int step = 0; _leader.Start < LogEnd; step++)
            {
                Assert.True(step < 200_000, "The queue is stuck.");
                _leader.Advance(_nowMs);
                // The totals are in the last record of a write.
                ShareProgress now = _leader.Describe(default, _leader.End);
                long counted = now.Completed + now.Failures - now.Archiving + now.Purged + now.Depth;
                Assert.True(_wasTorn || counted == _log.Count(record => record.Offset < _leader.End));
                (
                    random.Next(150) switch
                    {
                        0 => KillLeader,
                        1 or 2 => KillWorker,
                        3 or 4 => Purge,
                        5 => ApplyRetention,
                        6 or 7 => Compact,
                        _ => steps[random.Next(steps.Length)],
                    }
                )();
            }
            Store();
            Elect();
            Assert.Equal(_log.Select(record => record.Offset), _everEnded.Order());
            Assert.True(_leader.Describe(default, LogEnd) is { Depth: 0, Deleted: 0, Dropped: 0 });
        }

        private void Take()
        {
            if (_leader.FindNext(0, LogEnd) is not { } next)
            {
                return;
            }
            (long offset, int key, long dueMs) = _log.First(record => record.Offset >= next);
            _leader.Skip(next, offset);
            if (offset >= _leader.End)
            {
                _leader.Admit(offset, key, dueMs, _nowMs);
            }
            if (_leader.FindAvailable(offset) is not { } deliveries)
            {
                return;
            }
            Assert.True(offset >= _logStart && !_compacted.Contains(offset) && !_open.Contains(offset));
            Assert.InRange(deliveries, 0, _settings.DeliveryLimit - 1);
            Assert.True(dueMs <= _nowMs && _locks.GetValueOrDefault(offset).UntilMs <= _nowMs);
            Assert.False(_confirmed.Contains(offset) || _ended.Contains(offset));
            Assert.DoesNotContain(_log, other =>
                key != 0 && other.Key == key && other.Offset < offset && !_everEnded.Contains(other.Offset)
            );
            string member = $"{random.Next(5)}";
            _leader.Acquire(offset, member, _nowMs);
            _locks[offset] = (member, _nowMs + _settings.LockDurationMs);
            _received.Add((member, offset));
        }

        private void Answer()
        {
            if (_received.Count == 0)
            {
                return;
            }
            int at = random.Next(_received.Count);
            (string member, long offset) = _received[at];
            _received.RemoveRange(at, random.Next(4) == 0 ? 0 : 1);
            var type = (AcknowledgeType)random.Next(1, 6);
            bool holds = _locks.TryGetValue(offset, out var held) && held.Member == member && held.UntilMs > _nowMs;
            if (holds && random.Next(6) == 0)
            {
                BeginTransaction(member, offset);
                return;
            }

            Assert.Equal(
                holds || offset < _leader.Start,
                _leader.Acknowledge(member, [new(offset, offset, type)], _nowMs).Error == ErrorCode.None
            );

            if (holds)
            {
                _locks[offset] = (member, type == AcknowledgeType.Renew ? _nowMs + _settings.LockDurationMs : 0);
            }
            if (holds && type == AcknowledgeType.Accept)
            {
                End(offset);
            }
        }

        private void BeginTransaction(string member, long offset)
        {
            Acknowledgement answer = new(offset, offset, AcknowledgeType.AcceptInTransaction) { Transaction = new("t", offset, 0) };
            Assert.Equal(ErrorCode.None, _leader.Acknowledge(member, [answer], _nowMs).Error);
            Store();
            _locks.Remove(offset);
            _open.Add(offset);
        }

        // The leader learns of the outcome at once, but may die before it stores it.
        private void EndTransaction()
        {
            if (_open is not [var offset, ..])
            {
                return;
            }
            bool isCommit = random.Next(3) > 0;
            _open.RemoveAt(0);
            _leader.EndTransaction(offset, isCommit, _nowMs);
            if (isCommit)
            {
                _durable.Add(ShareRecords.Completion(default, offset));
                End(offset);
                _confirmed.Add(offset);
            }
        }

        private void Purge()
        {
            long offset = _log[random.Next(Count)].Offset;
            if (_leader.Change(offset, new(JobAction.Purge, [offset]), _nowMs) is null)
            {
                End(offset);
            }
        }

        private void ApplyRetention()
        {
            _logStart = Math.Max(_logStart, _group.Heads.Single().Head.Start);
            Assert.DoesNotContain(_log, record => record.Offset < _logStart && !_everEnded.Contains(record.Offset));
            Assert.Equal(0, _leader.SkipDeleted(_logStart));
        }

        private void Compact()
        {
            long held = _group.Heads.Single().Head.Start;
            _compacted.UnionWith(
                _log.Where(record => record.Offset < held && _log.Any(later => later.Key == record.Key && later.Offset > record.Offset))
                    .Select(record => record.Offset)
            );
            Assert.Subset(_everEnded, _compacted);
        }

        private void Bury()
        {
            foreach (FailedRecord failed in _leader.ListFailed(0, 3))
            {
                _leader.Archive(failed);
                End(failed.Offset);
            }
        }

        private void End(long offset)
        {
            Assert.True(_ended.Add(offset) && !_confirmed.Contains(offset));
            _everEnded.Add(offset);
        }

        private void Store()
        {
            if (_leader.Version > _storedVersion)
            {
                Assert.True(_group.TryWrite(default, _writer, _storedVersion = _leader.Version, TakeChanges()));
                _durable.AddRange(_group.TakeRecords());
            }
            _confirmed.UnionWith(_ended);
        }

        private ShareSnapshot TakeChanges() => _leader.TakeChanges(_nowMs, mayPatch: random.Next(20) > 0);

        private void KillWorker()
        {
            _leader.Release("0", _nowMs);
            _locks.Where(held => held.Value.Member == "0").ToList().ForEach(held => _locks.Remove(held.Key));
        }

        private void KillLeader()
        {
            (Guid old, ShareSnapshot last) = (_writer, TakeChanges());
            _group.TryWrite(default, old, _leader.Version, last);
            IReadOnlyList<ShareRecord> records = _group.TakeRecords();
            int written = random.Next(3) == 0 ? random.Next(4) : random.Next(2) * records.Count;
            _wasTorn |= written > 0 && written < records.Count;
            _durable.AddRange(records.Take(written));
            Elect();
            Assert.False(_group.TryWrite(default, old, long.MaxValue, last));
        }

        private void Elect()
        {
            (_group, _writer, _storedVersion) = (new ShareGroup("g"), Guid.NewGuid(), 0);
            // Compaction keeps the last record of each key.
            ILookup<bool, ShareRecord> kept = Enumerable
                .Reverse(_durable)
                .DistinctBy(record => (record.Page, record.IsCompletion))
                .Reverse()
                .Select(record => ShareRecords.Read(ShareRecords.Key("g", record), record.Value)!.Value.Record)
                .ToLookup(record => record is { IsCompletion: true, Value: not null });
            kept[false].ToList().ForEach(_group.Apply);
            long[] committed = [.. kept[true].Select(record => record.Page)];
            ShareSnapshot stored = _group.Open(default, _writer, 0, 1)! with { InTransactions = [.. _open, .. committed] };
            _leader = new SharePartition(stored, LogEnd, _settings, _nowMs);
            Array.ForEach(committed, offset => _leader.EndTransaction(offset, isCommit: true, _nowMs));
            _durable.AddRange(_group.TakeRecords());
            _locks.Clear();
            _ended.Clear();
        }
    }
}
