using StreamCoord.Log.Scrubbing;
using StreamCoord.Log.Tests.Keys;
using StreamCoord.Log.Tests.Tiering;
using StreamCoord.Log.Tests.WriteAhead;
using StreamCoord.TestSupport.Disk;

namespace StreamCoord.Log.Tests.Faults;

/// <summary>Runs each sequence that changes a log's files in a <see cref="FaultSweep"/>.</summary>
public sealed class FailedCallTests
{
    private const string Compacts = "cleanup.policy=compact min.cleanable.dirty.ratio=0";

    private static readonly Dictionary<string, Func<int, int, Task>> Sweeps = new()
    {
        ["compaction"] = Of(Compacts, CompactAsync),
        ["compaction and truncation"] = Of(Compacts, CompactAndTruncateAsync),
        ["compaction without POSIX renames"] = Of(Compacts, CompactOnWindowsAsync),
        ["roll"] = Of("", RollAsync),
        ["retention"] = Of("retention.ms=1000 file.delete.delay.ms=0", RetainAsync),
        ["truncation"] = Of("", TruncateAsync),
        ["reset"] = Of("", ResetAsync),
        ["checkpoint"] = Of("", CheckpointAsync),
        ["key index"] = Of("streamcoord.key.index=true", IndexKeysAsync),
        ["repair"] = SweepRepairAsync,
        ["lost end"] = SweepLostEndAsync,
        ["write-ahead log"] = SweepWalAsync,
        ["replay"] = SweepReplayAsync,
        ["tier"] = SweepTierAsync,
    };

    public static TheoryData<string> Sequences => [.. Sweeps.Keys];

    [Theory, MemberData(nameof(Sequences))]
    public Task SomeFailedCalls_AndACrashAtAnyLaterStep_LoseNothing(string sequence) => Sweeps[sequence](7, 1);

    [Theory, MemberData(nameof(Sequences)), RunsIn(TestTier.Soak)]
    public async Task AnyFailedCall_AndACrashAtAnyLaterStep_LoseNothing(string sequence)
    {
        await Sweeps[sequence](1, 1);
        await Sweeps[sequence](1, 2);
    }

    private static async Task PrepareMergeAsync(LogSequence steps)
    {
        await steps.AppendAsync("abac");
        await steps.AbortAsync();
        await steps.AppendAsync("dbef");
        steps.Log.Config = steps.Log.Config with { SegmentBytes = 10_000 };
        steps.Run.Arm();
    }

    private static async Task CompactAsync(LogHarness harness, LogSequence steps)
    {
        await PrepareMergeAsync(steps);
        await steps.Log.Maintenance.CompactAsync();
        await steps.AppendAsync("g");
        await steps.Log.Maintenance.CompactAsync();
    }

    private static Task CompactOnWindowsAsync(LogHarness harness, LogSequence steps)
    {
        steps.Run.Disk.ReplacesOpenFiles = false;
        return CompactAsync(harness, steps);
    }

    private static async Task CompactAndTruncateAsync(LogHarness harness, LogSequence steps)
    {
        await PrepareMergeAsync(steps);
        await steps.Log.Maintenance.CompactAsync();
        await steps.TruncateAsync(8);
        await steps.AppendAsync("g");
    }

    private static async Task RollAsync(LogHarness harness, LogSequence steps)
    {
        steps.Run.Arm();
        await steps.AppendAsync("abcd");
        await steps.Run.RetryAsync(steps.Log.Maintenance.RollAsync);
        await steps.AppendAsync("e");
    }

    private static async Task RetainAsync(LogHarness harness, LogSequence steps)
    {
        await steps.AppendAsync("abcd");
        steps.Run.Arm();
        await steps.DeleteRecordsAsync(1);
        harness.Time.Advance(TimeSpan.FromSeconds(2));
        steps.AllowStart(4);
        await steps.Log.Maintenance.MaintainAsync();
        await steps.AppendAsync("e");
        await steps.Log.Maintenance.MaintainAsync();
    }

    private static async Task TruncateAsync(LogHarness harness, LogSequence steps)
    {
        await steps.AppendAsync("abcdefg");
        steps.Run.Arm();
        await steps.Run.RetryAsync(() => steps.Log.Follower.SaveTailAsync(new Offset(2), new LeaderEpoch(100_000)));
        await steps.TruncateAsync(2);
        await steps.AppendAsync("hij", sizeBytes: 9);
        await steps.TruncateAsync(4);
    }

    // The next leader need not repeat a reset that has failed.
    private static async Task ResetAsync(LogHarness harness, LogSequence steps)
    {
        await steps.AppendAsync("abcd");
        steps.Run.Arm();
        steps.AllowStart(20);
        Exception? failure = await Record.ExceptionAsync(() =>
            steps.Log.Follower.FollowAsync(new() { BeginAt = new Offset(20), MustFlush = true })
        );
        Assert.True(failure is null or IOException);
        await steps.AppendAsync("e");
        steps.AllowStart(steps.Log.StartOffset.Value);
    }

    private static async Task CheckpointAsync(LogHarness harness, LogSequence steps)
    {
        steps.Log.Config = steps.Log.Config with { SegmentBytes = 10_000 };
        await steps.AbortAsync();
        steps.Run.Arm();
        for (int i = 0; i < 2; i++)
        {
            await steps.AppendAsync("a");
            await steps.Run.RetryAsync(() => harness.Io.Appends.RunAsync(() => steps.Log.Files.UnderLock(log => log.Checkpoint(0))));
            await steps.Log.Files.CloseAsync();
        }
    }

    private static async Task IndexKeysAsync(LogHarness harness, LogSequence steps)
    {
        steps.Log.Config = steps.Log.Config with { SegmentBytes = 10_000, IndexIntervalBytes = 4_096 };
        await steps.AppendAsync("ababab");
        await steps.Log.SettleAsync();
        steps.Run.Arm();
        await steps.AppendAsync("aba");
        await steps.Log.SettleAsync();
        await steps.TruncateAsync(7);
        await steps.AppendAsync("c");
        await steps.Log.SettleAsync();
    }

    private static Func<int, int, Task> Of(string configs, Func<LogHarness, LogSequence, Task> sequence) =>
        (stride, failures) =>
            FaultSweep.RunAsync<LogPromise>(
                async run =>
                {
                    await using LogHarness harness = await StartAsync(run.Disk, configs);
                    run.Promised = new();
                    await sequence(harness, new LogSequence(run, harness.Log, harness.Time));
                    run.Disarm();
                    await harness.Log.Files.RecoverAsync();
                    // Maintenance retries a key index that has failed.
                    await (harness.Config.IndexesKeys ? harness.Log.Maintenance.MaintainAsync() : Task.CompletedTask);
                    await run.Promised.CheckAsync(harness.Log);
                    await harness.DisposeAsync();
                    Assert.Equal(0, run.Disk.OpenFiles);
                },
                async (disk, promised) =>
                {
                    await using LogHarness harness = await StartAsync(disk, configs);
                    await promised.CheckAsync(harness.Log);
                    Assert.Null((await harness.AppendAsync(harness.Record("next", "next"))).Message);
                    await harness.Log.Maintenance.MaintainAsync();
                    await promised.CheckAsync(harness.Log);
                },
                stride,
                failures
            );

    private static Task<LogHarness> StartAsync(SimulatedDisk disk, string configs = "") =>
        LogHarness.StartAsync(
            disk,
            options: KeyedLog.SmallTables(entries: 2),
            configs:
            [
                .. $"segment.bytes=240 index.interval.bytes=1 {configs}"
                    .Trim()
                    .Split(' ')
                    .Select(each => each.Split('='))
                    .Select(pair => (pair[0], pair[1])),
            ]
        );

    // The promise is whether the repair has completed.
    private static async Task SweepRepairAsync(int stride, int failures)
    {
        await using LogHarness copy = await StartAsync(new());
        await copy.Log.FillAsync(count: 4, keys: 4);
        string path = copy.Simulated.Find(".log")[0];
        await FaultSweep.RunAsync<bool>(
            async run =>
            {
                await using LogHarness harness = await StartAsync(run.Disk);
                await harness.Log.FillAsync(count: 4, keys: 4);
                run.Disk.FlipBit(path, position: 100, bit: 0);
                run.Arm();
                await run.RetryAsync(() => RepairAsync(harness));
                run.Promised = true;
            },
            async (disk, isRepaired) =>
            {
                await using LogHarness harness = await StartAsync(disk);
                await (isRepaired ? Task.CompletedTask : RepairAsync(harness));
                Assert.Equal(copy.Simulated.Read(path), disk.Read(path));
            },
            failures: failures
        );

        Task RepairAsync(LogHarness harness) =>
            new LogScrubber(harness.Log, [async (from, maxBytes) => (await copy.Log.Reads.ReadForReplicaAsync(from, maxBytes)).Data], _ =>
                Task.CompletedTask
            ).ScrubSegmentAsync(Offset.Zero);
    }

    // The promise is whether the offsets were skipped. Until then, the stored high watermark makes each start try again.
    private static Task SweepLostEndAsync(int stride, int failures)
    {
        var reached = new Offset(9);
        return FaultSweep.RunAsync<bool>(
            async run =>
            {
                await using LogHarness harness = await StartAsync(run.Disk);
                await harness.Log.FillAsync(count: 4, keys: 4);
                run.Arm();
                await run.RetryAsync(() => SkipAsync(harness.Log));
                run.Promised = true;
            },
            async (disk, isSkipped) =>
            {
                await using LogHarness harness = await StartAsync(disk);
                if (!isSkipped)
                {
                    await SkipAsync(harness.Log);
                }
                await harness.RestartAsync();
                Assert.Equal(
                    [(new Offset(4), reached)],
                    (await harness.Log.Lookups.VerifyAsync()).Damage.Select(range => (range.From, range.To))
                );
                Assert.Equal(reached, (await harness.AppendAsync(harness.Record("next", "next"))).BaseOffset);
            },
            stride,
            failures
        );

        Task SkipAsync(PartitionLog log) => log.EndOffset < reached ? log.Replication.SkipLostAsync(reached) : log.Files.RecoverAsync();
    }

    // The promise is the segment's content. The log starts, fills up, is replayed by a second process, and is deleted.
    private static Task SweepWalAsync(int stride, int failures)
    {
        const string Path = $"{WalHarness.Root}/logs/0.log";
        return FaultSweep.RunAsync<string>(
            async run =>
            {
                using var wal = new WalHarness(run.Disk, sizeBytes: 5 * 4096);
                using Storage.ILogFile file = wal.OpenSegment(Path);
                run.Promised = "";
                using var armed = new ManualResetEventSlim();
                wal.Stall(armed);
                Task started = wal.BusyAsync();
                run.Arm();
                armed.Set();
                await started;
                for (char next = 'a'; run.Promised.Length < 12; run.Promised += $"{next}{next}")
                {
                    int attempts = 0;
                    await run.RetryAsync(() =>
                    {
                        if (attempts++ > 0)
                        {
                            file.SetLength(run.Promised.Length);
                            file.Flush();
                        }
                        file.Write([(byte)++next, (byte)next], run.Promised.Length);
                        file.Flush();
                    });
                    await wal.SettleAsync();
                }
                await run.RetryAsync(() =>
                {
                    using var second = new WalHarness(run.Disk);
                    second.Wal.EnsureRecovered();
                });
            },
            (disk, content) =>
            {
                using var wal = new WalHarness(disk);
                Assert.StartsWith(content, System.Text.Encoding.ASCII.GetString(wal.Read(Path)), StringComparison.Ordinal);
                Assert.DoesNotContain(LogEvents.WalDamaged, wal.Events);
                return Task.CompletedTask;
            },
            stride,
            failures
        );
    }

    // A power failure has left the newest bytes of two segments only in the write-ahead log.
    private static async Task SweepReplayAsync(int stride, int failures)
    {
        string[] paths = [$"{WalHarness.Root}/logs/a/0.log", $"{WalHarness.Root}/logs/b/0.log"];
        using var killed = new WalHarness(new SimulatedDisk());
        await killed.BusyAsync();
        foreach (string path in paths)
        {
            using Storage.ILogFile file = killed.OpenSegment(path);
            for (byte at = 0; at < 3; at++)
            {
                file.Write([at], at);
                file.Flush();
            }
        }
        await FaultSweep.RunAsync<bool>(
            async run =>
            {
                foreach (string path in killed.Simulated.Find(""))
                {
                    run.Disk.CreateDirectory(Path.GetDirectoryName(path)!);
                    run.Disk.Overwrite(path, paths.Contains(path) ? [0] : killed.Simulated.Read(path));
                    run.Disk.FlushDirectory(Path.GetDirectoryName(path)!);
                }
                using var next = new WalHarness(run.Disk);
                run.Arm();
                await run.RetryAsync(next.Wal.EnsureRecovered);
                run.Disarm();
            },
            (disk, _) =>
            {
                using var wal = new WalHarness(disk);
                Assert.All(paths, path => Assert.Equal([0, 1, 2], wal.Read(path)));
                return Task.CompletedTask;
            },
            stride,
            failures
        );
    }

    // Each crashed disk is checked against the tier as its run has left it.
    private static async Task SweepTierAsync(int stride, int failures)
    {
        TieredCluster cluster = null!;
        await FaultSweep.RunAsync<LogPromise>(
            async run =>
            {
                cluster = new TieredCluster("local.retention.bytes=0", "segment.bytes=240");
                await using TieredNode node = await cluster.Add(run.Disk).LeadAsync();
                var steps = new LogSequence(run, node.Log, cluster.Time);
                run.Promised = new();
                await steps.AppendAsync("abcd");
                run.Arm();
                await run.RetryAsync(node.SettleAsync);
                await steps.AppendAsync("e");
                await node.Log.Maintenance.MaintainAsync();
            },
            async (disk, promised) =>
            {
                await using TieredNode node = cluster.Add(disk);
                await node.Log.Files.RecoverAsync();
                await promised.CheckAsync(node.Log);
            },
            stride,
            failures
        );
    }
}
