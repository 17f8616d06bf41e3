using System.Diagnostics;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport.Processes;

namespace StreamCoord.Benchmarks.Cluster;

/// <summary>Measures the longest wait of one writer at the leader, while a follower's process is stopped and continued.</summary>
internal static class SickFollower
{
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(8);

    /// <summary>The workloads that have one request in flight.</summary>
    private static readonly string[] Writers = ["lone", "znodes-set-1-leader", "transactions", "commits"];

    /// <summary>Adds a row for each writer and sickness. The long pause comes last, because the paused silo does not survive it.</summary>
    public static async Task MeasureAsync(Contender server, TimeSpan warmUp, ResultTable table)
    {
        if (server.MakeFollowerAsync is null)
        {
            return;
        }
        ClusterWorkload[] loads = [.. ClusterWorkloads.All.Where(load => Writers.Contains(load.Name))];
        foreach (string topic in server.Cluster is null ? [] : Writers.Where(name => !name.StartsWith("znodes", StringComparison.Ordinal)))
        {
            await server.Cluster!.CreateTopicAsync(topic, partitions: 1);
        }
        int follower = await server.MakeFollowerAsync();
        (string Row, Turn Turn)[] writers =
        [
            .. from load in loads let turn = load.Prepare(server) where turn is not null select (load.Row, turn),
        ];
        await RunAsync(null, warmUp, _ => { });
        await RunAsync("healthy", Duration, _ => { });
        await RunAsync("paused 200 ms a second", Duration, end => Stutter(follower, end));
        await RunAsync("paused 15 s", TimeSpan.FromSeconds(15), end => Pause(follower, end));
        Array.ForEach(writers, writer => writer.Turn.Client?.Dispose());

        async Task RunAsync(string? sickness, TimeSpan duration, Action<Limit> harm)
        {
            var end = Limit.FromNow(duration);
            Task<double>[] waits =
            [
                .. writers.Select(writer => Task.Factory.StartNew(() => Write(writer.Turn, end), TaskCreationOptions.LongRunning)),
            ];
            harm(end);
            foreach (((string row, _), double waitMs) in writers.Zip(await Task.WhenAll(waits)).Where(_ => sickness is not null))
            {
                table.Add($"{row}, follower {sickness}, longest wait ms", server.Name, waitMs);
            }
        }
    }

    // The writers rest between requests, so that they do not wait for each other's CPU time.
    private static double Write(Turn turn, Limit end)
    {
        var latencies = new Latencies();
        while (end.AllowsMore(latencies.Count))
        {
            long started = Stopwatch.GetTimestamp();
            turn.Run(Limit.Requests(1));
            latencies.Add(Stopwatch.GetElapsedTime(started));
            Task.Delay(10).Wait();
        }
        return latencies.PercentileMs(100);
    }

    private static void Stutter(int process, Limit end)
    {
        while (end.AllowsMore(1))
        {
            Pause(process, Limit.FromNow(TimeSpan.FromMilliseconds(200)));
            Task.Delay(800).Wait();
        }
    }

    private static void Pause(int process, Limit end)
    {
        ProcessSignals.Pause(process);
        Task.Delay(Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), end.Deadline)).Wait();
        ProcessSignals.Resume(process);
    }
}
