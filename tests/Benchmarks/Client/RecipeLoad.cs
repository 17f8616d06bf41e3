using System.Diagnostics;
using Microsoft.Extensions.Hosting;
using StreamCoord.Client;
using StreamCoord.Client.Recipes;
using StreamCoord.TestSupport;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Client;

/// <summary>
/// Measures durable locks and watches through the client library against a silo process: lock handover between two applications, 1,000
/// waiters on one lock, and 10,000 sessions watching one configuration.
/// </summary>
internal static class RecipeLoad
{
    private const int HandOvers = 2_000;
    private const int Waiters = 1_000;
    private const int Watchers = 10_000;
    private const int OpeningAtOnce = 200;
    private const int Rounds = 3;
    private const int Changes = 10;

    public static async Task RunAsync(string assembly)
    {
        SiloProcess.Assembly = Path.GetFullPath(assembly);
        using var directory = new TemporaryDirectory();
        await using SiloProcess silo = await SiloProcess.StartAsync(directory.Path);
        using IHost one = await ClientHost.StartAsync(directory.Path);
        using IHost two = await ClientHost.StartAsync(directory.Path);
        await HandOverAsync(one.Client(), two.Client());
        await QueueAsync(one.Client());
        await WatchAsync(one.Client(), two.Client());
        await one.StopAsync();
        await two.StopAsync();
    }

    // Measures the time from release on one connection to acquisition on another.
    private static async Task HandOverAsync(StreamCoordClient one, StreamCoordClient two)
    {
        await using ZNodeSession first = await one.OpenSessionAsync();
        await using ZNodeSession second = await two.OpenSessionAsync();
        DistributedLock[] sides = [new(first, "/bench/lock"), new(second, "/bench/lock")];
        for (int round = 0; round < Rounds; round++)
        {
            var latenciesMs = new List<double>(HandOvers);
            LockHold held = await sides[0].AcquireAsync();
            for (int i = 1; i <= HandOvers; i++)
            {
                Task<LockHold> next = sides[i % 2].AcquireAsync();
                while ((await first.GetChildrenAsync("/bench/lock")).Count < 2)
                {
                    await first.SyncAsync();
                }
                // The waiter is queued. It needs two more requests before it watches its predecessor.
                await second.SyncAsync();
                await second.SyncAsync();
                long start = Stopwatch.GetTimestamp();
                Task released = held.DisposeAsync().AsTask();
                held = await next;
                latenciesMs.Add(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
                await released;
            }
            await held.DisposeAsync();
            Console.WriteLine($"lock handover between two apps: {Percentiles(latenciesMs)}");
        }
    }

    private static async Task QueueAsync(StreamCoordClient client)
    {
        await using ZNodeSession session = await client.OpenSessionAsync();
        for (int round = 0; round < Rounds; round++)
        {
            LockHold first = await new DistributedLock(session, "/bench/queue").AcquireAsync();
            Task[] waiting =
            [
                .. Enumerable
                    .Range(0, Waiters)
                    .Select(async _ => await (await new DistributedLock(session, "/bench/queue").AcquireAsync()).DisposeAsync()),
            ];
            while ((await session.GetChildrenAsync("/bench/queue")).Count <= Waiters)
            {
                await session.SyncAsync();
            }
            long start = Stopwatch.GetTimestamp();
            await first.DisposeAsync();
            await Task.WhenAll(waiting);
            Console.WriteLine(
                $"lock with {Waiters:N0} waiters: {Stopwatch.GetElapsedTime(start).TotalMilliseconds / Waiters:N2} ms per holder"
            );
        }
    }

    private static async Task WatchAsync(StreamCoordClient watching, StreamCoordClient changing)
    {
        await using ZNodeSession session = await changing.OpenSessionAsync();
        await session.EnsurePathAsync("/bench/config");
        var sessions = new List<ZNodeSession>();
        var options = new ZNodeSessionOptions { TimeoutMs = 40_000 };
        long opened = Stopwatch.GetTimestamp();
        while (sessions.Count < Watchers)
        {
            sessions.AddRange(await Task.WhenAll(Enumerable.Range(0, OpeningAtOnce).Select(_ => watching.OpenSessionAsync(options))));
        }
        Console.WriteLine($"{Watchers:N0} sessions opened in {Stopwatch.GetElapsedTime(opened).TotalSeconds:N1} s");
        for (int change = 0; change < Changes; change++)
        {
            var watched = new Watched(Watchers);
            foreach (ZNodeSession[] some in sessions.Chunk(OpeningAtOnce))
            {
                await Task.WhenAll(some.Select(watcher => watcher.GetAsync("/bench/config", _ => watched.Notify())));
            }
            watched.Begin();
            await session.SetAsync("/bench/config", $"{change}");
            List<double> latenciesMs = await watched.All;
            Console.WriteLine($"notify {Watchers:N0} watching sessions: {Percentiles(latenciesMs)}");
        }
        foreach (ZNodeSession[] some in sessions.Chunk(OpeningAtOnce))
        {
            await Task.WhenAll(some.Select(watcher => watcher.DisposeAsync().AsTask()));
        }
    }

    private static string Percentiles(List<double> latenciesMs)
    {
        latenciesMs.Sort();
        return $"p50 {latenciesMs[latenciesMs.Count / 2]:N2} ms, p99 {latenciesMs[latenciesMs.Count * 99 / 100]:N2} ms, "
            + $"max {latenciesMs[^1]:N2} ms";
    }

    /// <summary>Records when each watcher is notified. Thread-safe.</summary>
    private sealed class Watched(int count)
    {
        private readonly TaskCompletionSource<List<double>> _all = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly List<double> _latenciesMs = new(count);
        private long _start;

        public Task<List<double>> All => _all.Task;

        public void Begin() => _start = Stopwatch.GetTimestamp();

        public void Notify()
        {
            lock (_latenciesMs)
            {
                _latenciesMs.Add(Stopwatch.GetElapsedTime(_start).TotalMilliseconds);
                if (_latenciesMs.Count == count)
                {
                    _all.SetResult(_latenciesMs);
                }
            }
        }
    }
}
