using StreamCoord.Log.Tiering;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.TestSupport;

namespace StreamCoord.Log.Tests.Tiering;

/// <summary>
/// Leaders crash or stall before and after each request of an upload, a compaction, a deletion and a sweep. A stalled one continues while
/// its successor works. The seed decides the steps; threads may still shift where a fault lands.
/// </summary>
public sealed class TierSimulationTests
{
    private const int FaultsPerRun = 25;
    private static readonly int Runs = TestSeed.Repetitions(20);

    [Theory]
    [InlineData("delete")]
    [InlineData("compact")]
    public async Task NoRecordIsLostOrRepeated_AndASweepLeavesNoOrphan(string policy)
    {
        var random = new Random(TestSeed.Next());
        for (int run = 0; run < Runs; run++)
        {
            await using var cluster = new TieredCluster(
                $"cleanup.policy={policy}",
                "segment.bytes=700",
                "local.retention.bytes=500",
                "delete.retention.ms=0",
                "min.cleanable.dirty.ratio=0"
            );
            await new Simulation(cluster, await cluster.Add().LeadAsync(), random).RunAsync();
        }
    }

    private sealed class Simulation(TieredCluster cluster, TieredNode first, Random random)
    {
        private readonly SortedDictionary<long, TestRecord> _committed = [];
        private readonly Dictionary<long, TestRecord>[] _open =
        [
            [],
            [],
            [],
        ];
        private readonly int[] _sequences = new int[3];
        private readonly Queue<Func<Task>> _stalled = [];
        private TieredNode _leader = first;
        private long _deletedTo;

        public async Task RunAsync()
        {
            for (int faults = 0; faults < FaultsPerRun; )
            {
                for (int i = random.Next(8); i > 0; i--)
                {
                    await WriteAsync(random.Next(_open.Length));
                }
                if (!cluster.Config.Compacts && random.Next(8) == 0)
                {
                    _deletedTo = random.NextInt64(_deletedTo, _leader.Log.LastStableOffset.Value + 1);
                    await _leader.Log.Maintenance.DeleteRecordsAsync(new(_deletedTo));
                }
                faults += await WorkUntilFaultAsync() ? 1 : 0;
                await (random.Next(3) == 0 && _stalled.TryDequeue(out Func<Task>? resume) ? resume() : Task.CompletedTask);
                await _leader.Log.Maintenance.MaintainAsync();
                await CheckAsync();
            }
            await Task.WhenAll(_stalled.Select(resume => resume()));
            await FinishAsync();
        }

        // Producer 0 is only idempotent. A wrong producer state refuses a sequence number, or accepts one that is out of order.
        private async Task WriteAsync(int producer)
        {
            if (_open[producer].Count > 0 && random.Next(2) == 0)
            {
                await EndAsync(producer, commits: random.Next(2) == 0);
                return;
            }
            TestRecord[] records =
            [
                .. Enumerable
                    .Range(0, random.Next(1, 4))
                    .Select(_ => new TestRecord($"{random.Next(10)}", random.Next(5) == 0 ? null : $"{random.Next()}", cluster.NowMs)),
            ];
            if (producer == 0 && _sequences[0] > 0 && _deletedTo == 0)
            {
                Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, (await AppendAsync(_sequences[0] + 1)).Error);
            }
            AppendReply reply = await AppendAsync(_sequences[producer]);
            Assert.Null(reply.Message);
            _sequences[producer] += records.Length;
            IDictionary<long, TestRecord> target = producer == 0 ? _committed : _open[producer];
            records.Index().ToList().ForEach(each => target.Add(reply.BaseOffset.Value + each.Index, each.Item));

            Task<AppendReply> AppendAsync(int sequence) =>
                _leader.Log.Appends.AppendAsync(
                    TestRecord.Batch(
                        new RecordBatchBuilder
                        {
                            ProducerId = producer,
                            ProducerEpoch = 0,
                            BaseSequence = sequence,
                            IsTransactional = producer > 0,
                        },
                        records
                    ),
                    RequiredAcks.All,
                    isFromCoordinator: producer > 0
                );
        }

        private async Task EndAsync(int producer, bool commits)
        {
            Assert.Null(
                (
                    await _leader.Log.Appends.AppendMarkerAsync(
                        new(ProducerId: producer, ProducerEpoch: 0, IsCommit: commits, CoordinatorEpoch: 0)
                    )
                ).Message
            );
            _open[producer].Where(_ => commits).ToList().ForEach(each => _committed.Add(each.Key, each.Value));
            _open[producer].Clear();
        }

        private async Task<bool> WorkUntilFaultAsync()
        {
            (TieredNode node, int stepsLeft) = (_leader, random.Next(random.Next(2) == 0 ? 8 : 50));
            TaskCompletionSource reached = new(TaskCreationOptions.RunContinuationsAsynchronously),
                held = new();
            node.Link.AtStep = () => Interlocked.Decrement(ref stepsLeft) >= 0 ? Task.CompletedTask : Hold();
            Task work = random.Next(4) switch
            {
                0 => node.SweepAsync(),
                1 => Task.WhenAll(node.Writer.RewriteAsync(default), node.SettleAsync(), node.SweepAsync()),
                2 => cluster.Config.Compacts ? node.Writer.RewriteAsync(default) : node.Writer.RetainAsync(default),
                _ => node.SettleAsync(),
            };
            await Task.WhenAny(work, reached.Task);
            node.Link.AtStep = reached.Task.IsCompleted ? Hold : () => Task.CompletedTask;
            if (!reached.Task.IsCompleted)
            {
                held.SetResult();
                await work;
                return false;
            }
            (bool isCrash, bool isNewReplica) = (random.Next(2) == 0, random.Next(2) == 0);
            _leader = await Poll.RetryAsync(
                async () => await (isNewReplica ? await node.ReplicateAsync(random) : cluster.Add(node.Disk.Crash(random))).LeadAsync(),
                failure => failure is TierException
            );
            _stalled.Enqueue(async () =>
            {
                _ = isCrash ? held.TrySetException(new IOException("Crashed.")) : held.TrySetResult();
                Assert.True(await Record.ExceptionAsync(() => work) is null or IOException, $"{work.Exception}");
                await node.DisposeAsync();
            });
            return true;

            Task Hold()
            {
                reached.TrySetResult();
                return held.Task;
            }
        }

        private async Task<int> CheckAsync()
        {
            Assert.Equal(_deletedTo, _leader.Log.StartOffset.Value);
            long stable = _open.SelectMany(records => records.Keys).Append(_leader.Log.EndOffset.Value).Min();
            List<(long Offset, TestRecord Record)> expected =
            [
                .. _committed.Where(each => each.Key >= _deletedTo && each.Key < stable).Select(each => (each.Key, each.Value)),
            ];
            List<(long Offset, TestRecord Record)> read = await _leader.ReadAsync(random.Next(1, 1_000));
            Assert.Equal(cluster.Config.Compacts ? expected.Intersect(read) : expected, read);
            Assert.Equal(NewestOf(expected), NewestOf(read));
            return read.Count(each => each.Offset < _leader.Log.LocalStartOffset.Value);

            static IEnumerable<long> NewestOf(List<(long Offset, TestRecord Record)> all) =>
                all.GroupBy(each => each.Record.Key, (_, same) => same.Last())
                    .Where(each => each.Record.Value is not null)
                    .Select(each => each.Offset)
                    .Order();
        }

        private async Task FinishAsync()
        {
            await EndAsync(1, commits: true);
            await EndAsync(2, commits: false);
            await _leader.SettleAsync();
            while (await _leader.Writer.IsRewriteDueAsync())
            {
                await _leader.Writer.RewriteAsync(default);
            }
            await _leader.LeadAsync();
            await _leader.SweepAsync();
            // Only an upload that a stalled leader finished after its deletion is left for an operator.
            TierInventory inventory = await _leader.TakeInventoryAsync();
            Assert.Empty(inventory.Unexplained.Keys.Except(cluster.Shared.DeletedKeys));
            await inventory.RemoveUnexplainedAsync(default);
            await _leader.SweepAsync();

            Assert.InRange(await CheckAsync(), 0, cluster.Config.Compacts ? 10 : int.MaxValue);
            Assert.InRange(_leader.Log.Files.KnownSizeBytes!.Value, 0, 1_200);
            Assert.Empty(await new TierVerifier(_leader.Tier, TieredCluster.Partition).RunAsync(default));
            HashSet<string> used = [];
            await _leader.Tier.ListAsync(_leader.Writer.Manifest.Entries, entry => used.Add(entry.Key)).CountAsync();
            Assert.Equal(used.Order(), cluster.Shared.Objects.Keys.Order());
        }
    }
}
