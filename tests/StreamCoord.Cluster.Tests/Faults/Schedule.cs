using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using StreamCoord.Cluster.Tests.Load;
using StreamCoord.Cluster.Tests.Running;

namespace StreamCoord.Cluster.Tests.Faults;

/// <summary>
/// A seeded sequence of faults of every kind, some overlapping. Everything is running again when it ends. A disk is wiped or rolled
/// back only while all other replicas are in sync, because durability is not guaranteed otherwise. Not thread-safe.
/// </summary>
internal sealed class Schedule(TestCluster cluster, SmallDisks disks, Traffic traffic, TieredTraffic tiered, int seed)
{
    private const int FaultsMin = 2;
    private const int FaultsMax = 4;
    private const int PauseMsMax = 4_500;
    private const int CutMsMax = 5_000;
    private const int EvictionMsMin = 6_000;
    private const int EvictionMsMax = 12_000;
    private const int DatabaseMsMax = 3_000;
    private const int DownMsMax = 1_000;
    private const int ClockMsMax = 4_000;
    private const int SlowMsMax = 5_000;
    private const int DeniedMsMax = 2_000;
    private static readonly TimeSpan[] ClockSteps = [TimeSpan.FromSeconds(1), TimeSpan.FromHours(1), TimeSpan.FromDays(3_652)];

    private readonly DatabaseLoss _database = new(cluster);
    private readonly NetworkCuts _cuts = new(cluster, traffic.TopicId);
    private readonly List<Task> _under = [];
    private readonly ConcurrentDictionary<ClusterNode, bool> _paused = new();
    private readonly ConcurrentQueue<string> _done = new();
    private volatile bool _isDatabaseHurt;
    private volatile bool _hasDenied;

    private bool HasQuorum => cluster.Kind == StoreKind.Quorum;

    /// <summary>Lists the injected faults in order.</summary>
    public string Describe() => string.Join("; ", _done);

    /// <summary>Runs the schedule. Returns when no cut, pause or stop remains.</summary>
    public async Task RunAsync()
    {
        var random = new Random(seed);
        int faults = random.Next(FaultsMin, FaultsMax + 1);
        await (HasQuorum ? Task.CompletedTask : _database.DumpAsync());
        try
        {
            for (int i = 0; i < faults; i++)
            {
                // A separate generator per fault keeps its random choices from affecting later faults.
                await HurtAsync(new Random(random.Next()));
                await Task.Delay(random.Next(200, 1_500), TestContext.Current.CancellationToken);
            }
        }
        finally
        {
            await Task.WhenAll(_under);
            cluster.StartAll();
        }
    }

    /// <summary>
    /// Keeps restoring the clients' permission until they make progress. A request to revoke it may be applied long after its sender timed
    /// out.
    /// </summary>
    public async Task RestoreRightsAsync(Task progress)
    {
        while (_hasDenied && !progress.IsCompleted)
        {
            await AllowWritesAsync();
            await Task.WhenAny(progress, Task.Delay(500));
        }
    }

    private Task HurtAsync(Random draw)
    {
        int kind = draw.Next(145);
        ClusterNode node = cluster.Nodes[draw.Next(TestCluster.NodeCount)];
        return kind switch
        {
            >= 135 => ChangeCommitRuleAsync(draw),
            >= 117 => WhileWholeAsync(faults =>
                faults.RollBackAsync(node, [traffic.TopicId, traffic.KafkaTopicId, tiered.TopicId, TestCluster.TreeTopicId], draw)
            ),
            >= 109 => WhileWholeAsync(faults => faults.FillAsync(node, draw)),
            >= 100 => EvictAsync(node, draw),
            < 32 => CutAsync(draw),
            < 37 => SetClockAsync(node, draw),
            < 40 => DenyWritesAsync(draw),
            < 45 when HasQuorum => KillRaftLeaderAsync(node, draw),
            < 50 when HasQuorum => SlowDiskAsync(node, draw),
            < 45 => HurtDatabaseAsync(
                "stop the database",
                draw,
                cluster.Database.Server.StopAsync,
                cluster.Database.Server.StartAgainAsync
            ),
            < 50 => HurtDatabaseAsync(
                "pause the database",
                draw,
                () => Task.Run(cluster.Database.Server.Pause),
                () => Task.Run(cluster.Database.Server.Resume)
            ),
            < 54 => KillAsync("kill all", cluster.Nodes, draw),
            < 56 => HasQuorum ? LoseMajorityAsync(node) : LoseDatabaseAsync(draw),
            < 58 => LoseLastDiskAsync(draw),
            < 61 => KillAsync($"kill all but {node.Number}", cluster.Nodes.Where(other => other != node), draw),
            < 64 => WipeAsync(node),
            < 67 => TerminateAllAsync(draw),
            _ when _paused.ContainsKey(node) => Task.CompletedTask,
            < 81 => KillAsync($"kill {node.Number}", [node], draw),
            < 89 => TerminateAsync(node, draw),
            _ => PauseAsync(node, draw.Next(300, PauseMsMax)),
        };
    }

    private async Task CutAsync(Random draw)
    {
        NetworkCut cut = await _cuts.DrawAsync(draw);
        int forMs = draw.Next(300, CutMsMax);
        if (cluster.Network is not { } network)
        {
            Note($"({cut.What}: the network cannot be cut here)");
            return;
        }
        Note(FormattableString.Invariant($"{cut.What} for {forMs} ms"));
        Func<Task> heal = await network.CutAsync(cut.Ways);
        Later(forMs, heal);
    }

    private async Task HurtDatabaseAsync(string what, Random draw, Func<Task> hurt, Func<Task> heal)
    {
        int forMs = draw.Next(500, DatabaseMsMax);
        if (_isDatabaseHurt)
        {
            return;
        }
        _isDatabaseHurt = true;
        Note(FormattableString.Invariant($"{what} for {forMs} ms"));
        await hurt();
        Later(forMs, async () =>
        {
            await heal();
            _isDatabaseHurt = false;
        });
    }

    private async Task KillAsync(string what, IEnumerable<ClusterNode> nodes, Random draw)
    {
        Note(what);
        ClusterNode[] killed = [.. nodes];
        await Task.WhenAll(killed.Select(node => node.KillAsync()));
        foreach (ClusterNode node in killed)
        {
            Later(draw.Next(DownMsMax), () => Start(node));
        }
    }

    private async Task KillRaftLeaderAsync(ClusterNode fallback, Random draw)
    {
        int leader = await _cuts.FindRaftLeaderAsync() ?? fallback.Number;
        await KillAsync($"kill {leader}, which leads the quorum", [cluster.Node(leader)], draw);
    }

    private Task SlowDiskAsync(ClusterNode node, Random draw)
    {
        (int delayMs, int forMs) = (draw.Next(50, SlowMsMax), draw.Next(300, SlowMsMax));
        Note($"delay the writes of {node.Number} by {delayMs} ms for {forMs} ms");
        node.DelayWrites(TimeSpan.FromMilliseconds(delayMs));
        Later(forMs, () =>
        {
            node.DelayWrites(TimeSpan.Zero);
            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }

    private Task TerminateAsync(ClusterNode node, Random draw)
    {
        Note($"terminate {node.Number}");
        int forMs = draw.Next(DownMsMax);
        Later(0, async () =>
        {
            await node.TerminateAsync();
            await Task.Delay(forMs);
            node.Start();
        });
        return Task.CompletedTask;
    }

    private Task TerminateAllAsync(Random draw) =>
        Task.WhenAll(cluster.Nodes.Where(node => !_paused.ContainsKey(node)).Select(node => TerminateAsync(node, draw)));

    /// <summary>Pauses or isolates a node for so long that the others declare it dead. It must then rejoin.</summary>
    private async Task EvictAsync(ClusterNode node, Random draw)
    {
        int forMs = draw.Next(EvictionMsMin, EvictionMsMax);
        if (draw.Next(2) == 0 && cluster.Network is { } network)
        {
            Note(FormattableString.Invariant($"isolate {node.Number} for {forMs} ms"));
            Later(forMs, await network.CutAsync(NetworkCuts.Isolate(node.Number)));
        }
        else if (!_paused.ContainsKey(node))
        {
            await PauseAsync(node, forMs);
        }
    }

    private async Task WhileWholeAsync(Func<DiskFaults, Task> hurt)
    {
        await SettleAsync();
        await hurt(new DiskFaults(cluster, disks, Note));
    }

    private async Task SettleAsync()
    {
        await Task.WhenAll(_under);
        cluster.StartAll();
        await cluster.AwaitWholeAsync();
    }

    private Task PauseAsync(ClusterNode node, int forMs)
    {
        Note(FormattableString.Invariant($"pause {node.Number} for {forMs} ms"));
        _paused[node] = true;
        node.Pause();
        Later(forMs, () =>
        {
            node.Resume();
            _paused.TryRemove(node, out _);
            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }

    private Task SetClockAsync(ClusterNode node, Random draw)
    {
        TimeSpan step = ClockSteps[draw.Next(ClockSteps.Length)] * (draw.Next(2) == 0 ? 1 : -1);
        int forMs = draw.Next(300, ClockMsMax);
        Note(FormattableString.Invariant($"set the clock of {node.Number} by {step} for {forMs} ms"));
        node.SetClock(step);
        Later(forMs, () =>
        {
            node.SetClock(TimeSpan.Zero);
            return Task.CompletedTask;
        });
        return Task.CompletedTask;
    }

    private Task ChangeCommitRuleAsync(Random draw)
    {
        int forMs = draw.Next(300, PauseMsMax);
        Note(FormattableString.Invariant($"wait for all in-sync replicas for {forMs} ms"));
        Later(0, async () =>
        {
            await cluster.SetCommitRuleAsync("in-sync");
            await Task.Delay(forMs);
            await cluster.SetCommitRuleAsync("majority");
        });
        return Task.CompletedTask;
    }

    /// <summary>Temporarily revokes the HTTP clients' permission to append.</summary>
    private Task DenyWritesAsync(Random draw)
    {
        int forMs = draw.Next(300, DeniedMsMax);
        Note(FormattableString.Invariant($"deny writes for {forMs} ms"));
        _hasDenied = true;
        Later(0, async () =>
        {
            string path = $"{await cluster.FindClusterPathAsync()}/acls";
            // Once a topic has an ACL, anything not explicitly allowed is denied.
            string lists = JsonSerializer.Serialize(new { data = new[] { ListOf("ALL", "ALLOW"), ListOf("WRITE", "DENY") } });
            await cluster.SendUntilAsync(HttpMethod.Post, $"{path}:batch", lists, HttpStatusCode.Created);
            await Task.Delay(forMs);
            await AllowWritesAsync();
        });
        return Task.CompletedTask;
    }

    private async Task AllowWritesAsync() =>
        await cluster.SendUntilAsync(
            HttpMethod.Delete,
            $"{await cluster.FindClusterPathAsync()}/acls?resource_type=TOPIC&resource_name={traffic.Http.Topic}"
                + "&pattern_type=LITERAL&operation=ANY&permission=ANY",
            null,
            HttpStatusCode.OK
        );

    private object ListOf(string operation, string permission) =>
        new
        {
            resource_type = "TOPIC",
            resource_name = traffic.Http.Topic,
            pattern_type = "LITERAL",
            principal = "User:ANONYMOUS",
            host = "*",
            operation,
            permission,
        };

    private async Task WipeAsync(ClusterNode node)
    {
        await SettleAsync();
        Note($"wipe {node.Number}");
        await node.KillAsync();
        node.Wipe();
        node.Start();
        // The cluster cannot tolerate another loss until this disk is rebuilt.
        await cluster.AwaitWholeAsync();
    }

    /// <summary>Restores the dump taken before the schedule, empties the database, or temporarily swaps in another cluster's.</summary>
    private async Task LoseDatabaseAsync(Random draw)
    {
        int kind = draw.Next(3);
        await StopAllAsync(draw);
        cluster.IsStoreLost = true;
        if (kind == 0)
        {
            Note("swap the database");
            await _database.SwapAsync();
            string[] refusals = await Task.WhenAll(cluster.Nodes.Select(node => node.StartRefusedAsync()));
            Assert.All(refusals, refusal =>
                Assert.Contains("it is not the database that this node has used so far", refusal, StringComparison.Ordinal)
            );
            await _database.SwapBackAsync();
            cluster.StartAll();
        }
        else
        {
            Note(kind == 1 ? "empty the database" : "restore an older database");
            await (kind == 1 ? _database.EmptyAsync() : _database.RestoreAsync());
            Note($"recover: {await _database.RecoverAsync()}");
        }
        cluster.IsStoreLost = false;
        await cluster.AwaitWholeAsync();
        await _database.DumpAsync();
    }

    private async Task LoseMajorityAsync(ClusterNode survivor)
    {
        await SettleAsync();
        var loss = new MajorityLoss(cluster, survivor);
        await loss.LoseAsync();
        Note($"wipe all but {survivor.Number}, and recover");
        await survivor.KillAsync();
        await loss.RecoverAsync();
    }

    /// <summary>Loses the disk of the last silo to stop, which may be the only in-sync replica.</summary>
    private async Task LoseLastDiskAsync(Random draw)
    {
        ClusterNode last = await StopAllAsync(draw);
        Note($"wipe {last.Number}, which stopped last");
        last.Wipe();
        cluster.StartAll();
        await cluster.AwaitWholeAsync();
    }

    /// <summary>Stops all silos one at a time, in random order. Returns the last.</summary>
    private async Task<ClusterNode> StopAllAsync(Random draw)
    {
        await SettleAsync();
        ClusterNode[] nodes = [.. cluster.Nodes];
        draw.Shuffle(nodes);
        foreach (ClusterNode node in nodes)
        {
            Note($"stop {node.Number}");
            await node.TerminateAsync();
        }
        return nodes[^1];
    }

    private void Later(int afterMs, Func<Task> act) =>
        _under.Add(
            Task.Run(async () =>
            {
                await Task.Delay(afterMs);
                await act();
            })
        );

    private static Task Start(ClusterNode node)
    {
        node.Start();
        return Task.CompletedTask;
    }

    private void Note(string what) => _done.Enqueue(FormattableString.Invariant($"{TimeProvider.System.GetUtcNow():HH:mm:ss.fff} {what}"));
}
