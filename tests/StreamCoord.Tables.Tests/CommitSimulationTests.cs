using System.Text.Json.Nodes;
using StreamCoord.Tables.Tests.Harness;
using StreamCoord.Tables.Writing;
using StreamCoord.TestSupport;

namespace StreamCoord.Tables.Tests;

/// <summary>
/// Writers crash, pause and fail before and after every read, upload and swap, while records, transactions and schemas arrive, files are
/// merged and deleted, and backups are restored.
/// </summary>
public sealed class CommitSimulationTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void EachCommittedRecord_IsInTheTableOnce_AndNoFileIsLeftOver(bool isUpsert) => Run(isUpsert, histories: 2);

    [Theory, RunsIn(TestTier.Soak)]
    [InlineData(false)]
    [InlineData(true)]
    public void TheSame_InAThousandHistories(bool isUpsert) => Run(isUpsert, histories: 500);

    private static void Run(bool isUpsert, int histories)
    {
        (int first, int commits, int merges) = (TestSeed.Next(), 0, 0);
        for (int seed = first; seed != first + histories; seed++)
        {
            var history = new History(seed, isUpsert);
            Exception? failure = Record.Exception(history.Run);
            Assert.True(failure is null, $"With the seed {seed}: {failure}");
            (commits, merges) = (commits + history.Commits, merges + history.Merges);
        }
        TestContext.Current.TestOutputHelper?.WriteLine($"{commits} commits, {merges} merges");
        Assert.True(commits > 20 * histories && merges > 0, $"Only {commits} commits and {merges} merges were tested.");
    }

    private sealed class History
    {
        private const int Steps = 2_500;

        private static readonly byte[] Bad = [0xBA, 0xD];

        private readonly Random _random;
        private readonly Interleaving _tasks;
        private readonly MemoryCluster _cluster;
        private readonly List<Interleaving.Actor> _writers = [];
        private readonly List<Interleaving.Actor> _all = [];
        private int _schemas;
        private Action<string>? _restore;
        private bool _hasCommitted;

        public History(int seed, bool isUpsert)
        {
            _tasks = new Interleaving(_random = new Random(seed)) { FailureRate = _random.Next(3) * 0.005 };
            _cluster = new MemoryCluster(partitions: _random.Next(1, 4))
            {
                IsUpsert = isUpsert,
                Gate = _tasks.GateAsync,
                Layout = (TableLayout)_random.Next(2),
                Options = new()
                {
                    CommitBytes = _random.Next(4) == 0 ? 100_000 : _random.Next(500, 8_000),
                    FileBytes = _random.Next(2) == 0 ? 64_000_000 : 200_000,
                    SnapshotsKept = 3,
                    SnapshotGraceMs = 0,
                },
                Committed = () => (Commits, _hasCommitted) = (Commits + 1, true),
            };
        }

        public int Commits { get; private set; }

        public int Merges { get; private set; }

        public void Run()
        {
            AddSchema();
            for (int step = 0; step < Steps; step++)
            {
                Disturb();
                if (!_tasks.Step())
                {
                    StartWriter();
                }
                if (_hasCommitted && _random.Next(8) == 0)
                {
                    Check();
                }
                _hasCommitted = false;
            }
            Settle();
        }

        private void Disturb()
        {
            MemoryPartition log = _cluster.Topic.Partitions[_random.Next(_cluster.Topic.Partitions.Length)];
            Interleaving.Actor? writer = _writers.Count == 0 ? null : _writers[_random.Next(_writers.Count)];
            switch (_random.Next(1_000))
            {
                case < 120:
                    log.Append(
                        [.. Enumerable.Range(0, _random.Next(1, 6)).Select(_ => NextRecord())],
                        inTransaction: _random.Next(4) == 0,
                        timestampMs: (_cluster.Time.GetUtcNow() - TimeSpan.FromDays(_random.Next(4))).ToUnixTimeMilliseconds()
                    );
                    break;
                case < 180:
                    log.EndTransaction(commits: _random.Next(3) > 0);
                    break;
                case < 183:
                    AddSchema();
                    break;
                case < 186:
                    log.Epoch++;
                    break;
                case < 188:
                    _cluster.Partitioning = (Iceberg.Partitioning)_random.Next(3);
                    StartWriter();
                    break;
                case < 192 when writer is not null:
                    writer.IsPaused = !writer.IsPaused;
                    break;
                case < 195:
                    // No writer outlasts the delay of a deletion.
                    CrashAll();
                    _cluster.Time.Advance(TimeSpan.FromHours(2));
                    _all.Add(_tasks.Start(() => TolerateAsync(_cluster.SweepAsync)));
                    break;
                case < 196:
                    BackUpOrRestore();
                    break;
            }
        }

        private (string? Key, byte[]? Value) NextRecord()
        {
            (string key, int schema) = ($"k{_random.Next(40)}", _random.Next(_schemas) + 1);
            string fields = string.Concat(Enumerable.Range(1, schema).Select(field => $",\"f{field}\":[{schema}]"));
            return _random.Next(12) switch
            {
                0 => (key, null),
                1 => (key, Bad),
                _ => (key, _cluster.Topic.Encode(schema, $$"""{"key":"{{key}}"{{fields}} }""")),
            };
        }

        private void AddSchema()
        {
            IEnumerable<string> fields = Enumerable
                .Range(1, ++_schemas)
                .Select(i => $$$""",{"name":"f{{{i}}}","type":{"type":"array","items":"int"}}""");
            _cluster.Topic.Register(
                $$"""{"type":"record","name":"R","fields":[{"name":"key","type":"string"}{{string.Concat(fields)}}]}"""
            );
        }

        private void CrashAll()
        {
            _all.ForEach(actor => actor.IsPaused = true);
            _writers.Clear();
        }

        // The topic keeps its later records, as if they were written again.
        private void BackUpOrRestore()
        {
            if (_restore is null)
            {
                (_restore, _cluster.OldestPin) = (_cluster.BackUp(), _cluster.Zxid);
                return;
            }
            CrashAll();
            _restore($"restored-{_cluster.Zxid}-{_random.Next()}");
            _restore = null;
        }

        // It does not open the table again once it is fenced, because a silo does so only while it leads.
        private void StartWriter()
        {
            _writers.Add(
                _tasks.Start(() =>
                    TolerateAsync(async () =>
                    {
                        using TableWriter writer = await _cluster.OpenAsync();
                        await Task.WhenAll(
                            RepeatAsync(writer, () => writer.AppendAsync(_cluster.Topic.Describe(), CancellationToken.None)),
                            RepeatAsync(writer, async () => Merges += await writer.MaintainAsync(CancellationToken.None) ? 1 : 0)
                        );
                    })
                )
            );
            _all.Add(_writers[^1]);
        }

        private static async Task RepeatAsync(TableWriter writer, Func<Task> work)
        {
            for (bool isCurrent = true; isCurrent; )
            {
                await TolerateAsync(work);
                await TolerateAsync(async () => isCurrent = await writer.IsCurrentAsync());
            }
        }

        private static async Task TolerateAsync(Func<Task> work)
        {
            try
            {
                await work();
            }
            catch (IOException)
            {
                // Planted, or the writer was fenced.
            }
        }

        private void Check()
        {
            Assert.Null(_all.Find(actor => actor.Work.IsFaulted)?.Work.Exception);
            if (_cluster.State is not { Rows: not null, HasForeignHistory: false } state || state.Owner != _cluster.Owner)
            {
                return;
            }
            (var rows, var errors) = (new TableScan(_cluster), new TableScan(_cluster, ofErrors: true));
            ILookup<bool, (int Partition, Written Record)> areBad = _cluster
                .Topic.Partitions.SelectMany(
                    (log, i) => log.Committed.Where(each => each.Offset < state.OffsetOf(i)).Select(each => (i, each))
                )
                .ToLookup(each => each.each.Value == Bad);
            IEnumerable<(int Partition, Written Record)> expected = _cluster.IsUpsert
                ? areBad[false]
                    .GroupBy(each => (each.Partition, each.Record.Key), (_, same) => same.Last())
                    .Where(each => each.Record.Value is not null)
                : areBad[false];
            Assert.Equal(expected.OrderBy(each => (each.Partition, each.Record.Offset)).Select(Describe), rows.ReadRows().Select(Describe));
            Assert.Equal(areBad[true].Select(Describe), errors.ReadRows().Select(Describe));
            Assert.Equal((expected.Count(), areBad[true].Count()), (state.Rows.Rows, state.Errors!.Rows));
            Assert.Empty(rows.Keys.Concat(errors.Keys).Except(_cluster.Objects.Keys));
            Assert.Empty(state.Gaps);
            rows.CheckPartitions();
        }

        // A record of schema n has n lists, each with the item n.
        private static string Describe((int Partition, Written Record) each) =>
            $"{each.Partition} {each.Record.Offset} {each.Record.Key} "
            + (
                each.Record.Value is [0, 0, 0, 0, var schema, ..]
                    ? each.Record.Key + string.Concat(Enumerable.Repeat($"[{schema}]", schema))
                    : ""
            );

        private static string Describe(JsonObject row) =>
            $"{row["kafka_partition"]} {row["kafka_offset"]} {row["kafka_key"]} {row["key"]}"
            + string.Concat(row.Where(column => column.Key[0] == 'f').Select(column => column.Value!.ToJsonString()));

        private void Settle()
        {
            CrashAll();
            (_tasks.FailureRate, _cluster.OldestPin) = (0, long.MaxValue);
            Array.ForEach(_cluster.Topic.Partitions, log => log.EndTransaction(commits: true));
            _tasks.Complete(_cluster.DrainAsync);
            _cluster.Time.Advance(TimeSpan.FromHours(2));
            _tasks.Complete(_cluster.SweepAsync);

            Check();
            Assert.Equal(_cluster.Topic.Partitions.Select(log => log.End), _cluster.State!.Offsets);
            IEnumerable<string> left = _cluster
                .Objects.Keys.Where(key => key.StartsWith($"{_cluster.Owner}/", StringComparison.Ordinal))
                .Except(
                    new TableScan[] { new(_cluster), new(_cluster, ofErrors: true) }.SelectMany(table => table.Keys.Concat(table.History))
                );
            Assert.True(!left.Any(), $"No snapshot uses {string.Join(", ", left.Select(Path.GetFileName))}.");
        }
    }
}
